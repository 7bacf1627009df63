using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Eos.Host.Authentication;
using Eos.Kernel;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>
/// The thread-safe TLS certificate of a node's ports. A configured one is reloaded when its files change, unless they
/// are invalid; a generated one is renewed with a third of its lifetime left.
/// </summary>
internal sealed class ServerCertificate
{
    public const SslProtocols Protocols = SslProtocols.Tls12 | SslProtocols.Tls13;

    private const string EncryptedKey = "ENCRYPTED PRIVATE KEY";

    private static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);
    private static int s_reloads;

    private readonly Lock _checking = new();
    private readonly HttpTlsSettings _settings;
    private readonly IClock _clock;
    private readonly ILogger _log;
    private readonly ConcurrentDictionary<string, SslStreamCertificateContext> _byName = new();
    private SslStreamCertificateContext _context;
    private Instant _checked;
    private string _stamp;
    private int _reloads = s_reloads;

    /// <exception cref="ConfigurationException">A file is unreadable or has invalid contents.</exception>
    public ServerCertificate(HttpTlsSettings settings, IClock clock, ILogger log)
    {
        (_settings, _clock, _log) = (settings, clock, log);
        if (settings is { CertificatePath: "", AuthorityPath: "" })
            throw new ConfigurationException("eos.http.enable-ssl needs eos.http.ssl.certificate.path");
        Authority = settings.CertificatePath.Length == 0 ? InstanceAuthority.Read(settings.AuthorityPath) : null;
        _stamp = StampOfFiles();
        _context = Load();
    }

    /// <summary>The authority that issues the certificate, or null if the site configured its own.</summary>
    public InstanceAuthority? Authority { get; }

    public SslStreamCertificateContext Context
    {
        get
        {
            lock (_checking)
            {
                if ((_clock.Now - _checked).Duration() >= CheckInterval || _reloads != s_reloads)
                    Check();
                return _context;
            }
        }
    }

    public DateTimeOffset Expires => Context.TargetCertificate.NotAfter;

    /// <summary>The names of the node that clients would reject the certificate for.</summary>
    public IEnumerable<string> UncoveredNames => _settings.Names.Distinct().Where(name => !Covers(name));

    /// <summary>Returns the options for protocols that start TLS themselves, without client certificates.</summary>
    public SslServerAuthenticationOptions OptionsFor(string serverName) =>
        new() { EnabledSslProtocols = Protocols, ServerCertificateContext = ContextFor(serverName) };

    /// <summary>
    /// Returns the certificate of a handshake. If the authority was widened, each name gets its own, because a client
    /// with the earlier authority rejects a certificate that has any of the added names.
    /// </summary>
    /// <param name="wanted">The host name, or empty if the client has connected by address.</param>
    public SslStreamCertificateContext ContextFor(string wanted)
    {
        var shared = Context;
        if (Authority is null || _settings.PermittedNames.Count == 0)
            return shared;

        var wildcard = $"*{wanted[Math.Max(0, wanted.IndexOf('.'))..]}";
        var name = _settings.Names.FirstOrDefault(one =>
            one.Equals(wanted, StringComparison.OrdinalIgnoreCase)
            || one.Equals(wildcard, StringComparison.OrdinalIgnoreCase)
        );
        string[] names = name is not null
            ? [name]
            : [.. _settings.Names.Where((one, i) => i == 0 || IPAddress.TryParse(one, out _))];
        return _byName.GetOrAdd(name ?? "", _ =>
            SslStreamCertificateContext.Create(
                Authority.Issue(names, _clock.Now.ToDateTimeOffset()),
                null,
                offline: true
            )
        );
    }

    /// <summary>Forces all certificates in the process to reload, even if their files seem unchanged.</summary>
    public static void ReloadAll() => Interlocked.Increment(ref s_reloads);

    private bool Covers(string name)
    {
        try
        {
            return Authority?.Permits(name) ?? Context.TargetCertificate.MatchesHostname(name.Trim('[', ']'));
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return false;
        }
    }

    private void Check()
    {
        var stamp = StampOfFiles();
        var isOld =
            Authority is not null
            && _context.TargetCertificate.NotAfter - _clock.Now.ToDateTimeOffset()
                < InstanceAuthority.CertificateLifetime / 3;
        var isDue = isOld || stamp != _stamp || _reloads != s_reloads;
        (_checked, _stamp, _reloads) = (_clock.Now, stamp, s_reloads);
        try
        {
            if (!isDue)
                return;
            _context = Load();
            _byName.Clear();
        }
        catch (ConfigurationException e)
        {
            _log.LogWarning("the previous certificate stays in use: {Text}", e.Message);
        }
    }

    private string StampOfFiles() =>
        string.Join(
            ' ',
            new[] { _settings.CertificatePath, _settings.KeyPath }.Where(path => path.Length > 0).Select(StampOf)
        );

    /// <summary>Opens the file to follow symbolic links, which ACME clients and Kubernetes swap on renewal.</summary>
    private static string StampOf(string path)
    {
        try
        {
            using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
            return $"{File.GetLastWriteTimeUtc(file).Ticks}:{RandomAccess.GetLength(file)}";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "";
        }
    }

    private SslStreamCertificateContext Load()
    {
        var path = _settings.CertificatePath;
        try
        {
            var all = Authority is not null
                ? new X509Certificate2Collection(Authority.Issue(_settings.Names, _clock.Now.ToDateTimeOffset()))
                : Read(path);
            var own = all.FirstOrDefault(one => one.HasPrivateKey)
                ?? throw new ConfigurationException($"{path} holds no certificate with a private key");
            return SslStreamCertificateContext.Create(own, all, offline: true);
        }
        catch (Exception e)
            when (e is IOException or UnauthorizedAccessException or CryptographicException or ArgumentException)
        {
            var setting = Authority is null ? "certificate" : "names";
            throw new ConfigurationException(
                $"certificates of eos.http can't be read from {path}: {ErrorText.Of(e, path)} (eos.http.ssl.{setting})",
                e
            );
        }
    }

    private X509Certificate2Collection Read(string path)
    {
        var (text, password) = (File.ReadAllText(path), _settings.CertificatePassword);
        if (!text.Contains("-----BEGIN ", StringComparison.Ordinal))
            return X509CertificateLoader.LoadPkcs12CollectionFromFile(path, password);
        var key = _settings.KeyPath.Length > 0 ? File.ReadAllText(_settings.KeyPath) : text;
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(text);
        var own = WithKey(text, key, password) ?? throw new CryptographicException(KeyError(chain, key, password));
        return [own, .. chain];
    }

    /// <summary>Returns the first certificate of a PEM text with the key, or null if the key does not fit.</summary>
    private static X509Certificate2? WithKey(string certificate, string key, string password)
    {
        try
        {
            return key.Contains(EncryptedKey, StringComparison.Ordinal)
                ? X509Certificate2.CreateFromEncryptedPem(certificate, key, password)
                : X509Certificate2.CreateFromPem(certificate, key);
        }
        catch (Exception e) when (e is CryptographicException or ArgumentException)
        {
            return null;
        }
    }

    private static string KeyError(X509Certificate2Collection chain, string key, string password)
    {
        if (chain.Count == 0)
            return "the file contains no certificate";
        if (!key.Contains("PRIVATE KEY", StringComparison.Ordinal))
            return "the private key is missing; append it to the file, or set key-path";
        if (key.Contains("Proc-Type: 4,ENCRYPTED", StringComparison.Ordinal))
            return "the private key is encrypted in an old format; convert it with 'openssl pkcs8 -topk8'";

        foreach (var later in chain.Skip(1))
        {
            using var match = WithKey(later.ExportCertificatePem(), key, password);
            if (match is not null)
                return "the chain is in the wrong order; the server's certificate must come first";
        }
        if (!key.Contains(EncryptedKey, StringComparison.Ordinal))
            return "the private key does not belong to the certificate";
        return password.Length == 0
            ? "the private key is encrypted; set eos.http.ssl.certificate.password"
            : "the private key is encrypted, and the password is wrong or the key is for another certificate";
    }
}
