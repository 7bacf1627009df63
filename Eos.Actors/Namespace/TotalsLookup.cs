using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Asks a directory for its totals as they are in one moment. Answered <see cref="TotalsRead"/>.</summary>
internal sealed record ReadTotals(DirectoryId Directory, OpId Op) : IQuery
{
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
        );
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
) : IReply;

/// <summary>Asks a directory what a child has last reported. Answered <see cref="ReportRead"/>.</summary>
internal sealed record ReadReport(DirectoryId Directory, OpId Op, DirectoryId Child) : IQuery
{
    IEnumerable<string> IQuery.NamesIn(DirectoryState directory) => [];

    IReply IQuery.Answer(DirectoryState directory) =>
        new ReportRead(Directory, Op, directory.Totals.Rows.TryGetValue(Child, out var row) ? new(Child, row) : null);
}

/// <param name="Report">Null: that is no child.</param>
internal sealed record ReportRead(DirectoryId Directory, OpId Op, ChildReport? Report) : IReply;

/// <summary>The bytes of <see cref="ReadTotals"/> and <see cref="ReadReport"/>.</summary>
internal static class TotalsLookupWire
{
    public static IEnumerable<Manifest> Manifests =>
        [
            DirectoryWire.Query<ReadTotals>(
                "dir.read-totals",
                (_, _) => { },
                r => new ReadTotals(DirectoryWire.To(r), DirectoryWire.OpOf(r))
            ),
            DirectoryWire.Reply<TotalsRead>(
                "dir.totals-read",
                (m, w) =>
                {
                    w.Part(3, TotalsStore.ReportShape, m.Report);
                    w.Flag(4, m.IsDue);
                    w.Parts(5, TotalsStore.UsageShape, m.Own);
                    w.Part(6, TotalsStore.TreeShape, m.Tree);
                    w.Part(7, TotalsStore.TreeShape, m.Summed);
                },
                r => new TotalsRead(
                    DirectoryWire.To(r),
                    DirectoryWire.OpOf(r),
                    r.Part(3, TotalsStore.ReportShape),
                    r.Flag(4),
                    r.Parts(5, TotalsStore.UsageShape),
                    r.Part(6, TotalsStore.TreeShape),
                    r.Part(7, TotalsStore.TreeShape)
                )
            ),
            DirectoryWire.Query<ReadReport>(
                "dir.read-report",
                (m, w) => w.UInt(3, m.Child.Value),
                r => new ReadReport(DirectoryWire.To(r), DirectoryWire.OpOf(r), new DirectoryId(r.UInt(3)))
            ),
            DirectoryWire.Reply<ReportRead>(
                "dir.report-read",
                (m, w) => w.Part(3, TotalsStore.ReportShape, m.Report),
                r => new ReportRead(
                    DirectoryWire.To(r),
                    DirectoryWire.OpOf(r),
                    r.OptionalPart(3, TotalsStore.ReportShape)
                )
            ),
        ];
}
