using System.ComponentModel;
using System.Security.Cryptography.X509Certificates;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// The way to an instance for users on other machines: by the HTTP or HTTPS ports of its nodes, without the cluster
/// key. The caller is whom its certificate or its ticket of Kerberos names, else nobody; a token in the claim counts.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class HttpLink
{
    /// <summary>A link by the first node that answers, then by the next one. It connects at once.</summary>
    /// <param name="nodes">As `https://host:8443`.</param>
    /// <param name="certificates">The caller's, with its private key, and then those of intermediate authorities.
    ///     Empty: a ticket of Kerberos for `host/HOST` is shown, if the user has logged in.</param>
    /// <param name="notices">See <see cref="GatewayLink.Notices"/>.</param>
    public static GatewayLink To(
        IReadOnlyList<Uri> nodes,
        X509Certificate2Collection certificates,
        Action<string>? notices = null
    ) => To(nodes, timeout => new HttpDialer(certificates, timeout), notices);

    /// <summary>A link for the credential of <c>eos login</c>, which the claim carries as its token.</summary>
    /// <param name="nodes">As <c>https://host:8443</c>.</param>
    /// <param name="authority">A certificate authority to trust beside those of the system.</param>
    /// <param name="notices">See <see cref="GatewayLink.Notices"/>.</param>
    public static GatewayLink ForLogin(
        IReadOnlyList<Uri> nodes,
        X509Certificate2? authority,
        Action<string>? notices
    ) => To(nodes, timeout => new HttpDialer([], timeout, authority) { Tickets = _ => null }, notices);

    /// <summary>The same with tickets of Kerberos that are not those of this process.</summary>
    internal static GatewayLink WithTickets(IReadOnlyList<Uri> nodes, Func<string, byte[]?> tickets) =>
        To(nodes, timeout => new HttpDialer([], timeout) { Tickets = tickets }, null);

    /// <summary>A link that outlives a refusal by all nodes: requests fail only while it lasts.</summary>
    internal static GatewayLink ForApplication(IReadOnlyList<Uri> nodes, bool usesKerberos, Action<string>? notices) =>
        To(
            nodes,
            timeout => usesKerberos ? new HttpDialer([], timeout) : new HttpDialer([], timeout) { Tickets = _ => null },
            notices,
            outlivesRefusals: true
        );

    private static GatewayLink To(
        IReadOnlyList<Uri> nodes,
        Func<TimeSpan, HttpDialer> dial,
        Action<string>? notices,
        bool outlivesRefusals = false
    )
    {
        ArgumentOutOfRangeException.ThrowIfZero(nodes.Count);
        var settings = ClientSettings.From(new Settings(Settings.Reference, "eos.client"));
        var dialer = dial(settings.Silence);
        var transport = new HttpTransport(nodes, dialer, settings.Silence, notices)
        {
            OutlivesRefusals = outlivesRefusals,
        };
        return new GatewayLink(transport, settings) { Notices = notices };
    }
}
