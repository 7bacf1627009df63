using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Eos.Kernel;
using Org.BouncyCastle.Asn1.X509;
using Org.BouncyCastle.Math;
using Org.BouncyCastle.Security;
using Org.BouncyCastle.X509;

namespace Eos.Host.Authentication;

/// <summary>
/// The trusted certificate authorities and their revocation lists, from a PEM file or a grid-style directory. Changed
/// files are reloaded; if they are invalid, the previous contents stay in use. Safe for concurrent use.
/// </summary>
internal sealed class ClientAuthorities
{
    private const string ClientAuthOid = "1.3.6.1.5.5.7.3.2";
    private const string ServerAuthOid = "1.3.6.1.5.5.7.3.1";
    private const string CrlLabel = "X509 CRL";

    /// <summary>The min time between checks for changes, since a grid CA directory has about 1,000 files.</summary>
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(5);

    private readonly Lock _lock = new();
    private readonly string _path;
    private readonly IClock _clock;
    private Content _content;
    private Instant _lastPoll;

    /// <exception cref="ConfigurationException">The path is unreadable or has no certificate.</exception>
    public ClientAuthorities(string path, IClock clock)
    {
        _path = path;
        _clock = clock;
        _content = Read(before: null);
        _lastPoll = clock.Now;
    }

    /// <summary>A text that changes whenever the authorities or their revocation lists do.</summary>
    public string Stamp => GetCurrent().Stamp;

    /// <summary>Checks that a client certificate is currently valid, signed by a trusted CA and not revoked.</summary>
    public bool IsTrusted(X509Certificate2 certificate, X509Certificate2Collection sent) =>
        IsTrusted(certificate, sent, ClientAuthOid);

    /// <summary>Checks that a server certificate is currently valid, signed by a trusted CA and not revoked.</summary>
    public bool IsTrustedServer(X509Certificate2 certificate, X509Certificate2Collection sent) =>
        IsTrusted(certificate, sent, ServerAuthOid);

    private bool IsTrusted(X509Certificate2 certificate, X509Certificate2Collection sent, string purpose)
    {
        var content = GetCurrent();
        using var chain = new X509Chain();
        var policy = chain.ChainPolicy;
        policy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        policy.CustomTrustStore.AddRange(content.Certificates);
        policy.RevocationMode = X509RevocationMode.NoCheck; // The check would use the network, not our CRLs.
        policy.DisableCertificateDownloads = true;
        policy.ApplicationPolicy.Add(new Oid(purpose));
        policy.ExtraStore.AddRange(sent);
        return chain.Build(certificate)
            && !chain.ChainElements.Any(element => IsRevoked(element.Certificate, content.RevocationLists));
    }

    private static bool IsRevoked(X509Certificate2 certificate, IReadOnlyList<RevocationList> lists)
    {
        if (lists.Count == 0)
            return false;
        var parsed = new X509CertificateParser().ReadCertificate(certificate.RawData);
        return lists.Any(list => list.Serials.Contains(parsed.SerialNumber) && list.Issuer.Equivalent(parsed.IssuerDN));
    }

    private Content GetCurrent()
    {
        lock (_lock)
        {
            if (_clock.Now - _lastPoll < PollInterval)
                return _content;
            _lastPoll = _clock.Now;
            try
            {
                return _content = Read(_content);
            }
            catch (ConfigurationException)
            {
                return _content; // The files may be in the middle of an update.
            }
        }
    }

    private Content Read(Content? before)
    {
        try
        {
            var files = (Directory.Exists(_path) ? Directory.GetFiles(_path) : [_path])
                .Select(path => new FileInfo(path))
                .Select(file => file.LinkTarget is null ? file : file.ResolveLinkTarget(returnFinalTarget: true)!)
                .OfType<FileInfo>()
                .Where(file => file.Exists || file.FullName == Path.GetFullPath(_path))
                .DistinctBy(file => file.FullName)
                .OrderBy(file => file.FullName, StringComparer.Ordinal)
                .ToArray();
            var stamp = string.Join('\n', files.Select(file => $"{file} {file.Length} {file.LastWriteTimeUtc.Ticks}"));
            return stamp == before?.Stamp
                ? before
                : Parse(stamp, files.Select(file => File.ReadAllText(file.FullName)));
        }
        catch (Exception e)
            when (e is IOException or UnauthorizedAccessException or CryptographicException or GeneralSecurityException)
        {
            throw new ConfigurationException(
                $"certificates of eos.http can't be read from {_path}: {ErrorText.Of(e, _path)}",
                e
            );
        }
    }

    private Content Parse(string stamp, IEnumerable<string> texts)
    {
        var content = new Content(stamp, [], []);
        foreach (var text in texts)
        {
            content.Certificates.ImportFromPem(text);
            for (var rest = text.AsSpan(); PemEncoding.TryFind(rest, out var pem); rest = rest[pem.Location.End..])
                if (rest[pem.Label] is CrlLabel)
                    content.RevocationLists.Add(
                        ParseRevocationList(Convert.FromBase64String(new(rest[pem.Base64Data])))
                    );
        }
        return content.Certificates.Count > 0
            ? content
            : throw new ConfigurationException($"{_path} contains no certificate");
    }

    /// <summary>Indexes the serial numbers, because <see cref="X509Crl"/> decodes every entry for each check.</summary>
    private static RevocationList ParseRevocationList(byte[] encoded)
    {
        var list = new X509CrlParser().ReadCrl(encoded);
        return new(list.IssuerDN, [.. list.GetRevokedCertificates()?.Select(entry => entry.SerialNumber) ?? []]);
    }

    /// <param name="Stamp">The names, sizes and modification times of the files, to detect changes.</param>
    private sealed record Content(
        string Stamp,
        X509Certificate2Collection Certificates,
        List<RevocationList> RevocationLists
    );

    private sealed record RevocationList(X509Name Issuer, HashSet<BigInteger> Serials);
}
