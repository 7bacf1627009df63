using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Traffic.TrafficProtocol;

namespace Eos.Traffic;

/// <summary>Collects a node's transfer statistics and answers queries about them.</summary>
internal sealed class TrafficStatistics(TrafficMeter meter)
{
    /// <summary>The approximate max response size, in bytes. The lowest-ranked rows are omitted.</summary>
    private const int MaxResponseBytes = 100_000;
    private const int MaxDurations = 2000;
    private static readonly TimeSpan RecentWindow = TimeSpan.FromMinutes(5);

    private readonly Popularity _popularity = new();
    private readonly Queue<(Instant At, Row Row)> _durations = new();
    private readonly Dictionary<TransferAccount, IoCounts> _active = [];

    public IoLedger Ledger { get; } = new();

    /// <summary>Counts the activity since the last call, and returns the reports of finished transfers.</summary>
    public List<IoReport> Sample(IoConfiguration configuration, Instant now)
    {
        var counts = configuration.IsOn(IoConfiguration.Statistics);
        foreach (var account in meter.Open)
            Count(account, counts, now);
        var reports = new List<IoReport>();
        foreach (var (account, closed) in meter.TakeEnded())
        {
            Count(account, counts, now);
            var report = account.ReportAt(closed);
            reports.Add(report);
            if (counts)
                RecordDuration(report);
            if (!report.Context.Writes && configuration.IsOn(IoConfiguration.Popular))
                _popularity.Add(report.Context.Path, report.Counts.Of(IoCounter.BytesRead), now);
        }
        return reports;
    }

    public void Count(Deletion deletion, Instant now)
    {
        var counts = new IoCounts();
        counts.Add(IoCounter.BytesDeleted, (long)deletion.Size);
        counts.Add(IoCounter.FilesDeleted, 1);
        Ledger.Add([TrafficKey.All], counts, now);
    }

    /// <summary>Returns each flow's load since the last call, which was <c>since</c> ago.</summary>
    public Dictionary<Flow, FlowLoad> TakeLoads(ShapingPlan plan, TimeSpan since)
    {
        var loads = new Dictionary<Flow, FlowLoad>();
        foreach (var (account, counts) in _active)
        foreach (var isWrite in (bool[])[false, true])
        {
            var bytes = counts.Of(isWrite ? IoCounter.BytesWritten : IoCounter.BytesRead);
            if (bytes == 0 && !(account.IsWaiting && account.Context.Writes == isWrite))
                continue;
            var busy = counts.Of(isWrite ? IoCounter.WriteTime : IoCounter.ReadTime) / since.TotalMilliseconds;
            foreach (var flow in plan.FlowsOf(account.Context, isWrite))
                loads[flow] = loads.GetValueOrDefault(flow) + new FlowLoad(1, bytes / since.TotalSeconds, busy);
        }
        _active.Clear();
        return loads;
    }

    /// <summary>Returns the rows for a query, highest rank first.</summary>
    public IEnumerable<Row> RowsFor(Ask ask, Instant now) =>
        ask.Subject switch
        {
            Subject.Counts => Counts(ask.Text, now),
            Subject.Interval => Ledger
                .Sum(ask.Text, now, (long)ask.Length, (long)ask.Ago)
                .OrderByDescending(sum => BytesOf(sum.Value))
                .Select(sum => new Row([sum.Key], [.. ValuesOf(sum.Value)])),
            Subject.History => meter.History.Read((int)ask.Length, now),
            Subject.Durations => _durations.Where(one => now - one.At <= RecentWindow).Select(one => one.Row),
            Subject.Popular => _popularity
                .Of((int)ask.Length, now)
                .OrderByDescending(one => ask.Text == "bytes" ? one.Bytes : one.Reads)
                .Select(one => new Row([one.Directory], [(ulong)one.Reads, (ulong)one.Bytes])),
            Subject.Open => meter
                .Open.CountBy(one => (one.Context.Writes, one.Context.Fs, one.Context.File, one.Context.Path))
                .OrderByDescending(one => one.Value)
                .Select(one => new Row(
                    [DirectionName(one.Key.Writes), one.Key.Fs.ToString(), one.Key.File.ToString(), one.Key.Path],
                    [(ulong)one.Value]
                )),
            _ => [],
        };

    /// <summary>Returns as many leading rows as fit into one message.</summary>
    public static ImmutableArray<Row> Fit(IEnumerable<Row> rows)
    {
        var room = MaxResponseBytes;
        return [.. rows.TakeWhile(row => (room -= row.Keys.Sum(k => k.Length + 4) + (4 * row.Values.Length)) > 0)];
    }

    private static long BytesOf(IoCounts counts) => counts.Of(IoCounter.BytesRead) + counts.Of(IoCounter.BytesWritten);

    private static IEnumerable<ulong> ValuesOf(IoCounts counts) =>
        Enumerable.Range(0, IoCounts.Count).Select(i => (ulong)counts[i]);

    private IEnumerable<Row> Counts(string kind, Instant now)
    {
        var windows = Windows.Select(seconds => Ledger.Sum(kind, now, seconds)).ToList();
        return from total in Ledger.Totals
            where total.Key.Kind == kind
            let all = windows.Select(window => window.GetValueOrDefault(total.Key.Name)).Append(total.Value).ToList()
            orderby BytesOf(all[^2]) descending, BytesOf(total.Value) descending
            select new Row([total.Key.Name], [.. all.SelectMany(ValuesOf)]);
    }

    private void Count(TransferAccount account, bool isCounted, Instant now)
    {
        var fresh = account.Sample();
        if (!((ReadOnlySpan<long>)fresh).ContainsAnyExcept(0) && !account.IsWaiting)
            return;
        if (isCounted)
            Ledger.Add(account.Context.Keys, fresh, now);
        var bytes = default(Load) with
        {
            BytesRead = (ulong)fresh.Of(IoCounter.BytesRead),
            BytesWritten = (ulong)fresh.Of(IoCounter.BytesWritten),
        };
        meter.History.Add(bytes, now);
        fresh.Add(_active.GetValueOrDefault(account));
        _active[account] = fresh;
    }

    private void RecordDuration(IoReport report)
    {
        if (_durations.Count >= MaxDurations)
            _durations.Dequeue();
        var took = (ulong)Math.Max(0, (report.Closed - report.Opened).TotalMilliseconds);
        _durations.Enqueue(
            (report.Closed, new Row([DirectionName(report.Context.Writes)], [took, (ulong)BytesOf(report.Counts)]))
        );
    }
}
