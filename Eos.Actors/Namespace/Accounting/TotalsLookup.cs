using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Asks a directory for its totals as they are in one moment. Answered <see cref="TotalsRead"/>.</summary>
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

/// <param name="Report">What its parent is to know.</param>
/// <param name="IsDue">The parent may not know it yet.</param>
/// <param name="Own">The usage of its own files.</param>
/// <param name="Summed">What <paramref name="Tree"/> must be, by its own sums and its children's reports.</param>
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
    /// <summary>Null: an earlier version does not say.</summary>
    public Parentage? Parentage { get; init; }
}

/// <summary>Where a directory believes to be. Each move and each removal changes it.</summary>
internal sealed record Parentage(DirectoryId Parent, ulong LastMove, bool IsSealed);

/// <summary>Asks what a child has last reported. Answered <see cref="ReportRead"/>, also by one that is gone.</summary>
internal sealed record ReadReport(DirectoryId Directory, OpId Op, DirectoryId Child) : ISleepQuery
{
    /// <summary>Reports and their rows of owners in one answer.</summary>
    private const int MaxRows = 2_000;

    /// <summary>Further children, of which it tells as many as fit.</summary>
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

/// <param name="Report">Null: that is no child.</param>
internal sealed record ReportRead(DirectoryId Directory, OpId Op, ChildReport? Report) : IReply
{
    public ImmutableArray<ChildReport> Others { get; init; } = [];

    /// <summary>The child was moved away, and may not know it yet. Null: an earlier version does not say.</summary>
    public bool? IsLeaving { get; init; }
}

/// <summary>The bytes of <see cref="ReadTotals"/> and <see cref="ReadReport"/>.</summary>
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
