using System.ComponentModel;
using System.Security.Cryptography.X509Certificates;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Connects remote users through the HTTP or HTTPS ports of the nodes, without the cluster key. A certificate, Kerberos
/// ticket or token identifies the caller; otherwise the caller is mapped to nobody.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HttpLink
{
    /// <summary>
    /// Creates a link that connects at once to one of the nearest nodes, and fails over. Without a certificate, the
    /// link uses a Kerberos ticket for <c>host/HOST</c> if the user is logged in.
    /// </summary>
    /// <param name="nodes">The node addresses, such as <c>https://host:8443</c>.</param>
    /// <param name="certificates">The caller's certificate with its private key, then any intermediates.</param>
    /// <param name="notices">See <see cref="GatewayLink.Notices"/>.</param>
    public static GatewayLink To(
        IReadOnlyList<Uri> nodes,
        X509Certificate2Collection certificates,
        Action<string>? notices = null
    ) => To(nodes, timeout => new HttpDialer(certificates, timeout), notices);

    /// <summary>Creates a link for an <c>eos login</c> credential, which the claim carries as its token.</summary>
    /// <param name="nodes">The node addresses, such as <c>https://host:8443</c>.</param>
    /// <param name="authority">A certificate authority to trust in addition to the system's.</param>
    /// <param name="notices">See <see cref="GatewayLink.Notices"/>.</param>
    public static GatewayLink ForLogin(
        IReadOnlyList<Uri> nodes,
        X509Certificate2? authority,
        Action<string>? notices
    ) => To(nodes, timeout => new HttpDialer([], timeout, authority) { Tickets = _ => null }, notices);

    /// <summary>Creates a link that uses the supplied Kerberos tickets instead of the process's own.</summary>
    internal static GatewayLink WithTickets(
        IReadOnlyList<Uri> nodes,
        X509Certificate2? authority,
        Func<string, byte[]?> tickets
    ) => To(nodes, timeout => new HttpDialer([], timeout, authority) { Tickets = tickets }, null);

    /// <summary>Creates a link that presents a proxy or an issuer's token, and never a Kerberos ticket.</summary>
    internal static GatewayLink ForGrid(
        IReadOnlyList<Uri> nodes,
        X509Certificate2Collection proxy,
        string? token,
        X509Certificate2? authority,
        Action<string>? notices
    ) =>
        To(
            nodes,
            timeout => new HttpDialer(proxy, timeout, authority) { Tickets = _ => null, Token = token },
            notices,
            endsAtDenial: true
        );

    /// <summary>Creates a link that keeps retrying when all nodes reject it, and fails requests meanwhile.</summary>
    internal static GatewayLink ForApplication(
        IReadOnlyList<Uri> nodes,
        bool usesKerberos,
        X509Certificate2? authority,
        Action<string>? notices
    ) =>
        To(
            nodes,
            timeout =>
                usesKerberos
                    ? new HttpDialer([], timeout, authority)
                    : new HttpDialer([], timeout, authority) { Tickets = _ => null },
            notices,
            outlivesRefusals: true
        );

    private static GatewayLink To(
        IReadOnlyList<Uri> nodes,
        Func<TimeSpan, HttpDialer> dial,
        Action<string>? notices,
        bool outlivesRefusals = false,
        bool endsAtDenial = false
    )
    {
        ArgumentOutOfRangeException.ThrowIfZero(nodes.Count);
        var settings = ClientSettings.From(new Settings(Settings.Reference, "eos.client"));
        var dialer = dial(settings.Silence);
        var transport = new HttpTransport(nodes, dialer, settings.Silence, notices)
        {
            RetriesAfterRejection = outlivesRefusals,
            EndsAtDenial = endsAtDenial,
        };
        return new GatewayLink(transport, settings) { Notices = notices };
    }
}
