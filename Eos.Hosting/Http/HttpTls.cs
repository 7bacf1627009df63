using System.Net.Security;
using System.Security.Authentication;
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
/// <param name="CertificatePath">A PKCS#12 file with certificate and private key; further certificates in it are
///     sent with it.</param>
/// <param name="Authorities">A PEM file with the certificates of those who vouch for clients; empty: no client is
///     asked for a certificate.</param>
public sealed record HttpTlsSettings(int Port, string CertificatePath, string CertificatePassword, string Authorities)
{
    /// <summary>Reads `eos.http.ssl`; <see cref="ConfigurationException"/> for a value out of range.</summary>
    public static HttpTlsSettings From(Settings s)
    {
        var settings = new HttpTlsSettings(
            s.Int("port"),
            s.Text("certificate.path"),
            s.Text("certificate.password"),
            s.Text("authorities")
        );
        return settings.Port is < 0 or > 65535
            ? throw new ConfigurationException($"eos.http.ssl: {settings.Port} is no port")
            : settings;
    }
}

/// <summary>What the server shows, and whom it asks about the certificates of clients.</summary>
internal static class HttpTls
{
    /// <param name="users">Null: no client is asked for a certificate.</param>
    /// <exception cref="ConfigurationException">A file can't be read, or has not what it should.</exception>
    public static HttpsConnectionAdapterOptions CreateOptions(HttpTlsSettings settings, CertificateUsers? users = null)
    {
        if (settings.CertificatePath.Length == 0)
            throw new ConfigurationException("eos.http.enable-ssl needs eos.http.ssl.certificate.path");
        var all = Read(settings.CertificatePath, path =>
            X509CertificateLoader.LoadPkcs12CollectionFromFile(path, settings.CertificatePassword)
        );
        return new HttpsConnectionAdapterOptions
        {
            ServerCertificate = all.FirstOrDefault(c => c.HasPrivateKey)
                ?? throw new ConfigurationException(
                    $"{settings.CertificatePath} holds no certificate with a private key"
                ),
            ServerCertificateChain = all,
            SslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            OnAuthenticate = users is null ? null : (connection, tls) => AskForCertificate(connection, tls, users),
        };
    }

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

    /// <summary>The same certificate for protocols that begin TLS by themselves; clients show none there.</summary>
    public static SslServerAuthenticationOptions CreateServerOptions(HttpTlsSettings settings)
    {
        var options = CreateOptions(settings);
        return new SslServerAuthenticationOptions
        {
            EnabledSslProtocols = options.SslProtocols,
            ServerCertificateContext = SslStreamCertificateContext.Create(
                options.ServerCertificate!,
                options.ServerCertificateChain,
                offline: true
            ),
        };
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

    private static X509Certificate2Collection Read(string path, Func<string, X509Certificate2Collection> read)
    {
        try
        {
            return read(path);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ConfigurationException($"certificates of eos.http can't be read from {path}: {e.Message}", e);
        }
    }
}
