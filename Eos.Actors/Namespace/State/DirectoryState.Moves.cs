using System.Collections.Immutable;
using Eos.Kernel;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <remarks>This part applies renames that move entries between directories.</remarks>
public sealed partial record DirectoryState
{
    /// <summary>The names that are reserved for entries being moved in from other directories.</summary>
    public ImmutableSortedDictionary<string, PreparedMove> Prepared { get; init; } =
        ImmutableSortedDictionary.Create<string, PreparedMove>(NameOrder.Instance);

    /// <summary>The renames that this directory has decided and whose targets may not have the result yet.</summary>
    public ImmutableDictionary<OpId, MoveOutcome> Moves { get; init; } = ImmutableDictionary<OpId, MoveOutcome>.Empty;

    /// <summary>
    /// The sequence number of the move that put this directory in its parent, or 0 if it was created there.
    /// </summary>
    public ulong LastMove { get; init; }

    internal DirectoryState WithReservedName(MovePrepared x)
    {
        var held = new PreparedMove(x.Name, x.Stamp.Op, x.Source, x.Stamp.At) { Displaces = x.Displaces };
        return this with { Prepared = Prepared.SetItem(x.Name, held) };
    }

    internal DirectoryState WithoutReservedName(string name) => this with { Prepared = Prepared.Remove(name) };

    /// <summary>Removes an entry that moves away; the target takes over its pending replica deletions.</summary>
    internal DirectoryState WithMovedOut(EntryMoved x)
    {
        if (Entries.Find(x.Name) is not { } entry)
            return this; // The journal rejected the event that created the entry; see FindFile.
        var left = Departing(entry);
        var next = left is FileEntry file
            ? WithDeparted(file.File, x.Stamp.At).WithoutDeletionsOf(file.File.Id, file.Unlinked)
            : this;
        var outcome = new MoveOutcome(x.Stamp.Op, left, x.Target, x.NewName, HasRows: true, Errno.None, "");
        return next.WithoutName(entry).WithMove(outcome);
    }

    /// <summary>Returns the entry in the form in which it is sent to another directory.</summary>
    internal DirectoryEntry Departing(DirectoryEntry entry) =>
        WithUnlinkedLocations(entry) is FileEntry file
            ? file with
            {
                File = PreservationRules.Leaving(Self!, PosixRules.Leaving(Self!, file.File)),
            }
            : entry;

    internal DirectoryState WithMoveAborted(MoveAborted x) =>
        WithMove(new MoveOutcome(x.Stamp.Op, null, default, "", HasRows: false, x.Why, x.Text));

    internal DirectoryState WithoutMove(OpId op) => this with { Moves = Moves.Remove(op) };

    /// <summary>Updates the directory's times, unless the name is that of a hidden hard link target.</summary>
    internal DirectoryState WithNameChanged(string name, Instant at) =>
        Api.EntryRoles.OfName(name) == Api.EntryRole.HardLinkTarget ? this : ModifiedAt(at);

    internal DirectoryState WithMove(MoveOutcome outcome) => this with { Moves = Moves.SetItem(outcome.Op, outcome) };

    /// <summary>
    /// Adds an entry that was moved in. If the entry left this directory earlier, this directory no longer owns the
    /// index rows of that move.
    /// </summary>
    internal DirectoryState WithMovedIn(MoveFinished x)
    {
        var next = WithoutFile(x.Name, x.Leaves, x.Stamp.At).WithoutReservedName(x.Name);
        foreach (var earlier in EarlierMovesOf(x.Entry))
            next = next.WithMove(earlier with { HasRows = false });

        return x.Entry switch
        {
            FileEntry moved => next.WithReturned(moved.File.Id)
                .WithEntry(new FileEntry(x.Name, PosixRules.Arriving(Self!, moved.File).ChangedAt(x.Stamp.At)))
                .WithUnlinked(moved.File.Id, moved.Unlinked),
            ChildEntry child => next.WithEntry(new ChildEntry(x.Name, child.Seed with { Parent = Self!.Id })),
            var other => throw new InvalidOperationException(
                $"cannot move an entry of type {other.GetType().Name} into a directory"
            ),
        };
    }

    internal DirectoryState WithParent(ParentChanged x) =>
        this with
        {
            Self = Self!.ChangedAt(x.Stamp.At) with { Parent = x.Parent },
            LastMove = x.Number,
        };

    /// <summary>
    /// Returns earlier moves of the same file or subdirectory whose index rows this directory still owns.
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
