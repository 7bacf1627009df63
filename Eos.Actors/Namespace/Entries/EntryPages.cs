using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Namespace;

/// <summary>
/// Holds a directory's entries as a tree of pages in name order. A page has at most <see cref="MaxEntries"/> entries
/// and, unless it has only one, at most <see cref="MaxWeight"/> bytes. Changes and lookups cost O(log n) plus one page,
/// and throw <see cref="PagesAwayException"/> if that page is not loaded.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class EntryPages
{
    public const int MaxEntries = 256;
    public const int MaxWeight = 64 * 1024;

    /// <summary>
    /// The max size of the entries in one response in bytes, unless a single entry is larger. It spans several pages if
    /// attributes are long.
    /// </summary>
    public const int MaxAnswer = 512 * 1024;

    public static readonly EntryPages Empty = new([], 0);

    private readonly ImmutableList<EntryPage> _pages;

    /// <summary>Caches the last lookup, since one command's rules look up the same name many times.</summary>
    private Lookup? _lastFound;

    private EntryPages(ImmutableList<EntryPage> pages, int count, EntryIdIndex? numbers = null)
    {
        _pages = pages;
        Count = count;
        _idIndex = numbers;
    }

    public int Count { get; }

    /// <summary>The total size of all records, in bytes.</summary>
    public long Weight => _pages.Sum(p => (long)p.Weight);

    /// <summary>The directory's estimated memory use in bytes, including its pages and loaded records.</summary>
    public long Bytes =>
        8192 + _pages.Sum(p => 256L + (p.IsHere ? p.Weight + 40L * p.Count : 0)) + (_idIndex?.Bytes ?? 0);

    /// <summary>The pages in order, as a snapshot stores them.</summary>
    public IReadOnlyList<EntryPage> Pages => _pages;

    /// <summary>
    /// All entries. Every page must be loaded, so use this only for small directories or rare full scans.
    /// </summary>
    public IEnumerable<DirectoryEntry> All =>
        _pages.Exists(p => !p.IsHere)
            ? throw new PagesAwayException([.. _pages.Where(p => !p.IsHere)])
            : _pages.SelectMany(p => p.Entries);

    /// <summary>Creates an instance from the pages of a snapshot.</summary>
    public static EntryPages FromPages(IEnumerable<EntryPage> pages)
    {
        var list = pages.ToImmutableList();
        return new EntryPages(list, list.Sum(p => p.Count));
    }

    public DirectoryEntry? Find(string name)
    {
        if (_pages.Count == 0)
            return null;
        if (_lastFound is { } last && last.Name == name)
            return last.Entry;
        var page = _pages[PageOf(name)];
        var index = page.Find(name);
        var entry = index >= 0 ? EntryRecord.Read(page.Records[index]) : null;
        _lastFound = new Lookup(name, entry);
        return entry;
    }

    /// <summary>Returns the page that has or would have the name, or null if there are no pages.</summary>
    public EntryPage? PageFor(string name) => _pages.Count == 0 ? null : _pages[PageOf(name)];

    /// <summary>
    /// Returns up to <paramref name="limit"/> entries after the name, or from the start if it is empty. This is cheap
    /// at any position.
    /// </summary>
    public IEnumerable<DirectoryEntry> After(string name, int limit) =>
        RecordsAfter(name, limit).Select(EntryRecord.Read);

    /// <summary>
    /// Like <see cref="After"/>, but stops at <see cref="MaxAnswer"/> bytes and reports whether more entries follow.
    /// </summary>
    public (ImmutableArray<DirectoryEntry> Entries, bool More) PageAfter(string name, int limit)
    {
        var entries = ImmutableArray.CreateBuilder<DirectoryEntry>();
        var weight = 0;
        foreach (var record in RecordsAfter(name, limit + 1))
        {
            if (entries.Count == limit || (entries.Count > 0 && weight + record.Length > MaxAnswer))
                return (entries.ToImmutable(), true);
            entries.Add(EntryRecord.Read(record));
            weight += record.Length;
        }
        return (entries.ToImmutable(), false);
    }

    /// <summary>Checks whether any name starts with the prefix.</summary>
    internal bool HasPrefix(string prefix) =>
        Find(prefix) is not null
        || RecordsAfter(prefix, 1).Any(next => EntryRecord.NameOf(next).StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Adds an entry, or replaces the one with the same name.</summary>
    public EntryPages Set(DirectoryEntry entry)
    {
        if (_idIndex is null)
            return Put(entry);
        var others = Find(entry.Name) is { } old ? _idIndex.Without(old) : _idIndex;
        return Put(entry).With(others.With(entry).Bounded());
    }

    /// <summary>Removes the named entry, or returns this instance if there is none.</summary>
    public EntryPages Remove(string name)
    {
        if (_idIndex is null)
            return Drop(name);
        return Find(name) is { } old ? Drop(name).With(_idIndex.Without(old).Bounded()) : this;
    }

    private EntryPages Put(DirectoryEntry entry)
    {
        var record = EntryRecord.Encode(entry);
        if (_pages.Count == 0)
            return new EntryPages([EntryPage.FromRecords([record])], 1);
        var at = PageOf(entry.Name);
        var page = _pages[at];
        var index = page.Find(entry.Name);
        var head = page.Head.With(entry);
        if (index >= 0)
        {
            head = head with { Weight = head.Weight + record.Length - page.Records[index].Length };
            return Put(at, head, page.Records.SetItem(index, record), Count);
        }

        var place = ~index;
        head = head with
        {
            First = place == 0 ? entry.Name : head.First,
            Count = head.Count + 1,
            Weight = head.Weight + record.Length,
        };
        // Start a new page instead of splitting, so that names added in order leave full pages.
        var isLast = at == _pages.Count - 1 && place == page.Count;
        if (isLast && !Fits(head.Count, head.Weight))
            return new EntryPages(_pages.Add(EntryPage.FromRecords([record])), Count + 1);
        return Put(at, head, page.Records.Insert(place, record), Count + 1);
    }

    private EntryPages Drop(string name)
    {
        if (_pages.Count == 0)
            return this;
        var at = PageOf(name);
        var page = _pages[at];
        var index = page.Find(name);
        if (index < 0)
            return this;
        if (page.Count == 1)
            return new EntryPages(_pages.RemoveAt(at), Count - 1);
        var records = page.Records.RemoveAt(index);
        var head = page.Head with
        {
            First = index == 0 ? EntryRecord.NameOf(records[0]) : page.First,
            Count = page.Count - 1,
            Weight = page.Weight - page.Records[index].Length,
        };
        return Put(at, head, records, Count - 1);
    }

    private sealed record Lookup(string Name, DirectoryEntry? Entry);

    private static bool Fits(int count, int weight) => count <= MaxEntries && (weight <= MaxWeight || count == 1);

    private IEnumerable<byte[]> RecordsAfter(string name, int limit)
    {
        if (_pages.Count == 0)
            yield break;
        var start = name.Length == 0 ? 0 : PageOf(name);
        RequirePages(start, name, limit);
        for (var p = start; p < _pages.Count; p++)
        {
            var page = _pages[p];
            var from = p == start && name.Length > 0 ? IndexAfter(page, name) : 0;
            for (var i = from; i < page.Count; i++)
            {
                if (limit-- <= 0)
                    yield break;
                yield return page.Records[i];
            }
        }
    }

    /// <summary>
    /// Throws unless all pages for the requested entries are loaded, up to the size of one response. The exception
    /// lists all missing pages, so that they can be read together.
    /// </summary>
    private void RequirePages(int start, string name, int limit)
    {
        var away = ImmutableArray.CreateBuilder<EntryPage>();
        var weight = 0L;
        for (var p = start; p < _pages.Count && limit > 0 && weight <= MaxAnswer; p++)
        {
            var page = _pages[p];
            if (p == start && page.IsHere && name.Length > 0)
            {
                limit -= page.Count - IndexAfter(page, name);
                continue;
            }
            if (!page.IsHere)
                away.Add(page);
            limit -= page.Count;
            weight += page.Weight;
        }
        if (away.Count > 0)
            throw new PagesAwayException(away.ToImmutable());
    }

    /// <summary>Returns the index of the first record after the name.</summary>
    private static int IndexAfter(EntryPage page, string name)
    {
        var index = page.Find(name);
        return index >= 0 ? index + 1 : ~index;
    }

    private EntryPages Put(int at, PageHead head, ImmutableArray<byte[]> records, int count)
    {
        if (!Fits(head.Count, head.Weight))
            return new EntryPages(Split(at, records), count);

        var page = new EntryPage(head, records);
        if (CanJoin(page, at - 1))
            return new EntryPages(_pages.RemoveAt(at).SetItem(at - 1, _pages[at - 1].With(page)), count);
        if (CanJoin(page, at + 1))
            return new EntryPages(_pages.RemoveAt(at + 1).SetItem(at, page.With(_pages[at + 1])), count);
        return new EntryPages(_pages.SetItem(at, page), count);
    }

    /// <summary>Checks whether a small page can merge with a loaded neighbor and stay well below the limits.</summary>
    private bool CanJoin(EntryPage page, int neighbour)
    {
        if (page.Count > MaxEntries / 4 || neighbour < 0 || neighbour >= _pages.Count)
            return false;
        var other = _pages[neighbour];
        return other.IsHere
            && other.Count + page.Count <= MaxEntries / 2
            && other.Weight + page.Weight <= MaxWeight / 2;
    }

    /// <summary>Halves the records until each part fits. An oversized entry gets its own page.</summary>
    private ImmutableList<EntryPage> Split(int at, ImmutableArray<byte[]> records)
    {
        var parts = new List<EntryPage>();
        Halve(records, parts);
        return _pages.SetItem(at, parts[0]).InsertRange(at + 1, parts.Skip(1));
    }

    private static void Halve(ImmutableArray<byte[]> records, List<EntryPage> parts)
    {
        if (Fits(records.Length, records.Sum(r => r.Length)))
        {
            parts.Add(EntryPage.FromRecords(records));
            return;
        }
        var half = records.Length / 2;
        Halve(records[..half], parts);
        Halve(records[half..], parts);
    }

    /// <summary>Returns the index of the last page whose first name is not after the given name.</summary>
    private int PageOf(string name)
    {
        var low = 0;
        var high = _pages.Count - 1;
        while (low < high)
        {
            var middle = (low + high + 1) >> 1;
            if (NameOrder.Instance.Compare(_pages[middle].First, name) <= 0)
                low = middle;
            else
                high = middle - 1;
        }
        return low;
    }
}
