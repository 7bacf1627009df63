using System.Globalization;
using Eos.Api;
using Eos.Cli.Render;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The namespace and leadership status of the connected node, as printed by <c>ns</c> and at the start of <c>ns
/// stat</c>. CERN EOS fields that do not apply are printed as 0 or off.
/// </summary>
internal sealed class NsSummary(Statistics s, TreeCounts tree, string compaction)
{
    private const string Failed = " failed=\"";

    private const string Rule =
        "# ------------------------------------------------------------------------------------";

    public static async Task<NsSummary> FetchAsync(Session session, CancellationToken cancel) =>
        new(
            await session.Client.StatisticsAsync(cancel),
            ((DirectoryInformation)await session.Client.InfoAsync("/", cancel)).Tree,
            string.Concat((await session.Client.AdministerAsync("ns", "compact status", [], cancel: cancel)).Lines)
        );

    /// <summary>
    /// The rows for <c>-m</c> and JSON output: the CERN EOS keys in their order, then the additional keys.
    /// </summary>
    public IEnumerable<Pairs> Rows =>
        [
            .. Counts.Select(ToRow),
            CompactionRow,
            .. Boot.Select(ToRow),
            .. Process.Select(ToRow),
            .. AdditionalFields.Select(ToRow),
        ];

    private IEnumerable<(string Key, string Value)> Counts =>
        [
            ("ns.total.files", Text(tree.Files)),
            ("ns.total.directories", Text(tree.Directories + 1)),
            ("ns.current.fid", Text(s.Namespace.CurrentFile.Value)),
            ("ns.current.cid", Text(s.Namespace.CurrentDirectory.Value)),
            ("ns.generated.fid", Text(s.Namespace.FilesCreated)),
            ("ns.generated.cid", Text(s.Namespace.DirectoriesCreated)),
            ("ns.contention.write", "0"),
            ("ns.contention.read", "0"),
            ("ns.cache.files.maxsize", Metric(s, "ns.cache.files.maxsize")),
            ("ns.cache.files.occupancy", Metric(s, "ns.cache.files.occupancy")),
            ("ns.cache.containers.maxsize", Metric(s, "ns.cache.containers.maxsize")),
            ("ns.cache.containers.occupancy", Metric(s, "ns.cache.containers.occupancy")),
            ("ns.total.files.changelog.size", "0"),
            ("ns.total.directories.changelog.size", "0"),
            ("ns.total.files.changelog.avg_entry_size", "0"),
            ("ns.total.directories.changelog.avg_entry_size", "0"),
        ];

    private IEnumerable<(string Key, string Value)> Boot =>
        [
            ("ns.boot.status", BootStatus),
            ("ns.boot.time", FormatInteger(s.Process.BootTime.TotalSeconds)),
            ("ns.boot.file.time", "0"),
        ];

    private IEnumerable<(string Key, string Value)> Process =>
        [
            ("is_master", IsMaster(s) ? "true" : "false"),
            ("master_id", s.Leadership.Master),
            ("ns.mgm.local", s.Leadership.Local),
            ("ns.mgm.role", IsMaster(s) ? "leader" : "follower"),
            ("ns.mgm.leader", s.Leadership.Master),
            ("ns.mgm.followers", FormatEndpoints(s.Leadership.Followers)),
            ("ns.memory.virtual", Text(s.Process.Virtual)),
            ("ns.memory.resident", Text(s.Process.Resident)),
            ("ns.memory.share", Metric(s, "ns.memory.share")),
            ("ns.memory.growth", Metric(s, "ns.memory.growth")),
            ("ns.stat.threads", Text(s.Process.Threads)),
            ("ns.fds.all", Text(s.Process.Handles)),
            ("ns.fusex.caps", Metric(s, "ns.fusex.caps")),
            ("ns.fusex.clients", Metric(s, "ns.fusex.clients")),
            ("ns.fusex.activeclients", Metric(s, "ns.fusex.activeclients")),
            ("ns.fusex.lockedclients", "0"),
            ("ns.hanging", "0"),
            ("ns.hanging.since", "0"),
            ("ns.latencypeak.eosviewmutex.last", "0"),
            ("ns.latencypeak.eosviewmutex.1min", "0"),
            ("ns.latencypeak.eosviewmutex.2min", "0"),
            ("ns.latencypeak.eosviewmutex.5min", "0"),
            ("ns.eosviewmutex.penultimateseclocktimepercent", "0"),
            ("ns.qclient.persistency_type", "raft"),
            ("ns.qdb.leader", s.Leadership.QdbLeader),
            ("ns.qdb.followers", FormatEndpoints(s.Leadership.QdbFollowers)),
            .. new[] { "backlog.pending", "backlog.peak" }.Select(k =>
                ($"ns.qclient.{k}", Metric(s, $"ns.qclient.{k}"))
            ),
            ("ns.qclient.backlog.limit", "0"),
            ("ns.qclient.backlog.free_slots", "0"),
            .. new[]
            {
                "rtt_ms.min",
                "rtt_ms.avg",
                "rtt_ms.max",
                "rtt_ms_peak.1min",
                "rtt_ms_peak.2min",
                "rtt_ms_peak.5min",
            }.Select(k =>
                (
                    $"ns.qclient.{k}",
                    FormatInteger(double.Parse(Metric(s, $"ns.qclient.{k}"), CultureInfo.InvariantCulture))
                )
            ),
            ("ns.uptime", FormatInteger(s.Process.Uptime.TotalSeconds)),
        ];

