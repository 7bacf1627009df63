using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using static Eos.Kv.SystemProtocol;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.NamespaceIndex;

namespace Eos.Namespace;

/// <summary>
/// Computes an event's index changes by comparing the rows of everything it touches (<see cref="IEvent.TouchedIn"/>)
/// before and after the event.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class IndexRules
{
    private readonly record struct Row(string Index, byte[] Key, byte[] Value);

    /// <summary>Compares and hashes rows by index and key, and optionally value. An event may have thousands.</summary>
    private sealed class IndexRowComparer(bool withValue) : IEqualityComparer<Row>
    {
        public static readonly IndexRowComparer ByKey = new(withValue: false);
        public static readonly IndexRowComparer ByKeyAndValue = new(withValue: true);

        public bool Equals(Row x, Row y) =>
            x.Index == y.Index
            && x.Key.AsSpan().SequenceEqual(y.Key)
            && (!withValue || x.Value.AsSpan().SequenceEqual(y.Value));

        public int GetHashCode(Row row)
        {
            var hash = new HashCode();
            hash.AddBytes(row.Key);
            return hash.ToHashCode();
        }
    }

    /// <summary>Returns the index operations that turn the rows of one state into those of the next.</summary>
    public static ImmutableArray<IndexOp> Changes(DirectoryState before, IEvent e, DirectoryState after)
    {
        var touched = e.TouchedIn(before);
        if (!ReferenceEquals(before.Outbox, after.Outbox))
            touched = touched with { Handovers = ChangedHandovers(before, after) };
        if (before.Outbox.IsEmpty != after.Outbox.IsEmpty || HasOtherBucketRows(before, after))
            touched = touched with { IsSelf = true };
        if (touched == Touched.Nothing || ChangesNoRows(touched, before, after))
            return touched.Ghosts;

        // A removed file also has rows while its replicas wait for deletion.
        var files = touched.Detached.ToBuilder();
        foreach (var name in touched.Names)
        {
            if (before.Entries.Find(name) is FileEntry old)
                files.Add(old.File.Id);
        }
        var all = touched with { Detached = files.ToImmutable() };
        return [.. Difference(RowsOf(before, all), RowsOf(after, all)), .. touched.Ghosts];
    }

    private static Api.DirectoryRecord? LiveRecordOf(DirectoryState s) => s.Life == Life.Gone ? null : s.Self;

    private static bool HasLifecycleRow(DirectoryState s) =>
        LiveRecordOf(s)?.Attributes.ContainsKey(Api.ObjectAttributes.Lifecycle) == true;

    private static bool HasOtherBucketRows(DirectoryState before, DirectoryState after) =>
        !ReferenceEquals(LiveRecordOf(before)?.Attributes, LiveRecordOf(after)?.Attributes)
        && (
            HasLifecycleRow(before) != HasLifecycleRow(after)
            || GranteeIndex.SourcesOf(LiveRecordOf(before)) != GranteeIndex.SourcesOf(LiveRecordOf(after))
        );

    private static ImmutableArray<ulong> ChangedHandovers(DirectoryState before, DirectoryState after) =>
        [
            .. before
                .Outbox.Keys.Union(after.Outbox.Keys)
                .Where(n => !ReferenceEquals(before.Outbox.GetValueOrDefault(n), after.Outbox.GetValueOrDefault(n))),
        ];

    /// <summary>Checks whether the event left everything that has index rows unchanged.</summary>
    private static bool ChangesNoRows(Touched touched, DirectoryState before, DirectoryState after) =>
        touched.Detached.IsEmpty
        && touched.Moves.IsEmpty
        && touched.Handovers.IsEmpty
        && !touched.IsSelf
        && ReferenceEquals(before.Entries, after.Entries)
        && ReferenceEquals(before.Unlinked, after.Unlinked);

    private static IEnumerable<IndexOp> Difference(List<Row> before, List<Row> after)
    {
        var staying = after.ToHashSet(IndexRowComparer.ByKey);
        var unchanged = before.ToHashSet(IndexRowComparer.ByKeyAndValue);
        var deletions = before
            .Where(row => !staying.Contains(row))
            .Select(row => new IndexOp(row.Index, row.Key, IndexChange.Delete, default, 0));
        var settings = after
            .Where(row => !unchanged.Contains(row))
            .Select(row => new IndexOp(row.Index, row.Key, IndexChange.Set, row.Value, 0));
        return deletions.Concat(settings);
    }

    /// <summary>Returns all index rows of a directory. O(entries).</summary>
    public static IEnumerable<IndexOp> RowsOf(DirectoryState s)
    {
        if (s.Self is null)
            return [];
        var everything = new Touched
        {
            Names = [.. s.Entries.All.Select(entry => entry.Name)],
            Detached = [.. s.Unlinked.Values.SelectMany(files => files).Distinct()],
            Moves = [.. s.Moves.Keys],
            Handovers = [.. s.Outbox.Keys],
            IsSelf = true,
        };
        return RowsOf(s, everything).Select(row => new IndexOp(row.Index, row.Key, IndexChange.Set, row.Value, 0));
    }

    public static IEnumerable<(string Index, byte[] Key, byte[] Value)> RowsOf(
        DirectoryId directory,
        DirectoryEntry entry
    )
    {
        if (UploadIndex.Encode(directory, entry) is var (upload, description))
            yield return (UploadIndex.Name, upload, description);
        switch (entry)
        {
            case FileEntry file:
                yield return (Files, Key(file.File.Id), Value(new Spot(directory, file.Name)));
                foreach (var fs in file.File.Content.Holders)
                    yield return (Replicas, Key(fs, file.File.Id), Key(directory));
                if (file.File.Content.IsIncomplete)
                    yield return (Incomplete, Key(file.File.Id), Key(directory));
                if (file.File.Content.IsIrregular)
                    yield return (Degraded, DegradedKey(file.File), Key(directory));
                if (file.File.Origin != default)
                    yield return (Inodes, Key(file.File.Origin), Key(file.File.Id));
                if (file.File.ShareId is not null)
                    yield return (Shares, ShareKey(file.File), Value(new Spot(directory, file.Name)));
                if (HasHomeRow(file))
                    yield return (Homes, HomeKey(file.Name), Value(new Spot(directory, file.Name)));
                break;
            case ChildEntry child:
                yield return (Directories, Key(child.Id), Value(new Spot(directory, child.Name)));
                break;
        }
    }

    private static byte[] ShareKey(Api.FileRecord file) => [.. Key(new FileId(file.ShareId!.Value)), .. Key(file.Id)];

    private static bool HasHomeRow(FileEntry file) =>
        HardLinkRules.IsShared(file) && SharedNames.HasRemoteLinks(file.File);

    private static List<Row> RowsOf(DirectoryState s, Touched touched)
    {
        var rows = new List<Row>();
        var self = s.Self?.Id ?? default;
        foreach (var name in touched.Names)
        {
            if (s.Entries.Find(name) is { } entry)
                rows.AddRange(RowsOf(self, entry).Select(row => new Row(row.Index, row.Key, row.Value)));
        }
        foreach (var file in touched.Detached)
            rows.AddRange(DetachedRows(s, self, file));
        foreach (var op in touched.Moves)
            rows.AddRange(MoveRows(s, op));
        foreach (var number in touched.Handovers)
            rows.AddRange(HandoverRows(s, self, number));
        if (touched.IsSelf)
            rows.AddRange(OwnRows(s));
        return rows;
    }

    /// <summary>Returns the rows of a detached file and of its replicas that wait for deletion.</summary>
    private static IEnumerable<Row> DetachedRows(DirectoryState s, DirectoryId self, FileId file)
    {
        if (s.Detached.Find(DirectoryState.DetachedKey(file)) is not null)
            yield return new Row(Files, Key(file), Value(new Spot(self, "")));
        foreach (var (fs, waiting) in s.Unlinked)
        {
            if (waiting.Contains(file))
                yield return new Row(Unlinked, Key(fs, file), Key(self));
        }
    }

    /// <summary>Returns rows that point a moved entry to its target, until the target writes its own.</summary>
    private static IEnumerable<Row> MoveRows(DirectoryState s, OpId op)
    {
        if (!s.Moves.TryGetValue(op, out var move) || !move.HasRows)
            yield break;
        var spot = Value(new Spot(move.Target, move.NewName));
        if (move.Entry is ChildEntry child)
            yield return new Row(Directories, Key(child.Id), spot);
        if (move.Entry is not FileEntry { File: var file })
            yield break;
        yield return new Row(Files, Key(file.Id), spot);
        if (file.Origin != default)
            yield return new Row(Inodes, Key(file.Origin), Key(file.Id));
        if (file.ShareId is not null)
            yield return new Row(Shares, ShareKey(file), spot);
        if (HasHomeRow((FileEntry)move.Entry))
            yield return new Row(Homes, HomeKey(move.NewName), spot);
        foreach (var fs in file.Content.Holders)
            yield return new Row(Replicas, Key(fs, file.Id), Key(move.Target));
    }

    /// <summary>Returns the rows of a file in the outbox, which has no name but must be found by drains.</summary>
    private static IEnumerable<Row> HandoverRows(DirectoryState s, DirectoryId self, ulong number)
    {
        if (s.Outbox.GetValueOrDefault(number)?.File is not { Content.Holders.IsEmpty: false } file)
            yield break;
        yield return new Row(Files, Key(file.Id), Value(new Spot(self, "")));
        foreach (var fs in file.Content.Holders)
            yield return new Row(Replicas, Key(fs, file.Id), Key(self));
    }

    /// <summary>Returns the rows that list the directory itself.</summary>
    private static IEnumerable<Row> OwnRows(DirectoryState s)
    {
        if (s.Totals.IsDue || !s.Outbox.IsEmpty)
            yield return new Row(Due, Key(s.Self!.Id), []);
        if (s.Self is { IsQuotaNode: true } node && s.Life != Life.Gone)
            yield return new Row(QuotaNodes, Key(node.Id), []);
        if (HasLifecycleRow(s))
            yield return new Row(Lifecycle, Key(s.Self!.Id), []);
        foreach (var key in LiveRecordOf(s) is { } self ? GranteeIndex.KeysOf(self) : [])
            yield return new Row(GranteeIndex.Name, key, []);
    }
}
