using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Eos.Host.XRootD;

/// <summary>Validates a source server's certificate using the system and grid certificate authorities.</summary>
/// <param name="configured">The node's own file or folder of CA certificates, or empty for none.</param>
internal sealed class SourceAuthorities(string configured)
{
    private const string DefaultFolder = "/etc/grid-security/certificates";

    /// <summary>The cache lifetime of the CA certificates. A grid folder has about a thousand files to read.</summary>
    private static readonly TimeSpan CacheLifetime = TimeSpan.FromSeconds(5);

    private readonly Lock _reading = new();
    private X509Certificate2Collection _known = [];
    private long _cacheExpiry;

    /// <summary>Checks that a certificate matches the server's name, is valid now and has a trusted issuer.</summary>
    public bool IsTrusted(X509Certificate? certificate, X509Chain? sent, SslPolicyErrors errors)
    {
        if (errors != SslPolicyErrors.RemoteCertificateChainErrors || certificate is not X509Certificate2 shown)
            return errors == SslPolicyErrors.None;
        using var chain = new X509Chain();
        chain.ChainPolicy = sent?.ChainPolicy.Clone() ?? chain.ChainPolicy;
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(GetCertificates());
        return chain.Build(shown);
    }

    private X509Certificate2Collection GetCertificates()
    {
        lock (_reading)
        {
            if (Environment.TickCount64 < _cacheExpiry)
                return _known;
            _known = [];
            string[] places = [configured, Environment.GetEnvironmentVariable("X509_CERT_DIR") ?? DefaultFolder];
            foreach (
                var file in places.SelectMany(place => Directory.Exists(place) ? Directory.GetFiles(place) : [place])
            )
                Import(file, _known);
            _cacheExpiry = Environment.TickCount64 + (long)CacheLifetime.TotalMilliseconds;
            return _known;
        }
    }

    private static void Import(string file, X509Certificate2Collection into)
    {
        try
        {
            if (File.Exists(file))
                into.ImportFromPemFile(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            // An unreadable file only means that its authorities are not trusted.
        }
    }
}
