using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Wire;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>Requests a consistent view of a directory's totals. The reply is <see cref="TotalsRead"/>.</summary>
[Message("dir.read-totals")]
internal sealed partial record ReadTotals(DirectoryId Directory, OpId Op) : ISleepQuery
{
    [Field(3)]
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
[Message("dir.totals-read")]
internal sealed partial record TotalsRead(
    DirectoryId Directory,
    OpId Op,
    [Field(3)] ChildReport Report,
    [Field(4)] bool IsDue,
    [Field(5)] ImmutableArray<OwnerUsage> Own,
    [Field(6)] TreeTotals Tree,
    [Field(7)] TreeTotals Summed
) : IReply
{
    /// <summary>The directory's link to its parent. Every node sends it.</summary>
    [Field(8, 9, 10, As = nameof(ParentageField))]
    public Parentage? Parentage { get; init; }

    private static void ParentageField(FieldWriter w, int parent, int move, int seal, Parentage? value)
    {
        w.Optional(parent, value?.Parent.Value);
        w.UInt(move, value?.LastMove ?? 0);
        w.Flag(seal, value is { IsSealed: true });
    }

    private static Parentage? ParentageField(FieldReader r, int parent, int move, int seal) =>
        (r.Optional(parent), r.UInt(move), r.Flag(seal)) is ({ } id, var lastMove, var isSealed)
            ? new Parentage(new DirectoryId(id), lastMove, isSealed)
            : null;
}

/// <summary>A directory's own record of its position in the tree. Every move and removal changes it.</summary>
internal sealed record Parentage(DirectoryId Parent, ulong LastMove, bool IsSealed);

/// <summary>Requests a child's last report. Even a removed directory replies with <see cref="ReportRead"/>.</summary>
[Message("dir.read-report")]
internal sealed partial record ReadReport(DirectoryId Directory, OpId Op, [Field(3)] DirectoryId Child) : ISleepQuery
{
    /// <summary>The max number of reports plus their owner rows in one response.</summary>
    private const int MaxRows = 2_000;

    /// <summary>Further children whose reports are returned, as many as fit.</summary>
    [Field(4)]
    public ImmutableArray<DirectoryId> Others { get; init; } = [];

    [Field(5)]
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
[Message("dir.report-read")]
internal sealed partial record ReportRead(DirectoryId Directory, OpId Op, [Field(3)] ChildReport? Report) : IReply
{
    [Field(4)]
    public ImmutableArray<ChildReport> Others { get; init; } = [];

    /// <summary>Whether the child's move to another parent is unfinished. Every node sends it.</summary>
    [Field(5)]
    public bool? IsLeaving { get; init; }
}
