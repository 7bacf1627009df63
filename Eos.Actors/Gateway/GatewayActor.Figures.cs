using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using Eos.Identity;
using Eos.Kernel;
using Eos.Master;
using Eos.Namespace;
using Eos.Operations;

namespace Eos.Gateway;

/// <summary>Provides the gateway's statistics to its operations.</summary>
public sealed partial class GatewayActor
{
    private readonly long _initialVirtualMemory = GetVirtualMemory();

    private GatewaySignals.Counts Read(GatewaySignals.ReadCounts request)
    {
        var records = _statistics.Records(_parts.Clock.Now, request.ByOwner, request.ByApp);
        var limits = ReadLimitRecords();
        if (request.Forget)
        {
            _statistics.Clear();
            _stalls.Clear();
        }
        return new GatewaySignals.Counts([.. records, .. limits]);
    }

    private ImmutableArray<GatewayProtocol.AdminRecord> ReadLimitRecords() =>
        _stalls.Read(
            _callers.Values.CountBy(c => c.Uid).ToDictionary(),
            _sessions.Read(_parts.Clock.Now).CountBy(s => s.Uid).ToDictionary(),
            uid => _access.ThreadsOf((_users ?? UserBook.Empty).User(uid), uid)
        );

    private GatewayProtocol.Statistics Statistics(OpId op, Instant now)
    {
        using var process = Process.GetCurrentProcess();
        var made = new GatewayProtocol.NamespaceCounts(
            _statistics.Total("OpenWrite") + _statistics.Total("Touch"),
            _statistics.Total("Mkdir"),
            new FileId(_idPools[IdProtocol.Counter.File].Stock.Highest),
            new DirectoryId(_idPools[IdProtocol.Counter.Directory].Stock.Highest)
        );
        var counts = new GatewayProtocol.ProcessCounts(
            now - _startedAt,
            _bootTime,
            (ulong)process.WorkingSet64,
            (ulong)process.VirtualMemorySize64,
            (uint)process.Threads.Count,
            (uint)process.HandleCount
        );
        return new GatewayProtocol.Statistics(op, made, counts, _statistics.Read(now), LeadershipOf(_standing))
        {
            Figures = GetMetrics(),
        };
    }

    private static GatewayProtocol.Leadership LeadershipOf(MasterProtocol.Standing s) =>
        new(s.Local, s.Master, s.Followers, s.QdbLeader, s.QdbFollowers);

    private static string Milliseconds(TimeSpan time) =>
        Math.Round(time.TotalMilliseconds, 1).ToString(CultureInfo.InvariantCulture);

    private static long GetVirtualMemory()
    {
        using var process = Process.GetCurrentProcess();
        return process.VirtualMemorySize64;
    }

    private static ulong GetSharedMemory()
    {
        const string Figures = "/proc/self/statm"; // Only Linux has this file. Its pages are converted to bytes.
        if (!File.Exists(Figures))
            return 0;
        return File.ReadAllText(Figures).Split(' ') is [_, _, var pages, ..] && Digits.TryParse(pages, out ulong count)
            ? count * (ulong)Environment.SystemPageSize
            : 0;
    }

    /// <summary>Returns the <c>ns.*</c> metrics. The file cache reports 0, as directories hold the files.</summary>
    private ImmutableSortedDictionary<string, string> GetMetrics()
    {
        var (occupancy, size) = _cache.Figures;
        var group = _parts.Group();
        return new Dictionary<string, string>
        {
            ["ns.cache.files.maxsize"] = "0",
            ["ns.cache.files.occupancy"] = "0",
            ["ns.cache.containers.maxsize"] = size.ToString(CultureInfo.InvariantCulture),
            ["ns.cache.containers.occupancy"] = occupancy.ToString(CultureInfo.InvariantCulture),
            ["ns.qclient.backlog.pending"] = group.Pending.ToString(CultureInfo.InvariantCulture),
            ["ns.qclient.backlog.peak"] = group.MostPending.ToString(CultureInfo.InvariantCulture),
            ["ns.qclient.rtt_ms.min"] = Milliseconds(group.Least),
            ["ns.qclient.rtt_ms.avg"] = Milliseconds(group.Mean),
            ["ns.qclient.rtt_ms.max"] = Milliseconds(group.Longest),
            ["ns.qclient.rtt_ms_peak.1min"] = Milliseconds(group.Peak1),
            ["ns.qclient.rtt_ms_peak.2min"] = Milliseconds(group.Peak2),
            ["ns.qclient.rtt_ms_peak.5min"] = Milliseconds(group.Peak5),
            ["ns.memory.share"] = GetSharedMemory().ToString(CultureInfo.InvariantCulture),
            ["ns.memory.growth"] = (GetVirtualMemory() - _initialVirtualMemory).ToString(CultureInfo.InvariantCulture),
            ["ns.fusex.caps"] = _parts.Mounts.Counts.Leases.ToString(CultureInfo.InvariantCulture),
            ["ns.fusex.clients"] = _parts.Mounts.Counts.Mounts.ToString(CultureInfo.InvariantCulture),
            ["ns.fusex.activeclients"] = _parts.Mounts.Counts.Active.ToString(CultureInfo.InvariantCulture),
            ["ns.directories.awake"] = _parts.Awake.Count.ToString(CultureInfo.InvariantCulture),
            ["ns.requests.running"] = _workers.Count.ToString(CultureInfo.InvariantCulture),
            ["ns.requests.waiting"] = _admission.Waiting.ToString(CultureInfo.InvariantCulture),
        }.ToImmutableSortedDictionary(StringComparer.Ordinal);
    }
}
