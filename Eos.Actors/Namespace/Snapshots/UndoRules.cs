using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using static Eos.Kv.SystemProtocol;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <summary>The parts of a directory that change with its entries.</summary>
[Wire("directory-summary")]
internal sealed partial record DirectorySummary(
    [Field(1)] Times Times,
    [Field(2)] DirectoryCounts Counts,
    [Field(3)] TreeCounts Tree
)
{
    public static DirectorySummary Of(DirectoryState s) => new(s.Self!.Times, s.Counts, s.TreeCounts);
}

/// <summary>Produces the <see cref="UndoRows"/> of a directory in a tree with snapshots.</summary>
internal static class UndoRules
{
    /// <summary>Checks whether snapshots record entries with this name.</summary>
    public static bool IsRecorded(string name) =>
        EntryRoles.OfName(name) is var role && (role.HasKey() || role == EntryRole.HardLinkTarget);

    /// <summary>Returns the rows that are stored with the last event of a decision.</summary>
    public static List<IndexOp> RowsFor(DirectoryState before, object message, Decision decision, DirectoryState after)
    {
        if (message is TreeSnapshotProtocol.PurgeEntries purge && decision.Reply is DirectoryProtocol.Done)
            return [.. purge.Entries.Select(entry => PurgeRow(purge.Directory, entry))];

        List<IndexOp> rows = TreeSnapshotGuard.FindUnpreservedUpdate(before, message) is var (tree, epoch)
            ? [UndoRows.RequireEpoch(tree, epoch)]
            : [];
        rows.AddRange(PreservationRules.ConditionsFor(before, decision, after));
        if (before.Self is not { Snapshots: { Value: > 0 } mark } self)
            return rows;

        var names = decision.Events.SelectMany(e => e.TouchedIn(before).Names).Distinct();
        if (TreeSnapshotIds.IsStore(mark, self.Id))
            return [.. rows, .. QueueRows(mark, names, before, after)];

        foreach (var name in names.Where(IsRecorded))
        {
            // A move happens at its commit in the source. In an exchange, the previous entry has left before that.
            var move = before.Prepared.GetValueOrDefault(name);
            var old = before.Entries.Find(name)
                ?? (move is null ? null : before.Moves.GetValueOrDefault(move.Op)?.Entry);
            if (!LooksSame(old, after.Entries.Find(name)))
                rows.Add(EntryRow(mark, new(self.Id, name), old, move?.Op, ExclusionOf(after, name, old)));
        }

        if (message is CommitMove { Incoming: { } incoming } exchange && decision.Reply is MoveCommitted)
            rows.Add(EntryRow(mark, new(exchange.Target, exchange.NewName), incoming, null));

        if (message is TreeSnapshotSpaceProtocol.SetExclusion change)
            rows.Add(UndoRows.RequireEpoch(mark, change.Epoch));

        var isRemoved = after.Life == Life.Gone && before.Life != Life.Gone;
        if (isRemoved || !HasSameSettings(self, after.Self!) || PastQuota.HasChanged(before, after))
        {
            var record = PastQuota.AddTo(self, before.Quota);
            rows.Add(Row(UndoKeys.Record(mark, self.Id), new(RecordShapes.Directory.Encode(record))));
        }
        if (DirectorySummary.Of(before) is var summary && (isRemoved || summary != DirectorySummary.Of(after)))
            rows.Add(Row(UndoKeys.Summary(mark, self.Id), new(DirectorySummary.Codec.Encode(summary))));

        foreach (var e in decision.Events)
        {
            if (e is MoveSettled)
                rows.Add(new(UndoRows.Index, UndoKeys.Move(mark, e.Stamp.Op), IndexChange.Delete, default, 0));
            else if (e is EntryMoved or HardLinkProtocol.LinkSent && message is not PrepareMove)
                rows.Add(new(UndoRows.Index, UndoKeys.Move(mark, e.Stamp.Op), IndexChange.Set, default, 0));
        }

        return rows;
    }

