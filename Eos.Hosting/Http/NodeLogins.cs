using Eos.Host.Authentication;
using Eos.Host.XRootD;
using Eos.Kernel;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>All that verifies the credentials of callers, once for the ports of a node.</summary>
internal sealed class NodeLogins : IDisposable
{
    /// <param name="root">Null: nothing is served by `root://`, and no ticket of Kerberos counts.</param>
    public NodeLogins(HttpSettings settings, RootSettings? root, ServerCertificate? certificate, ILogger log)
    {
        var clock = SystemClock.Instance;
        Certificates = HttpTls.CreateUsers(settings, log);
        if (settings.Grid is { } grid)
        {
            var authorities = new SourceAuthorities(settings.Tls?.TrustedForServers ?? "");
            Issuers = new IssuerTokens(
                grid,
                (_, shown, sent, errors) => authorities.Trust(shown, sent, errors),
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
            OfRoot = new Authentications(root.Authentication, gsi, clock, log, Issuers);
        }
        OfHttp = new HttpLogins(OfRoot, settings.Names);
    }

    /// <summary>Null: no client is asked for a certificate.</summary>
    public CertificateUsers? Certificates { get; }

    /// <summary>Null: no tokens of issuers count.</summary>
    public IssuerTokens? Issuers { get; }

    public Authentications? OfRoot { get; }

    public HttpLogins OfHttp { get; }

    public void Dispose() => Issuers?.Dispose();
}