    /// <summary>The keys that CERN EOS does not have.</summary>
    private IEnumerable<(string Key, string Value)> AdditionalFields =>
        [
            .. CompactionFields.Select(w => ($"ns.compact.{w.Key}", w.Value)),
            ("ns.directories.awake", Metric(s, "ns.directories.awake")),
            ("ns.requests.running", Metric(s, "ns.requests.running")),
            ("ns.requests.waiting", Metric(s, "ns.requests.waiting")),
        ];

    /// <summary>A row such as <c>uid=all gid=all status=wait waitstart=12 interval=60 ratio=3.4:1</c>.</summary>
    private Pairs CompactionRow => CompactionFields.Aggregate(All, (row, text) => row.Add(text.Key, text.Value));

    private static Pairs All => new Pairs().Add("uid", "all").Add("gid", "all");

    private static Pairs ToRow((string Key, string Value) pair) => All.Add(pair.Key, pair.Value);

    public void Draw(TextWriter output)
    {
        output.WriteLine($"{Rule}\n# Namespace Statistics\n{Rule}");
        Line(output, "Files", $"{Text(tree.Files)} [{BootStatus}] (0s)");
        Line(output, "Directories", Text(tree.Directories + 1));
        Line(output, "Total boot time", $"{Seconds(s.Process.BootTime)} s [{BootStatus}]");
        Line(output, "Contention", "write: 0.00 % read:0.00 %");
        output.WriteLine(Rule);
        Line(output, "Compactification", compaction);
        output.WriteLine(Rule);
        Line(output, "Replication", $"is_master={(IsMaster(s) ? "true" : "false")} master_id={s.Leadership.Master}");
        Line(output, "MGM Leadership", s.Leadership.Master);
        Line(output, "MGM followers", string.Join(',', s.Leadership.Followers));
        Line(output, "QDB Leadership", s.Leadership.QdbLeader);
        Line(output, "QDB followers", string.Join(',', s.Leadership.QdbFollowers));
        output.WriteLine(Rule);
        Line(output, "files created since boot", Text(s.Namespace.FilesCreated));
        Line(output, "container created since boot", Text(s.Namespace.DirectoriesCreated));
        output.WriteLine(Rule);
        Line(output, "current file id", Text(s.Namespace.CurrentFile.Value));
        Line(output, "current container id", Text(s.Namespace.CurrentDirectory.Value));
        output.WriteLine(Rule);
        Line(output, "eosxd caps", Metric(s, "ns.fusex.caps"));
        Line(output, "eosxd clients", Metric(s, "ns.fusex.clients"));
        Line(output, "eosxd active clients", Metric(s, "ns.fusex.activeclients"));
        Line(output, "eosxd locked clients", "0");
        output.WriteLine(Rule);
        Line(output, "File cache max num", Metric(s, "ns.cache.files.maxsize"));
        Line(output, "File cache occupancy", Metric(s, "ns.cache.files.occupancy"));
        Line(output, "In-flight FileMD", "0");
        Line(output, "Container cache max num", Metric(s, "ns.cache.containers.maxsize"));
        Line(output, "Container cache occupancy", Metric(s, "ns.cache.containers.occupancy"));
        Line(output, "In-flight ContainerMD", "0");
        output.WriteLine(Rule);
        Line(output, "eosViewRWMutex status", "available (0s)");
        Line(output, "eosViewRWMutex peak-latency", "0ms (last) 0ms (1 min) 0ms (2 min) 0ms (5 min)");
        output.WriteLine(Rule);
        Line(output, "QClient Persistency", "raft");
        Line(
            output,
            "QClient request backlog",
            $"{Metric(s, "ns.qclient.backlog.pending")} (peak {Metric(s, "ns.qclient.backlog.peak")})"
        );
        Line(
            output,
            "QClient overall RTT",
            $"{Milliseconds("rtt_ms.min")} (min)  {Milliseconds("rtt_ms.avg")} (avg)  {Milliseconds("rtt_ms.max")} (max)"
        );
        Line(
            output,
            "QClient recent peak RTT",
            $"{Milliseconds("rtt_ms_peak.1min")} (1 min) {Milliseconds("rtt_ms_peak.2min")} (2 min) {Milliseconds("rtt_ms_peak.5min")} (5 min)"
        );
        output.WriteLine(Rule);
        Line(output, "directories awake", Metric(s, "ns.directories.awake"));
        Line(output, "requests running", Metric(s, "ns.requests.running"));
        Line(output, "requests waiting", Metric(s, "ns.requests.waiting"));
        output.WriteLine(Rule);
        Line(output, "memory virtual", HumanSize.Format((long)s.Process.Virtual));
        Line(output, "memory resident", HumanSize.Format((long)s.Process.Resident));
        Line(
            output,
            "memory share",
            HumanSize.Format(long.Parse(Metric(s, "ns.memory.share"), CultureInfo.InvariantCulture))
        );
        Line(
            output,
            "memory growths",
            HumanSize.Format(long.Parse(Metric(s, "ns.memory.growth"), CultureInfo.InvariantCulture))
        );
        Line(output, "threads", Text(s.Process.Threads));
        Line(output, "fds", Text(s.Process.Handles));
        Line(output, "uptime", Text((ulong)s.Process.Uptime.TotalSeconds));
        output.WriteLine(Rule);
        foreach (
            var service in new[]
            {
                "drain",
                "fsck",
                "converter",
                "balancer",
                "traffic shaping",
                "monitoring",
                "tracker",
                "tape",
            }
        )
            Line(
                output,
                $"{service} info",
                service is "drain" or "fsck" or "converter" or "balancer" or "tracker" ? "see 'service ls'" : "off"
            );
        output.WriteLine(Rule);
    }