    public static IndexOp Row(byte[] item, UndoRow row) =>
        new(UndoRows.Index, item, IndexChange.Set, UndoRow.Codec.Encode(row), 0);

    /// <summary>Queues the preserved files that have arrived, have left or take another amount of space.</summary>
    private static IEnumerable<IndexOp> QueueRows(
        DirectoryId mark,
        IEnumerable<string> names,
        DirectoryState before,
        DirectoryState after
    )
    {
        var shard = (int)(before.Self!.Id.Value - mark.Value) - 1;
        return from name in names
            where Describe(before, name) != Describe(after, name)
            select UndoRows.Note(UndoKeys.Queued(mark, shard, name));

        static (FileId, Usage)? Describe(DirectoryState s, string name) =>
            s.Entries.Find(name) is FileEntry { File: var file } ? (file.Id, Usage.Measure(file)) : null;
    }

    /// <summary>Subdirectories are always recorded, as a hard link's reader needs its target's ancestors.</summary>
    private static TreeSnapshotExclusion ExclusionOf(DirectoryState after, string name, DirectoryEntry? old) =>
        after.Self!.Exclusion == default || old is ChildEntry || after.Entries.Find(name) is ChildEntry
            ? default
            : after.Self.Exclusion.ForFile(name);

    private static IndexOp EntryRow(
        DirectoryId mark,
        TreeName at,
        DirectoryEntry? old,
        OpId? move,
        TreeSnapshotExclusion exclusion = default
    ) =>
        Row(
            UndoKeys.Entry(mark, at.Directory, at.Name),
            ValueOf(mark, at, old) with
            {
                Exclusion = exclusion,
                Move = move is { } op ? UndoKeys.Move(mark, op) : [],
            }
        );

    private static IndexOp PurgeRow(DirectoryId mark, TreeSnapshotProtocol.PurgedEntry purged)
    {
        var (directory, entry, first, last) = purged;
        var value = ValueOf(mark, new(directory, entry.Name), entry);
        return Row(UndoKeys.Entry(mark, directory, entry.Name), value with { PurgedFrom = first, PurgedTo = last });
    }

    private static UndoRow ValueOf(DirectoryId mark, TreeName at, DirectoryEntry? old)
    {
        var references = new List<ReadOnlyMemory<byte>>();
        if (old is FileEntry { File: var file })
        {
            var content = file.Content with { Locations = [], Fills = [] };
            old = new FileEntry(at.Name, file with { Content = content, Opened = null });
            if (file.Content.Size > 0)
                references.Add(UndoKeys.Contents(mark, PreservedName.Of(file)));
            references.Add(UndoKeys.InodeLocation(mark, file.Inode));
            if (HiddenNames.IsShared(at.Name))
                references.Add(UndoKeys.Location(mark, at.Name));
        }
        else if (old is ChildEntry child)
            references.Add(UndoKeys.Location(mark, child.Id));

        return new(old is null ? [] : EntryRecord.Encode(old)) { References = [.. references] };
    }

    /// <summary>Compares two entries without their locations, access times and open state.</summary>
    private static bool LooksSame(DirectoryEntry? old, DirectoryEntry? entry) =>
        (old, entry) switch
        {
            (null, null) => true,
            (ChildEntry x, ChildEntry y) => x.Id == y.Id,
            (FileEntry { File: var x }, FileEntry { File: var y }) => PreservedName.Of(x) == PreservedName.Of(y)
                && (x.Content.Size, x.Owner, x.Mode, x.SetIds, x.Times)
                    == (y.Content.Size, y.Owner, y.Mode, y.SetIds, y.Times)
                && x.Attributes.SequenceEqual(y.Attributes),
            _ => false,
        };

    public static bool HasSameSettings(DirectoryRecord x, DirectoryRecord y) =>
        (x.Owner, x.Mode, x.SetIds, x.Exclusion) == (y.Owner, y.Mode, y.SetIds, y.Exclusion)
        && (ReferenceEquals(x.Attributes, y.Attributes) || x.Attributes.SequenceEqual(y.Attributes));
}
