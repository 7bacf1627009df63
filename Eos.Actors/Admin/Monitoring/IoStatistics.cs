using System.Collections.Immutable;
using System.Globalization;
using Eos.Kernel;
using Eos.Traffic;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Traffic.TrafficProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>io stat</c>, which sums the I/O counters of all nodes.</summary>
internal static class IoStatistics
{
    private const int TopCount = 10;
    private const ulong Day = 86_400;

    private static readonly (IoCounter Counter, string Suffix)[] Directions =
    [
        (IoCounter.BytesRead, "io_out"),
        (IoCounter.BytesWritten, "io_in"),
    ];

    public static AdminVerdict Show(AdminFacts f)
    {
        if (f.Has("ss"))
            return QueryNodes(new Ask(Subject.Durations), answers => Rows(Durations(answers)));
        var isInterval = f.Has("sa") || f.Has("si");
        var (ago, length) = (Seconds(f, "sa", 0), Seconds(f, "si", 60));
        if (ago is null || length is null or 0 || ago + length > Day)
            return Refuse(
                Errno.Invalid,
                $"--sa and --si take seconds; their sum must be at most {Day}, and --si must not be 0"
            );

        List<(string Kind, Func<string, ulong[], IEnumerable<AdminRecord>> Records)> tables = [];
        var isPicked = f.Has("a") || f.Has("t") || f.Has("d") || f.Has("x");
        if (f.Has("l") || !isPicked)
            tables.Add(
                (TrafficKey.All.Kind, (_, values) =>
                    Counters(AdminRecord.Empty.Add("uid", "all").Add("gid", "all"), values)
                )
            );
        foreach (var kind in f.Has("a") ? [TrafficKey.User, TrafficKey.Group] : Array.Empty<string>())
            tables.Add((kind, (id, values) => Counters(AdminRecord.Empty.Add(kind, NameOf(f, kind, id)), values)));
        if (f.Has("d"))
            tables.Add((TrafficKey.Domain, (name, values) => Volumes(TrafficKey.Domain, "domain", name, values)));
        if (f.Has("x"))
            tables.Add((TrafficKey.App, (name, values) => Volumes(TrafficKey.App, "application", name, values)));

        return Collect(0, []);

        AdminVerdict Collect(int next, ImmutableArray<AdminRecord> records)
        {
            if (next == tables.Count)
                return f.Has("t") ? Rank(f, TrafficKey.User, records) : Rows(records);
            var (kind, recordsOf) = tables[next];
            var ask = new Ask(isInterval ? Subject.Interval : Subject.Counts, kind, length.Value, ago.Value);
            return QueryNodes(ask, answers =>
            {
                var sums = Sum(answers);
                if (kind == TrafficKey.All.Kind)
                    sums.TryAdd(TrafficKey.All.Name, new ulong[IoCounts.Count * (Windows.Length + 1)]);
                return Collect(next + 1, [.. records, .. sums.SelectMany(sum => recordsOf(sum.Key, sum.Value))]);
            });
        }

        IEnumerable<AdminRecord> Counters(AdminRecord who, ulong[] values) =>
            IoCounts.Names.Select((name, i) => WithValues(who.Add("measurement", name), values, i));

        IEnumerable<AdminRecord> Volumes(string prefix, string key, string name, ulong[] values) =>
            Directions.Select(way =>
                WithValues(
                    AdminRecord.Empty.Add("measurement", $"{prefix}_{way.Suffix}").Add(key, name),
                    values,
                    (int)way.Counter
                )
            );

        AdminRecord WithValues(AdminRecord record, ulong[] values, int counter) =>
            isInterval
                ? record.Add("intervaldata", values[counter]).Add("intervalrate", values[counter] / length.Value)
                : Windows
                    .Select(seconds => $"{seconds}s")
                    .Append("total")
                    .Select((key, i) => (Key: key, Value: values[(i * IoCounts.Count) + counter]))
                    .Aggregate(record, (all, pair) => all.Add(pair.Key, pair.Value));
    }