    /// <summary>The boot status, which also reports a running or failed compaction, as in CERN EOS.</summary>
    private string BootStatus =>
        compaction.Contains(Failed, StringComparison.Ordinal) ? "failed"
        : compaction.StartsWith("status=compacting", StringComparison.Ordinal) ? "compacting"
        : "booted";

    /// <summary>The key=value fields of the compaction status. The last one may be a quoted failure reason.</summary>
    private IEnumerable<(string Key, string Value)> CompactionFields
    {
        get
        {
            var failed = compaction.IndexOf(Failed, StringComparison.Ordinal);
            var parts = (failed < 0 ? compaction : compaction[..failed])
                .Split(' ', StringSplitOptions.RemoveEmptyEntries)
                .Select(w => w.Split('=', 2))
                .Where(w => w.Length == 2);
            foreach (var text in parts)
                yield return (text[0], text[1]);
            if (failed >= 0)
                yield return ("failed", compaction[(failed + Failed.Length)..].TrimEnd('"'));
        }
    }

    private string Milliseconds(string key) => Metric(s, $"ns.qclient.{key}") + "ms";

    private static bool IsMaster(Statistics s) =>
        s.Leadership.Local.Length > 0 && s.Leadership.Local == s.Leadership.Master;

    private static string Metric(Statistics s, string key) => s.Figures.GetValueOrDefault(key, "0");

    private static string FormatEndpoints(IReadOnlyCollection<string> places) =>
        places.Count == 0 ? "none" : string.Join(',', places);

    private static string FormatInteger(double number) => Math.Floor(number).ToString(CultureInfo.InvariantCulture);

    private static string Seconds(TimeSpan time) =>
        Math.Round(time.TotalSeconds, 2).ToString(CultureInfo.InvariantCulture);

    private static void Line(TextWriter output, string label, string value) =>
        output.WriteLine($"ALL      {label, -33}{value}");

    private static string Text(ulong value) => value.ToString(CultureInfo.InvariantCulture);

    private static string Text(uint value) => value.ToString(CultureInfo.InvariantCulture);
}
