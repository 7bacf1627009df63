using Eos.Host.Authentication;
using Eos.Host.XRootD;
using Eos.Kernel;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>The credential verifiers that all ports of a node share.</summary>
internal sealed class NodeLogins : IDisposable
{
    /// <param name="root">Null if <c>root://</c> is not served; Kerberos tickets are then not accepted.</param>
    public NodeLogins(HttpSettings settings, RootSettings? root, ServerCertificate? certificate, ILogger log)
    {
        var clock = SystemClock.Instance;
        Certificates = HttpTls.CreateUsers(settings, log);
        WebIdentities = new WebIdentityVerifier(settings, clock, log);
        if (settings.Grid is { } grid)
        {
            var authorities = new SourceAuthorities(settings.Tls?.TrustedForServers ?? "");
            Issuers = new IssuerTokens(
                grid,
                (_, shown, sent, errors) => authorities.IsTrusted(shown, sent, errors),
                clock,
                log
            );
        }
        if (root is not null)
        {
            var gsi =
                Certificates is not null && certificate!.Authority is null && root.Authentication.Order.Contains("gsi")
                    ? new GsiServer(certificate.Context.TargetCertificate, Certificates)
                    : null;
            ForXRootD = new Authentications(
                root.Authentication,
                gsi,
                () => settings.Names.Accounts,
                clock,
                log,
                Issuers
            );
        }
        ForHttp = new HttpLogins(ForXRootD, settings.Names, settings.Network, log);
    }

    /// <summary>The client certificate verifier, or null if client certificates are not requested.</summary>
    public CertificateUsers? Certificates { get; }

    /// <summary>The verifier of tokens from external issuers, or null if none are accepted.</summary>
    public IssuerTokens? Issuers { get; }

    public WebIdentityVerifier WebIdentities { get; }

    public Authentications? ForXRootD { get; }

    public HttpLogins ForHttp { get; }

    public void Dispose()
    {
        Issuers?.Dispose();
        WebIdentities.Dispose();
    }
}