    /// <summary>Sends a query to all nodes and evaluates the responses, sorted by node.</summary>
    public static AdminVerdict QueryNodes(Ask ask, Func<IEnumerable<Answer>, AdminVerdict> decide) =>
        AskNodes(Name, ask, answers => decide(answers.OfType<Answer>().OrderBy(a => a.Node, StringComparer.Ordinal)));

    /// <summary>Sums the rows of all nodes, grouped by their first key.</summary>
    public static SortedDictionary<string, ulong[]> Sum(IEnumerable<Answer> answers)
    {
        var sums = new SortedDictionary<string, ulong[]>(StringComparer.Ordinal);
        foreach (var row in answers.SelectMany(answer => answer.Rows))
            sums[row.Keys[0]] = sums.TryGetValue(row.Keys[0], out var sum)
                ? [.. sum.Zip(row.Values, (a, b) => a + b)]
                : [.. row.Values];
        return sums;
    }

    /// <summary>Returns the name for a uid or gid, unless <c>-n</c> requests numeric ids.</summary>
    public static string NameOf(AdminFacts f, string kind, string id) =>
        f.Has("n") || !uint.TryParse(id, CultureInfo.InvariantCulture, out var number) ? id
        : kind == TrafficKey.User ? f.Users.KeyOwner(number)
        : kind == TrafficKey.Group ? f.Users.Group(number)
        : id;

    private static ulong? Seconds(AdminFacts f, string option, ulong defaultValue) =>
        !f.Has(option) ? defaultValue
        : Digits.TryParse(f.Option(option), out uint seconds) ? seconds
        : null;

    /// <summary>Lists the users, then the groups, with the highest totals.</summary>
    private static AdminVerdict Rank(AdminFacts f, string kind, ImmutableArray<AdminRecord> before) =>
        QueryNodes(new Ask(Subject.Counts, kind), answers =>
        {
            var sums = Sum(answers);
            var ranks = IoCounts.Names.SelectMany(
                (name, counter) =>
                    sums.Select(sum => (sum.Key, Total: sum.Value[(Windows.Length * IoCounts.Count) + counter]))
                        .Where(sum => sum.Total > 0)
                        .OrderByDescending(sum => sum.Total)
                        .Take(TopCount)
                        .Select(
                            (sum, rank) =>
                                AdminRecord
                                    .Empty.Add("measurement", name)
                                    .Add("rank", (ulong)rank + 1)
                                    .Add(kind, NameOf(f, kind, sum.Key))
                                    .Add("counter", sum.Total)
                        )
            );
            return kind == TrafficKey.User
                ? Rank(f, TrafficKey.Group, [.. before, .. ranks])
                : Rows([.. before, .. ranks]);
        });

    private static IEnumerable<AdminRecord> Durations(IEnumerable<Answer> answers)
    {
        var all = answers.SelectMany(answer => answer.Rows).ToLookup(row => row.Keys[0], row => row.Values);
        foreach (var isWrite in (bool[])[false, true])
        {
            var transfers = all[DirectionName(isWrite)].OrderBy(values => values[0]).ToList();
            yield return AdminRecord
                .Empty.Add("uid", "all")
                .Add("gid", "all")
                .Add("measurement", IoCounts.Names[(int)(isWrite ? IoCounter.BytesWritten : IoCounter.BytesRead)])
                .Add("tfsecto90p", Percentile(90))
                .Add("tfsecto95p", Percentile(95))
                .Add("tfsecto99p", Percentile(99))
                .Add("maxtransfersec", Percentile(100))
                .Add("avgtfsize5min", transfers.Count == 0 ? 0 : (ulong)transfers.Average(values => (double)values[1]))
                .Add("tfcount", (ulong)transfers.Count);

            double Percentile(int percent) =>
                transfers.Count == 0 ? 0 : transfers[((transfers.Count * percent) + 99) / 100 - 1][0] / 1000.0;
        }
    }
}
