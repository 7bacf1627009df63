using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Requests a consistent view of a directory's totals. The reply is <see cref="TotalsRead"/>.</summary>
internal sealed record ReadTotals(DirectoryId Directory, OpId Op) : ISleepQuery
{
    public bool InSleep { get; init; }

    IQuery ISleepQuery.Waking => this with { InSleep = false };

    IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

    IReply IQuery.Answer(DirectoryState directory)
    {
        var below = Totals.SumOf([.. directory.Totals.Rows.Values], Instant.Epoch);
        var summed = directory with { Totals = directory.Totals with { Below = below } };
        return new TotalsRead(
            Directory,
            Op,
            directory.Report,
            directory.Totals.IsDue,
            directory.Totals.Own,
            directory.Tree,
            summed.Tree
        )
        {
            Parentage = new(directory.Self!.Parent, directory.LastMove, directory.Life == Life.Sealed),
        };
    }
}

/// <param name="Report">The directory's current report to its parent.</param>
/// <param name="IsDue">Whether the parent may not have this report yet.</param>
/// <param name="Own">The usage of the directory's own files.</param>
/// <param name="Summed">The expected tree totals, recomputed from own sums and child reports.</param>
internal sealed record TotalsRead(
    DirectoryId Directory,
    OpId Op,
    ChildReport Report,
    bool IsDue,
    ImmutableArray<OwnerUsage> Own,
    TreeTotals Tree,
    TreeTotals Summed
) : IReply
{
    /// <summary>The directory's link to its parent, or null if the sender runs an earlier release.</summary>
    public Parentage? Parentage { get; init; }
}

/// <summary>A directory's own record of its position in the tree. Every move and removal changes it.</summary>
internal sealed record Parentage(DirectoryId Parent, ulong LastMove, bool IsSealed);

/// <summary>Requests a child's last report. Even a removed directory replies with <see cref="ReportRead"/>.</summary>
internal sealed record ReadReport(DirectoryId Directory, OpId Op, DirectoryId Child) : ISleepQuery
{
    /// <summary>The max number of reports plus their owner rows in one response.</summary>
    private const int MaxRows = 2_000;

    /// <summary>Further children whose reports are returned, as many as fit.</summary>
    public ImmutableArray<DirectoryId> Others { get; init; } = [];

    public bool InSleep { get; init; }

    IQuery ISleepQuery.Waking => this with { InSleep = false };

    IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

    IReply IQuery.Answer(DirectoryState directory)
    {
        var room = MaxRows;
        var others = Others.Select(ReportOf).OfType<ChildReport>();
        return new ReportRead(Directory, Op, ReportOf(Child))
        {
            Others = [.. others.TakeWhile(report => (room -= 1 + report.Row.Totals.Usage.Length) >= 0)],
            IsLeaving = directory.Moves.Values.Any(move => move.Entry is ChildEntry child && child.Id == Child),
        };

        ChildReport? ReportOf(DirectoryId child) =>
            directory.Totals.Rows.TryGetValue(child, out var row) ? new(child, row) : null;
    }
}

/// <param name="Report">The child's report, or null if the directory has no such child.</param>
internal sealed record ReportRead(DirectoryId Directory, OpId Op, ChildReport? Report) : IReply
{
    public ImmutableArray<ChildReport> Others { get; init; } = [];

    /// <summary>Whether the child's move to another parent is unfinished. Null from earlier releases.</summary>
    public bool? IsLeaving { get; init; }
}

/// <summary>Defines the wire format of <see cref="ReadTotals"/> and <see cref="ReadReport"/>.</summary>
internal static class TotalsLookupWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            DirectoryWire.Query<ReadTotals>(
                "dir.read-totals",
                (m, w) => w.Flag(3, m.InSleep),
                r => new ReadTotals(DirectoryWire.To(r), DirectoryWire.OpOf(r)) { InSleep = r.Flag(3) }
            ),
            DirectoryWire.Reply<TotalsRead>(
                "dir.totals-read",
                (m, w) =>
                {
                    w.Part(3, TotalsStore.ReportCodec, m.Report);
                    w.Flag(4, m.IsDue);
                    w.Parts(5, TotalsStore.UsageCodec, m.Own);
                    w.Part(6, TotalsStore.TreeCodec, m.Tree);
                    w.Part(7, TotalsStore.TreeCodec, m.Summed);
                    w.Optional(8, m.Parentage?.Parent.Value);
                    w.UInt(9, m.Parentage?.LastMove ?? 0);
                    w.Flag(10, m.Parentage is { IsSealed: true });
                },
                r => new TotalsRead(
                    DirectoryWire.To(r),
                    DirectoryWire.OpOf(r),
                    r.Part(3, TotalsStore.ReportCodec),
                    r.Flag(4),
                    r.Parts(5, TotalsStore.UsageCodec),
                    r.Part(6, TotalsStore.TreeCodec),
                    r.Part(7, TotalsStore.TreeCodec)
                )
                {
                    Parentage = (r.Optional(8), r.UInt(9), r.Flag(10)) is ({ } parent, var move, var isSealed)
                        ? new Parentage(new DirectoryId(parent), move, isSealed)
                        : null,
                }
            ),
            DirectoryWire.Query<ReadReport>(
                "dir.read-report",
                (m, w) =>
                {
                    w.UInt(3, m.Child.Value);
                    w.UInts(4, [.. m.Others.Select(child => child.Value)]);
                    w.Flag(5, m.InSleep);
                },
                r => new ReadReport(DirectoryWire.To(r), DirectoryWire.OpOf(r), new DirectoryId(r.UInt(3)))
                {
                    Others = [.. r.UInts(4).Select(child => new DirectoryId(child))],
                    InSleep = r.Flag(5),
                }
            ),
            DirectoryWire.Reply<ReportRead>(
                "dir.report-read",
                (m, w) =>
                {
                    w.Part(3, TotalsStore.ReportCodec, m.Report);
                    w.Parts(4, TotalsStore.ReportCodec, m.Others);
                    w.Optional(5, m.IsLeaving is { } isLeaving ? Convert.ToUInt64(isLeaving) : null);
                },
                r => new ReportRead(
                    DirectoryWire.To(r),
                    DirectoryWire.OpOf(r),
                    r.OptionalPart(3, TotalsStore.ReportCodec)
                )
                {
                    Others = r.Parts(4, TotalsStore.ReportCodec),
                    IsLeaving = r.Optional(5) is { } leaving ? leaving != 0 : null,
                }
            ),
        ];
}
