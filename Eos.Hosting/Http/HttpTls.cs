using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Eos.Host.Authentication;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>TLS of the namespace: `eos.http.ssl`, when `enable-ssl` is on.</summary>
/// <param name="Port">A port beside that without TLS; 0: any free.</param>
/// <param name="CertificatePath">A PKCS#12 or PEM file; further certificates in it are sent with the first.</param>
/// <param name="Authorities">A PEM file with the certificates of those who vouch for clients; empty: no client is
///     asked for a certificate.</param>
public sealed record HttpTlsSettings(int Port, string CertificatePath, string CertificatePassword, string Authorities)
{
    /// <summary>The PEM file of the private key. Empty: it is in the file of the certificate.</summary>
    internal string KeyPath { get; init; } = "";

    /// <summary>The file of the instance's own authority. Empty: certificates are not automatic.</summary>
    internal string AuthorityPath { get; init; } = "";

    /// <summary>The host names and addresses of an automatic certificate.</summary>
    internal IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>Who vouches for other servers, beside the authorities of the system.</summary>
    internal string TrustedForServers => Authorities.Length > 0 ? Authorities : AuthorityPath;

    /// <summary>Reads `eos.http.ssl`; <see cref="ConfigurationException"/> for a value out of range.</summary>
    public static HttpTlsSettings From(Settings s)
    {
        var settings = new HttpTlsSettings(
            s.Int("port"),
            s.Text("certificate.path"),
            s.Text("certificate.password"),
            s.Text("authorities")
        )
        {
            KeyPath = s.Text("certificate.key-path"),
            Names = s.Texts("names"),
        };
        return settings.Port is < 0 or > 65535
            ? throw new ConfigurationException($"eos.http.ssl: {settings.Port} is no port")
            : settings;
    }
}

/// <summary>What the server shows, and whom it asks about the certificates of clients.</summary>
internal static class HttpTls
{
    /// <param name="users">Null: no client is asked for a certificate.</param>
    public static HttpsConnectionAdapterOptions CreateOptions(ServerCertificate certificate, CertificateUsers? users) =>
        new()
        {
            ServerCertificate = certificate.Context.TargetCertificate,
            ServerCertificateChain = [.. certificate.Context.IntermediateCertificates],
            SslProtocols = certificate.Options.EnabledSslProtocols,
            // Unlike a handshake callback, this runs in the flow of the handshake, which ProxyHandshake needs.
            OnAuthenticate = (connection, tls) =>
            {
                (tls.ServerCertificate, tls.ServerCertificateContext) = (null, certificate.Context);
                if (users is not null)
                    AskForCertificate(connection, tls, users);
            },
        };

    /// <summary>Null: there is no TLS, or no authority.</summary>
    /// <exception cref="ConfigurationException">The authorities can't be read.</exception>
    public static CertificateUsers? CreateUsers(HttpSettings settings, ILogger log)
    {
        if (settings.Tls is not { Authorities.Length: > 0 } tls)
            return null;
        if (!ProxyHandshake.IsSupported)
            log.LogWarning("proxy certificates need OpenSSL 3 to count by HTTPS");
        var clock = SystemClock.Instance;
        var authorities = new ClientAuthorities(tls.Authorities, clock);
        var voms = settings.Grid is { } grid ? new VomsSigners(grid.VomsFolder, authorities, clock, log) : null;
        return new CertificateUsers(authorities, voms, clock);
    }

    /// <summary>The connection gets the <see cref="ClientIdentity"/> of a certificate as a feature.</summary>
    private static void AskForCertificate(
        ConnectionContext connection,
        SslServerAuthenticationOptions tls,
        CertificateUsers users
    )
    {
        var handshake = ProxyHandshake.Begin();
        tls.ClientCertificateRequired = true;
        tls.AllowTlsResume = false; // a resumed session has a proxy without the certificate that has signed it
        tls.CertificateChainPolicy = new X509ChainPolicy
        {
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        tls.RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
        {
            handshake.Dispose();
            try
            {
                if (certificate is X509Certificate2 shown)
                    connection.Features.Set(
                        users.Identify(Proof.Certificate, shown, chain?.ChainPolicy.ExtraStore ?? [])
                    );
                return true;
            }
            catch (Exception e) when (e is CredentialException or CryptographicException)
            {
                return false;
            }
        };
    }
}
