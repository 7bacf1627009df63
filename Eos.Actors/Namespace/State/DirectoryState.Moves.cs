using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <remarks>Entries that are renamed into other directories, and that come from others.</remarks>
public sealed partial record DirectoryState
{
    /// <summary>Names that are held for entries of other directories.</summary>
    public ImmutableSortedDictionary<string, PreparedMove> Prepared { get; init; } =
        ImmutableSortedDictionary.Create<string, PreparedMove>(NameOrder.Instance);

    /// <summary>Renamings that were decided here and whose targets may not know yet.</summary>
    public ImmutableDictionary<OpId, MoveOutcome> Moves { get; init; } = ImmutableDictionary<OpId, MoveOutcome>.Empty;

    /// <summary>
    /// The number of the mover's work that brought this directory to its parent; 0: it was made there.
    /// </summary>
    public ulong LastMove { get; init; }

    internal DirectoryState WithHeldName(MovePrepared x)
    {
        var held = new PreparedMove(x.Name, x.Stamp.Op, x.Source, x.Stamp.At) { Displaces = x.Displaces };
        return this with { Prepared = Prepared.SetItem(x.Name, held) };
    }

    internal DirectoryState WithoutHeldName(string name) => this with { Prepared = Prepared.Remove(name) };

    /// <summary>The entry leaves. Whoever has a file orders the deletion of its old replicas.</summary>
    internal DirectoryState WithMovedOut(EntryMoved x)
    {
        if (Entries.Find(x.Name) is not { } entry)
            return this; // as in FindFile
        var left = Departing(entry);
        var next = left is FileEntry file
            ? WithDeparted(file.File, x.Stamp.At).WithoutDeletionsOf(file.File.Id, file.Unlinked)
            : this;
        var outcome = new MoveOutcome(x.Stamp.Op, left, x.Target, x.NewName, HasRows: true, Errno.None, "");
        return next.WithoutName(entry).WithMove(outcome);
    }

    /// <summary>An entry as another directory gets it.</summary>
    internal DirectoryEntry Departing(DirectoryEntry entry) =>
        Shown(entry) is FileEntry file ? file with { File = PosixRules.Leaving(Self!, file.File) } : entry;

    internal DirectoryState WithMoveAborted(MoveAborted x) =>
        WithMove(new MoveOutcome(x.Stamp.Op, null, default, "", HasRows: false, x.Why, x.Text));

    internal DirectoryState WithoutMove(OpId op) => this with { Moves = Moves.Remove(op) };

    /// <summary>Programs don't see where the hidden file of hard links lies.</summary>
    internal DirectoryState WithNameChanged(string name, Instant at) =>
        Api.EntryRoles.OfName(name) == Api.EntryRole.HardLinkTarget ? this : ModifiedAt(at);

    internal DirectoryState WithMove(MoveOutcome outcome) => this with { Moves = Moves.SetItem(outcome.Op, outcome) };

    /// <summary>
    /// The entry is here. If it left this directory before, the rows of the indexes that say so are not this
    /// directory's any more.
    /// </summary>
    internal DirectoryState WithMovedIn(MoveFinished x)
    {
        var next = WithoutFile(x.Name, x.Leaves, x.Stamp.At).WithoutHeldName(x.Name);
        foreach (var earlier in EarlierMovesOf(x.Entry))
            next = next.WithMove(earlier with { HasRows = false });

        return x.Entry switch
        {
            FileEntry moved => next.WithReturned(moved.File.Id)
                .WithEntry(new FileEntry(x.Name, PosixRules.Arriving(Self!, moved.File).ChangedAt(x.Stamp.At)))
                .WithUnlinked(moved.File.Id, moved.Unlinked),
            ChildEntry child => next.WithEntry(new ChildEntry(x.Name, child.Seed with { Parent = Self!.Id })),
            var other => throw new InvalidOperationException($"no way to move {other.GetType().Name} in"),
        };
    }

    internal DirectoryState WithParent(ParentChanged x) =>
        this with
        {
            Self = Self!.ChangedAt(x.Stamp.At) with { Parent = x.Parent },
            LastMove = x.Number,
        };

    /// <summary>
    /// Renamings by which the same file or sub-directory has left, and whose rows are this directory's.
    /// </summary>
    internal IEnumerable<MoveOutcome> EarlierMovesOf(DirectoryEntry entry) =>
        Moves.Values.Where(move => move.HasRows && IsSame(move.Entry, entry));

    private static bool IsSame(DirectoryEntry? a, DirectoryEntry b) =>
        (a, b) switch
        {
            (FileEntry x, FileEntry y) => x.File.Id == y.File.Id,
            (ChildEntry x, ChildEntry y) => x.Id == y.Id,
            _ => false,
        };
}
