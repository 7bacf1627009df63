using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Eos.Instance;
using Eos.Kernel;
using Eos.Traffic;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Traffic.TrafficProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>io</c>, which monitors client reads and writes.</summary>
internal static class IoVerbs
{
    private const int DefaultTopCount = 10;

    private static readonly (string Option, string Key, string What)[] Switches =
    [
        ("r", IoConfiguration.Reports, "report files"),
        ("n", IoConfiguration.ByPath, "reports by path"),
        ("p", IoConfiguration.Popular, "popularity"),
    ];

    public static readonly AdminVerb[] All =
    [
        new("io", "stat", AdminRight.Administrator, IoStatistics.Show),
        new("io", "history", AdminRight.Administrator, IoHistory.Show),
        new("io", "enable", AdminRight.Root, f => Switch(f, isOn: true)),
        new("io", "disable", AdminRight.Root, f => Switch(f, isOn: false)),
        new("io", "report", AdminRight.Administrator, ReportsOfPath),
        new("io", "ns", AdminRight.Administrator, f => f.Has("f") ? OpenFiles() : Popular(f)),
        .. ShapingVerbs.All,
    ];

    private static AdminVerdict Switch(AdminFacts f, bool isOn)
    {
        List<(string Key, string? Value, string What)> changes =
        [
            .. Switches.Where(s => f.Has(s.Option)).Select(s => (s.Key, (string?)(isOn ? "on" : "off"), s.What)),
        ];
        if (f.Has("udp"))
        {
            if (
                !IPEndPoint.TryParse(f.Option("udp"), out var target)
                || target is not { Port: > 0, AddressFamily: AddressFamily.InterNetwork }
            )
                return Refuse(Errno.Invalid, $"'{f.Option("udp")}' is not an IPv4 address with a port");
            changes.Add(($"{IoConfiguration.Target}{target}", isOn ? "on" : null, $"reports to {target}"));
        }
        if (changes.Count == 0)
            changes.Add((IoConfiguration.Statistics, isOn ? "on" : "off", "statistics"));
        return Change(
            _ => changes.Aggregate(Revision.None, (all, one) => all.And(IoConfiguration.Section, one.Key, one.Value)),
            changes.Select(one => $"success: {(isOn ? "enabled" : "disabled")} {one.What}")
        );
    }

    private static AdminVerdict ReportsOfPath(AdminFacts f) =>
        IoStatistics.QueryNodes(new Ask(Subject.Reports, f.Word(0)), answers =>
            answers.SelectMany(answer => answer.Rows.Reverse()).Select(row => row.Keys[0]).ToList() is [_, ..] lines
                ? Say(lines)
                : Refuse(
                    Errno.NoEntry,
                    IoConfiguration.Of(f.Instance).IsOn(IoConfiguration.ByPath)
                        ? $"{f.Word(0)}: no node has a report for this path"
                        : "reports by path are off; enable them with `io enable -n`"
                )
        );

    private static AdminVerdict OpenFiles() =>
        IoStatistics.QueryNodes(new Ask(Subject.Open), answers =>
            Rows(
                answers
                    .SelectMany(answer => answer.Rows)
                    .OrderByDescending(row => row.Values[0])
                    .Select(row =>
                        AdminRecord
                            .Empty.Add("measurement", "hotfile")
                            .Add("access", row.Keys[0])
                            .Add("heat", row.Values[0])
                            .Add("fsid", row.Keys[1])
                            .Add("path", row.Keys[3])
                            .Add("fxid", row.Keys[2])
                    )
            )
        );

    /// <summary>Ranks paths by number of reads (<c>-n</c>), by bytes (<c>-b</c>), or by default both.</summary>
    private static AdminVerdict Popular(AdminFacts f)
    {
        var max = f.Has("a")
            ? int.MaxValue
            : ((int[])[10_000, 1000, 100]).FirstOrDefault(
                count => f.Has(count.ToString(CultureInfo.InvariantCulture)),
                DefaultTopCount
            );
        return f.Has("b") == f.Has("n")
            ? Rank(byBytes: false, first => Rank(byBytes: true, second => Rows(first.Concat(second))))
            : Rank(f.Has("b"), records => Rows(records));

        AdminVerdict Rank(bool byBytes, Func<IEnumerable<AdminRecord>, AdminVerdict> then) =>
            IoStatistics.QueryNodes(
                new Ask(Subject.Popular, byBytes ? "bytes" : "", f.Has("w") ? (ulong)Popularity.Days : 1),
                answers =>
                    then(
                        IoStatistics
                            .Sum(answers)
                            .OrderByDescending(sum => sum.Value[byBytes ? 1 : 0])
                            .Take(max)
                            .Select(
                                (sum, rank) =>
                                    AdminRecord
                                        .Empty.Add("measurement", byBytes ? "popularitybyvolume" : "popularitybyaccess")
                                        .Add("time", (ulong)f.Now.Seconds)
                                        .Add("rank", (ulong)rank + 1)
                                        .Add("nread", sum.Value[0])
                                        .Add("rb", sum.Value[1])
                                        .Add("path", sum.Key)
                            )
                    )
            );
    }
}
