using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using static Eos.Namespace.KeyCommands;

namespace Eos.Namespace;

/// <summary>
/// Lists a directory's entries in S3 key order. This differs from name order, because some names have a prefix and the
/// key of a sub-directory ends with a slash.
/// </summary>
internal static class KeyOrder
{
    public const int MaxRows = 1001;

    /// <summary>The approximate max size of the rows in one reply, in bytes.</summary>
    public const int MaxReplyBytes = EntryPages.MaxAnswer;

    private const int ScanBatchSize = 64;

    public static KeyPage ReadPage(DirectoryState s, ReadKeys q)
    {
        var rows = ImmutableArray.CreateBuilder<KeyRow>();
        var limit = Math.Clamp(q.Range.Limit, 1, MaxRows);
        var weight = 0;
        foreach (var row in Rows(s, q.Range))
        {
            if (rows.Count == limit || weight > MaxReplyBytes)
                return new KeyPage(q.Directory, q.Op, s.Self!, rows.ToImmutable(), More: true);
            rows.Add(row);
            weight += EstimateBytes(row);
        }

        return new KeyPage(q.Directory, q.Op, s.Self!, rows.ToImmutable(), More: false);
    }

    public static int EstimateBytes(KeyRow row) =>
        128 + row.Key.Length + (row.File?.Attributes.Sum(one => one.Key.Length + one.Value.Length) ?? 0);

    /// <summary>Returns the entries with a prefix, starting at the suffix <paramref name="from"/>.</summary>
    public static IEnumerable<(string Name, DirectoryEntry Entry)> Scan(DirectoryState s, string prefix, string from)
    {
        var after = prefix + from;
        if (after.Length > 0 && s.Entries.Find(after) is { } first)
            yield return (from, first);
        for (var count = ScanBatchSize; count == ScanBatchSize; )
        {
            count = 0;
            foreach (var entry in s.Entries.After(after, ScanBatchSize))
            {
                if (!entry.Name.StartsWith(prefix, StringComparison.Ordinal))
                    yield break;
                yield return (entry.Name[prefix.Length..], entry);
                after = entry.Name;
                count++;
            }
        }
    }

    private static bool IsBefore(string key, string other) => NameOrder.Instance.Compare(key, other) < 0;

    private static IEnumerable<KeyRow> Rows(DirectoryState s, KeyRange range)
    {
        var from = range.From;
        if (!range.WithVersions && !s.Entries.HasPrefix(ObjectNames.Reserved))
            return WithFolders(s, "", from, Scan(s, "", from));

        var plain = WithFolders(s, "", from, PlainEntries(s, from));
        var escapedFolders = Scan(s, ObjectNames.EscapedFolder, from)
            .Where(one => one.Entry is ChildEntry && !ObjectNames.IsPlain(one.Name));
        var escapedFiles =
            from one in Scan(s, ObjectNames.EscapedFile, @from)
            where new StoredKey(s, one.Name).Current?.Name == one.Entry.Name
            select RowOf(one.Name, one.Entry);
        var rows = Merge(Merge(plain, escapedFiles), WithFolders(s, ObjectNames.EscapedFolder, from, escapedFolders));
        if (!range.WithVersions)
            return rows;

        rows = MarkLatest(Merge(rows, Versions(s, from)));
        return range.AfterVersion.Length > 0 ? Resume(rows, new StoredKey(s, from), range) : rows;
    }

    /// <summary>
    /// Skips the versions that were already listed. If the client has removed the last one, resumes at the next version
    /// named in the marker or, failing that, by file id.
    /// </summary>
    private static IEnumerable<KeyRow> Resume(IEnumerable<KeyRow> rows, StoredKey key, KeyRange range)
    {
        // A client may also send a plain id, and an imported one can look like a marker.
        var ids = KeyRange.ParseMarker(range.AfterVersion);
        if (((ids[0].Length > 0 ? key.Find(ids[0]) : null) ?? key.Find(range.AfterVersion)) is { } last)
            return SkipWhile(file => file.Id != last.File.Id).Skip(1);
        if (ids is [_, var id])
        {
            if (id.Length == 0)
                return SkipWhile(_ => true);
            if (key.Find(id) is { } next)
                return SkipWhile(file => file.Id != next.File.Id);
        }

        var isFileId =
            long.TryParse(ids[0], NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var gone)
            && gone > 0;
        return SkipWhile(file => !isFileId || file.Id.Value > (ulong)gone);

        IEnumerable<KeyRow> SkipWhile(Func<FileRecord, bool> wasListed) =>
            rows.SkipWhile(row => row.Key == range.From && row.File is { } file && wasListed(file));
    }

