using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using Eos.Client;
using Eos.Host.Authentication;
using Eos.Identity;
using Eos.Kernel;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>The namespace's TLS settings from <c>eos.http.ssl</c>, used when <c>enable-ssl</c> is on.</summary>
/// <param name="Port">The TLS port, in addition to the plain port, or 0 for any free port.</param>
/// <param name="CertificatePath">A PKCS#12 or PEM file. Any further certificates are sent as the chain.</param>
/// <param name="Authorities">A PEM file of client CAs, or empty to request no client certificate.</param>
public sealed record HttpTlsSettings(int Port, string CertificatePath, string CertificatePassword, string Authorities)
{
    /// <summary>The PEM file of the private key, or empty if the key is in the certificate file.</summary>
    internal string KeyPath { get; init; } = "";

    /// <summary>The file of the instance's own CA, or empty if certificates are not automatic.</summary>
    internal string AuthorityPath { get; init; } = "";

    /// <summary>The host names and addresses that the certificate should cover.</summary>
    internal IReadOnlyList<string> Names { get; init; } = [];

    /// <summary>Further domains and networks that the instance's own CA may sign for.</summary>
    internal IReadOnlyList<string> PermittedNames { get; init; } = [];

    /// <summary>The file of the CAs that are trusted for other servers, in addition to the system's.</summary>
    internal string TrustedForServers => Authorities.Length > 0 ? Authorities : AuthorityPath;

    /// <summary>Reads <c>eos.http.ssl</c>. Throws <see cref="ConfigurationException"/> if it is invalid.</summary>
    public static HttpTlsSettings From(Settings s) =>
        new(s.Port("port"), s.Text("certificate.path"), s.Text("certificate.password"), s.Text("authorities"))
        {
            KeyPath = s.Text("certificate.key-path"),
            Names = s.Texts("names"),
            PermittedNames = s.Texts("permitted-names"),
        };
}

/// <summary>Configures the server certificate and the validation of client certificates.</summary>
internal static class HttpTls
{
    private static readonly object RejectedKey = new();

    /// <summary>Creates the TLS options for <see cref="Encrypt"/>.</summary>
    /// <param name="users">Null to request no client certificate.</param>
    public static HttpsConnectionAdapterOptions CreateOptions(ServerCertificate certificate, CertificateUsers? users) =>
        new()
        {
            ServerCertificate = certificate.Context.TargetCertificate,
            ServerCertificateChain = [.. certificate.Context.IntermediateCertificates],
            SslProtocols = ServerCertificate.Protocols,
            // Unlike a handshake callback, this runs in the handshake's async flow, which ProxyHandshake needs.
            OnAuthenticate = (connection, tls) =>
            {
                var hello = connection.Features.Get<ClientHello>() ?? ClientHello.Unreadable;
                tls.ServerCertificate = null;
                tls.ServerCertificateContext = certificate.ContextFor(hello.ServerName);
                if (users is null)
                    return;

                // A resumed session has the proxy certificate but not its issuer. Forbidding resumption makes .NET
                // create a new TLS context, so it is forbidden only to the clients that ask for it.
                tls.AllowTlsResume = !hello.MayResume;
                RequestClientCertificate(connection, tls, users);
            },
        };

    /// <summary>Adds TLS to a port, and sets each connection's <see cref="ClientHello"/> as a feature.</summary>
    /// <remarks>
    /// A connection with a rejected certificate is closed after the handshake. Failing the handshake would send an
    /// alert, which clients of Eos take for a broken connection and retry.
    /// </remarks>
    public static void Encrypt(ListenOptions listen, HttpsConnectionAdapterOptions options) =>
        listen
            .UseTlsClientHelloListener(
                (connection, record) => connection.Features.Set(ClientHello.Parse(record)),
                options.HandshakeTimeout
            )
            .UseHttps(options)
            .Use(next =>
                connection => connection.Items.ContainsKey(RejectedKey) ? Task.CompletedTask : next(connection)
            );

    /// <summary>Creates the client certificate validator, or returns null without TLS or CAs.</summary>
    /// <exception cref="ConfigurationException">The CAs can't be read.</exception>
    public static CertificateUsers? CreateUsers(HttpSettings settings, ILogger log)
    {
        if (settings.Tls is not { Authorities.Length: > 0 } tls)
            return null;
        if (!ProxyHandshake.IsSupported)
            log.LogWarning("proxy certificates need OpenSSL 3 to be accepted over HTTPS");
        var clock = SystemClock.Instance;
        var authorities = new ClientAuthorities(tls.Authorities, clock);
        var voms = settings.Grid is { } grid ? new VomsSigners(grid.VomsFolder, authorities, clock, log) : null;
        return new CertificateUsers(authorities, voms, clock);
    }

    /// <summary>Requests a client certificate, and sets its identity as a connection feature.</summary>
    private static void RequestClientCertificate(
        ConnectionContext connection,
        SslServerAuthenticationOptions tls,
        CertificateUsers users
    )
    {
        var handshake = ProxyHandshake.Begin();
        tls.ClientCertificateRequired = true;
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
            }
            catch (Exception e) when (e is CredentialException or CryptographicException)
            {
                connection.Items[RejectedKey] = e;
            }
            return true;
        };
    }
}
