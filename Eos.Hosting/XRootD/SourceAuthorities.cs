using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Eos.Host.XRootD;

/// <summary>Who may vouch for the source of a third-party copy: authorities of the system and of the grid.</summary>
/// <param name="configured">The node's own file or folder of authorities; empty: none.</param>
internal sealed class SourceAuthorities(string configured)
{
    private const string UsualFolder = "/etc/grid-security/certificates";

    /// <summary>Whether the certificate has the server's name, is valid now, and comes from an authority.</summary>
    public bool Trust(X509Certificate? certificate, X509Chain? sent, SslPolicyErrors errors)
    {
        if (errors != SslPolicyErrors.RemoteCertificateChainErrors || certificate is not X509Certificate2 shown)
            return errors == SslPolicyErrors.None;
        using var chain = new X509Chain();
        chain.ChainPolicy = sent?.ChainPolicy.Clone() ?? chain.ChainPolicy;
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        string[] places = [configured, Environment.GetEnvironmentVariable("X509_CERT_DIR") ?? UsualFolder];
        foreach (var file in places.SelectMany(place => Directory.Exists(place) ? Directory.GetFiles(place) : [place]))
            Import(file, chain.ChainPolicy.CustomTrustStore);
        return chain.Build(shown);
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
            // a file that can't be read vouches for nobody
        }
    }
}