    /// <summary>Returns the entries in name order, skipping the reserved names.</summary>
    private static IEnumerable<(string Name, DirectoryEntry Entry)> PlainEntries(DirectoryState s, string from)
    {
        const string pastReserved = ".sys/";
        var before = IsBefore(from, ObjectNames.Reserved)
            ? Scan(s, "", from).TakeWhile(one => IsBefore(one.Name, ObjectNames.Reserved))
            : [];
        return before.Concat(Scan(s, "", IsBefore(from, pastReserved) ? pastReserved : from));
    }

    /// <summary>Sorts the folder key "a/" after "a.txt", even if the scan starts between the two.</summary>
    private static IEnumerable<KeyRow> WithFolders(
        DirectoryState s,
        string prefix,
        string from,
        IEnumerable<(string Name, DirectoryEntry Entry)> entries
    )
    {
        var waiting = new Stack<KeyRow>();
        for (var end = 0; end < Math.Min(from.Length, EosPath.MaxName + 1); end++)
        {
            var name = from[..end];
            var comesLater = from[end] <= '/' && !IsBefore(name + '/', from);
            if (
                comesLater
                && ObjectNames.FolderOf(name) == prefix + name
                && s.Entries.Find(prefix + name) is ChildEntry child
            )
                waiting.Push(RowOf(name, child));
        }

        foreach (var (name, entry) in entries)
        {
            while (waiting.TryPeek(out var folder) && IsBefore(folder.Key, name))
                yield return waiting.Pop();
            if (entry is ChildEntry)
                waiting.Push(RowOf(name, entry));
            else if (
                entry is FileEntry { File.IsLink: false }
                || (StoredKey.IsObject(entry) && new StoredKey(s, name).Current?.Name == name)
            )
                yield return RowOf(name, entry);
        }

        foreach (var folder in waiting)
            yield return folder;
    }

    private static IEnumerable<KeyRow> Versions(DirectoryState s, string from) =>
        from one in Scan(s, ObjectNames.Version, @from)
        let name = ObjectNames.ParseVersion(one.Name)?.Name
        where one.Entry is FileEntry && name is not null && !IsBefore(name, @from)
        select new KeyRow(name, ((FileEntry)one.Entry).File.ForListing(), IsLatest: false);

    /// <summary>Marks a delete marker as the latest version if it is the first row of its key.</summary>
    private static IEnumerable<KeyRow> MarkLatest(IEnumerable<KeyRow> rows)
    {
        string? last = null;
        foreach (var row in rows)
        {
            yield return row.Key != last && row.File?.IsDeleteMarker() == true ? row with { IsLatest = true } : row;
            last = row.Key;
        }
    }

    private static KeyRow RowOf(string name, DirectoryEntry entry) =>
        entry is ChildEntry child
            ? new KeyRow(name + '/', null, IsLatest: false) { Folder = child.Id }
            : new KeyRow(name, ((FileEntry)entry).File.ForListing(), IsLatest: true);

    /// <summary>Merges two sorted sequences. For equal keys, the rows of <c>first</c> come first.</summary>
    private static IEnumerable<KeyRow> Merge(IEnumerable<KeyRow> first, IEnumerable<KeyRow> second)
    {
        using var other = second.GetEnumerator();
        var hasOther = other.MoveNext();
        foreach (var row in first)
        {
            for (; hasOther && IsBefore(other.Current.Key, row.Key); hasOther = other.MoveNext())
                yield return other.Current;
            yield return row;
        }

        for (; hasOther; hasOther = other.MoveNext())
            yield return other.Current;
    }
}
