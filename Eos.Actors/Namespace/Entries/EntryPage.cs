using System.Collections.Immutable;
using System.ComponentModel;
using System.Text;

namespace Eos.Namespace;

/// <summary>
/// The ids from <paramref name="First"/> to <paramref name="Last"/>, or none if Last is 0. A page uses such ranges to
/// bound the file and directory ids that it may contain.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct IdRange(ulong First, ulong Last)
{
    /// <summary>Checks whether any of the sorted ids is in the range. O(log n).</summary>
    public bool HasAny(ulong[] sorted)
    {
        if (Last == 0)
            return false;
        var at = Array.BinarySearch(sorted, First);
        return at >= 0 || (~at < sorted.Length && sorted[~at] <= Last);
    }

    public IdRange With(ulong id) =>
        Last == 0 ? new IdRange(id, id) : new IdRange(Math.Min(First, id), Math.Max(Last, id));

    public IdRange With(IdRange other) => other.Last == 0 ? this : With(other.First).With(other.Last);
}

/// <summary>Describes a page without its records. <paramref name="Weight"/> is their size in bytes.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record PageHead(string First, int Count, int Weight, IdRange Files, IdRange Children)
{
    internal PageHead With(DirectoryEntry entry) =>
        entry switch
        {
            FileEntry f => this with { Files = Files.With(f.File.Id.Value) },
            ChildEntry c => this with { Children = Children.With(c.Id.Value) },
            _ => this,
        };
}

/// <summary>
/// Holds a non-empty run of entries in name order, as encoded records. The content is immutable, but the records of a
/// persisted page can be unloaded and read again. Accessing unloaded records throws <see cref="PagesAwayException"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EntryPage
{
    private ImmutableArray<byte[]> _records;

    /// <summary>The ids of the entries in record order, or null before the first lookup by id.</summary>
    private ulong[]? _ids;

    internal EntryPage(PageHead head, ImmutableArray<byte[]> records)
    {
        Head = head;
        _records = records;
    }

    /// <summary>Creates a page that is persisted but not loaded.</summary>
    public EntryPage(PageHead head, ulong key)
    {
        Head = head;
        Key = key;
    }

    public PageHead Head { get; }

    public string First => Head.First;

    public int Count => Head.Count;

    public int Weight => Head.Weight;

    /// <summary>The key under which the page is persisted, or 0 if it is not. Set once.</summary>
    public ulong Key { get; private set; }

    public bool IsHere => !_records.IsDefault;

    /// <summary>Whether the records were accessed since the last call to <see cref="ClearTouched"/>.</summary>
    internal bool WasTouched { get; private set; } = true;

    internal ImmutableArray<byte[]> Records
    {
        get
        {
            WasTouched = true;
            // Listings read pages on other threads, while the actor may unload them.
            var records = _records;
            return records.IsDefault ? throw new PagesAwayException([this]) : records;
        }
    }

    internal IEnumerable<DirectoryEntry> Entries => Records.Select(EntryRecord.Read);

    /// <summary>Returns the file and directory with the given id. Only the first call decodes all records.</summary>
    internal IEnumerable<DirectoryEntry> FindById(ulong number)
    {
        var records = Records;
        var numbers = _ids ??= [.. Entries.Select(IdOf)];
        for (var at = -1; (at = Array.IndexOf(numbers, number, at + 1)) >= 0; )
            yield return EntryRecord.Read(records[at]);
    }

    private static ulong IdOf(DirectoryEntry entry) =>
        entry switch
        {
            FileEntry file => file.File.Id.Value,
            ChildEntry child => child.Id.Value,
            _ => 0,
        };

    internal static EntryPage FromRecords(ImmutableArray<byte[]> records)
    {
        var head = new PageHead(
            EntryRecord.NameOf(records[0]),
            records.Length,
            records.Sum(r => r.Length),
            default,
            default
        );
        foreach (var record in records)
            head = head.With(EntryRecord.Read(record));
        return new EntryPage(head, records);
    }

    /// <summary>Merges this page with the next one.</summary>
    internal EntryPage With(EntryPage next)
    {
        var head = new PageHead(
            First,
            Count + next.Count,
            Weight + next.Weight,
            Head.Files.With(next.Head.Files),
            Head.Children.With(next.Head.Children)
        );
        return new EntryPage(head, Records.AddRange(next.Records));
    }

    /// <summary>Records the key under which the page has been persisted.</summary>
    public void IsStored(ulong key) => Key = key;

    /// <summary>Loads the page's records into memory.</summary>
    public void Fill(ImmutableArray<byte[]> records)
    {
        if (records.Length != Count)
            throw new InvalidDataException($"page {Key:x} has {records.Length} entries, not {Count}");
        _records = records;
        WasTouched = true;
    }

    /// <summary>Releases the records from memory, if the page is persisted.</summary>
    internal void Unload()
    {
        if (Key != 0)
            (_records, _ids) = (default, null);
    }

    internal void ClearTouched() => WasTouched = false;

    /// <summary>The records, if they are loaded. Reading this property does not count as an access.</summary>
    public ImmutableArray<byte[]> Held => _records;

    /// <summary>Returns the index of the name, or the complement of its insertion point. O(log n).</summary>
    internal int Find(string name)
    {
        Span<byte> wanted = stackalloc byte[EntryRecord.NameBytes(name)];
        Encoding.UTF8.GetBytes(name, wanted);
        var records = Records;
        var low = 0;
        var high = records.Length - 1;
        while (low <= high)
        {
            var middle = (low + high) >> 1;
            var order = EntryRecord.Name(records[middle]).SequenceCompareTo(wanted);
            if (order == 0)
                return middle;
            if (order < 0)
                low = middle + 1;
            else
                high = middle - 1;
        }
        return ~low;
    }
}
