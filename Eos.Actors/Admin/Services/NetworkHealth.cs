using Eos.Instance;
using Eos.Roster;

namespace Eos.Admin;

/// <summary>The rules of <c>eos health</c> about <c>eos network</c> and TLS. A notice leaves the status OK.</summary>
internal static class NetworkHealth
{
    private const string Authority = "/var/lib/eos/authority.pem";

    /// <summary>A node opens its TLS ports when it starts, so each needs a command line of its own.</summary>
    private const string TlsAdvice =
        "As root, run this on the first node: "
        + "'echo eos.http.ssl.own-authority = on >>/etc/eos/eos.conf && systemctl restart eos'. "
        + "Then run this on each other node in turn: "
        + $"'scp -p FIRST:{Authority} {Authority} && chown eos {Authority} && systemctl restart eos'.";

    /// <param name="roster">Null for an embedded instance without a Raft group.</param>
    public static IEnumerable<HealthProblem> Problems(InstanceState instance, RosterState? roster)
    {
        var policy = NetworkPolicy.Of(instance);
        if (roster?.Running.Where(LacksTls).ToList() is [_, ..] nodes)
            yield return Notice($"{RosterResponses.NamesOf(nodes)} cannot serve clients over TLS", TlsAdvice);
        var infos = policy.ProtectsRedis ? [] : roster?.NodeInfos.ToList() ?? [];
        if (infos.FindAll(info => info.IsRedisOpen) is [_, ..] exposed)
            yield return OpenRedis(exposed) with
            {
                Level = HealthLevel.Warning,
                Section = "nodes",
            };
        if (infos.FindAll(info => info.IsRedisOpenOnLoopback) is [_, ..] local)
            yield return OpenRedis(local);
        if (policy.AllowsPlain)
            yield return Notice(
                "other machines may send credentials and files without TLS",
                "Run 'eos network plain off'."
            );
        if (policy.Copies == CopyNetworks.Any)
            yield return Notice(
                "third-party copies may connect to private networks, also for anonymous clients",
                "Run 'eos network copies off'."
            );
        if (policy.Realms == NetworkPolicy.AnyRealm)
            yield return Notice(
                "a web front end's user of any realm acts as the local user of the same name",
                "Run 'eos network realms none', or name your realms instead of none."
            );
    }

    /// <summary>A node needs no certificate on loopback, or behind a proxy that has one.</summary>
    private static bool LacksTls(NodeInfo node) =>
        node.CertificateExpires == 0
        && Uri.TryCreate(node.ConsoleUrl, UriKind.Absolute, out var url)
        && url is { Scheme: "http", IsLoopback: false };

    private static HealthProblem OpenRedis(List<NodeInfo> nodes) =>
        Notice(
            $"the Redis port of {RosterResponses.NamesOf(nodes)} lets callers without a password remove members",
            "Run 'eos network protect-redis'."
        );

    private static HealthProblem Notice(string text, string advice) => new(HealthLevel.Ok, "settings", text, advice);
}
