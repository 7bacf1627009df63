using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Akka.Configuration;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Host;

/// <summary>Publishes metrics for this node's Raft member and certificates at <c>/metrics</c>.</summary>
internal sealed class NodeMeter : IDisposable
{
    private readonly Meter _meter = new("Eos.Node");

    /// <param name="member">Returns the member's status, or null if the node has no member.</param>
    /// <param name="httpsExpiry">Returns the expiry of the HTTPS certificate in use, or null if there is none.</param>
    public NodeMeter(Config config, Func<MemberStatus?> member, Func<DateTimeOffset?> httpsExpiry)
    {
        Gauge("eos_qdb_has_leader", "1 if this member knows a leader", status =>
            status.Leadership.Leader is null ? 0 : 1
        );
        Gauge("eos_qdb_is_leader", "1 if this member is the leader", status => Leads(status) ? 1 : 0);
        Gauge("eos_qdb_voters", "Number of voting members", status => status.Membership.Voters.Count);
        Gauge("eos_qdb_voters_current", "Voters that are up to date; reported only by the leader", CurrentVoters);
        Gauge("eos_qdb_trouble", "1 if this member has a disk error or has stopped", status =>
            status.Health.Trouble.Length + status.Health.Stopped.Length > 0 ? 1 : 0
        );

        // Remoting loads its certificate only at startup.
        var remotingExpiry = ReadExpiry(config, "akka.remote.dot-netty.tcp.ssl");
        _meter.CreateObservableGauge<long>(
            "eos_certificate_expiry_seconds",
            () => Measure("https", httpsExpiry()).Concat(Measure("remoting", remotingExpiry)),
            description: "Expiry time of a port's certificate, in seconds since 1970"
        );

        void Gauge(string name, string description, Func<MemberStatus, int> read) =>
            _meter.CreateObservableGauge<int>(
                name,
                () => member() is { } status ? [new(read(status))] : Array.Empty<Measurement<int>>(),
                description: description
            );
    }

    public void Dispose() => _meter.Dispose();

    private static bool Leads(MemberStatus status) => status.Leadership.Leader == status.Identity.Self;

    private static int CurrentVoters(MemberStatus status)
    {
        var current = status.Replicas.Where(replica => replica.Standing == ReplicaStanding.UpToDate);
        var members = current.Select(replica => replica.Member).Append(status.Identity.Self);
        return Leads(status) ? status.Membership.Voters.Intersect(members).Count : 0;
    }

    private static IEnumerable<Measurement<long>> Measure(string port, DateTimeOffset? expiry)
    {
        if (expiry is { } time)
            yield return new Measurement<long>(time.ToUnixTimeSeconds(), KeyValuePair.Create("port", (object?)port));
    }

    /// <summary>Returns a certificate's expiry, or null if its file is missing or not valid PKCS#12.</summary>
    private static DateTimeOffset? ReadExpiry(Config config, string section)
    {
        var path = config.GetString($"{section}.certificate.path");
        if (!File.Exists(path))
            return null;
        try
        {
            using var certificate = X509CertificateLoader.LoadPkcs12FromFile(
                path,
                config.GetString($"{section}.certificate.password")
            );
            return new DateTimeOffset(certificate.NotAfter);
        }
        catch (CryptographicException)
        {
            return null;
        }
    }
}
