using Eos.Instance;
using Eos.Roster;

namespace Eos.Admin;

/// <summary>The notices of <c>eos health</c> about TLS and third-party copies, which leave the status OK.</summary>
internal static class NetworkHealth
{
    /// <param name="roster">Null for an embedded instance without one, whose application decides about TLS.</param>
    public static IEnumerable<HealthProblem> Problems(InstanceState instance, RosterState? roster)
    {
        var policy = NetworkPolicy.Of(instance);
        if (roster?.Running.Where(LacksTls).ToList() is [_, ..] nodes)
            yield return Notice(
                $"{RosterResponses.NamesOf(nodes)} cannot serve clients over TLS",
                "Restart each with 'eos server --tls'. All nodes need the same authority.pem, which the first creates."
            );
        if (roster is not null && policy.AllowsPlain)
            yield return Notice(
                "other machines may send credentials and files without TLS",
                "Run 'eos network plain off'."
            );
        if (policy.Copies == CopyNetworks.Any)
            yield return Notice(
                "third-party copies may connect to private networks, also for anonymous clients",
                "Run 'eos network copies off'."
            );
    }

    /// <summary>A node needs no certificate on loopback, or behind a proxy that has one.</summary>
    private static bool LacksTls(NodeInfo node) =>
        node.CertificateExpires == 0
        && Uri.TryCreate(node.ConsoleUrl, UriKind.Absolute, out var url)
        && url is { Scheme: "http", IsLoopback: false };

    private static HealthProblem Notice(string text, string advice) => new(HealthLevel.Ok, "settings", text, advice);
}
