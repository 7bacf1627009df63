using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Eos.Host.Authentication;
using Eos.Kernel;
using Microsoft.AspNetCore.Server.Kestrel.Https;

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
    /// <exception cref="ConfigurationException">A file can't be read, or has not what it should.</exception>
    public static HttpsConnectionAdapterOptions CreateOptions(HttpTlsSettings settings)
    {
        if (settings.CertificatePath.Length == 0)
            throw new ConfigurationException("eos.http.enable-ssl needs eos.http.ssl.certificate.path");
        var all = Read(settings.CertificatePath, path =>
            X509CertificateLoader.LoadPkcs12CollectionFromFile(path, settings.CertificatePassword)
        );
        var options = new HttpsConnectionAdapterOptions
        {
            ServerCertificate = all.FirstOrDefault(c => c.HasPrivateKey)
                ?? throw new ConfigurationException(
                    $"{settings.CertificatePath} holds no certificate with a private key"
                ),
            ServerCertificateChain = all,
            SslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
            ClientCertificateMode = ClientCertificateMode.NoCertificate,
        };
        if (settings.Authorities.Length == 0)
            return options;
        var authorities = new ClientAuthorities(settings.Authorities, SystemClock.Instance);
        options.ClientCertificateMode = ClientCertificateMode.AllowCertificate;
        options.ClientCertificateValidation = (certificate, chain, _) =>
            authorities.Believe(certificate, chain?.ChainPolicy.ExtraStore ?? []);
        return options;
    }

    /// <summary>The same for `gsi`, which is no TLS; null: there is no certificate, or no authority.</summary>
    public static GsiServer? CreateGsiServer(HttpTlsSettings? settings)
    {
        if (settings is null || settings.Authorities.Length == 0)
            return null;
        var authorities = new ClientAuthorities(settings.Authorities, SystemClock.Instance);
        return new GsiServer(CreateOptions(settings).ServerCertificate!, authorities.Believe);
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
