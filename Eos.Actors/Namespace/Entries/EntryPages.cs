using System.Collections.Immutable;
using System.ComponentModel;

namespace Eos.Namespace;

/// <summary>
/// All entries of a directory: pages in name order, the leaves of a tree. A page has at most <see cref="MaxEntries"/>
/// entries and, unless it has a single one, at most <see cref="MaxWeight"/> bytes. Change and look-up cost O(log n)
/// plus one page; they throw <see cref="PagesAwayException"/> when that is not in memory.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class EntryPages
{
    public const int MaxEntries = 256;
    public const int MaxWeight = 64 * 1024;

    /// <summary>
    /// Bytes of the entries that are answered at a time, unless one alone has more: several pages where attributes are
    /// long.
    /// </summary>
    public const int MaxAnswer = 512 * 1024;

    public static readonly EntryPages Empty = new([], 0);

    private readonly ImmutableList<EntryPage> _pages;

    /// <summary>The rules of one command look the same name up many times.</summary>
    private Lookup? _lastFound;

    private EntryPages(ImmutableList<EntryPage> pages, int count, EntryNumbers? numbers = null)
    {
        _pages = pages;
        Count = count;
        _numbers = numbers;
    }

    public int Count { get; }

    /// <summary>Bytes of all records.</summary>
    public long Weight => _pages.Sum(p => (long)p.Weight);

    /// <summary>About what a directory takes in memory: itself, its pages, and the records that are here.</summary>
    public long Bytes =>
        8192 + _pages.Sum(p => 256L + (p.IsHere ? p.Weight + 40L * p.Count : 0)) + (_numbers?.Bytes ?? 0);

    /// <summary>The pages, in order: what a snapshot stores.</summary>
    public IReadOnlyList<EntryPage> Pages => _pages;

    /// <summary>
    /// Every entry; all pages must be in memory for it, so it is for what is small, or seldom and must look at all.
    /// </summary>
    public IEnumerable<DirectoryEntry> All =>
        _pages.Exists(p => !p.IsHere)
            ? throw new PagesAwayException([.. _pages.Where(p => !p.IsHere)])
            : _pages.SelectMany(p => p.Entries);

    /// <summary>From pages as a snapshot stored them.</summary>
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

    /// <summary>The page that has the name or would have it; null if there is none.</summary>
    public EntryPage? PageFor(string name) => _pages.Count == 0 ? null : _pages[PageOf(name)];

    /// <summary>
    /// At most <paramref name="limit"/> entries after the name (empty: from the first), cheap at any place.
    /// </summary>
    public IEnumerable<DirectoryEntry> After(string name, int limit) =>
        RecordsAfter(name, limit).Select(EntryRecord.Read);

    /// <summary>
    /// As <see cref="After"/>, at most <see cref="MaxAnswer"/> bytes of them; and whether there are more.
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

    /// <summary>Whether any name begins with the prefix.</summary>
    internal bool HasPrefix(string prefix) =>
        Find(prefix) is not null
        || RecordsAfter(prefix, 1).Any(next => EntryRecord.NameOf(next).StartsWith(prefix, StringComparison.Ordinal));

    /// <summary>Adds or replaces the entry of that name.</summary>
    public EntryPages Set(DirectoryEntry entry)
    {
        if (_numbers is null)
            return Put(entry);
        var others = Find(entry.Name) is { } old ? _numbers.Without(old) : _numbers;
        return Put(entry).With(others.With(entry).Bounded());
    }

    /// <summary>Without the entry of that name; itself if there is none.</summary>
    public EntryPages Remove(string name)
    {
        if (_numbers is null)
            return Drop(name);
        return Find(name) is { } old ? Drop(name).With(_numbers.Without(old).Bounded()) : this;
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
        // names that come in order leave full pages behind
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
    /// All pages that so many entries from there on are in must be here, but for what is too much for an answer: who
    /// reads them should not have to come for each.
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

    /// <summary>Where the first record stands that is after the name.</summary>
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

    /// <summary>
    /// A page that has become small joins a neighbour that is in memory, if both together stay well below the bounds.
    /// </summary>
    private bool CanJoin(EntryPage page, int neighbour)
    {
        if (page.Count > MaxEntries / 4 || neighbour < 0 || neighbour >= _pages.Count)
            return false;
        var other = _pages[neighbour];
        return other.IsHere
            && other.Count + page.Count <= MaxEntries / 2
            && other.Weight + page.Weight <= MaxWeight / 2;
    }

    /// <summary>Halves until each part fits; an entry heavier than a page gets one of its own.</summary>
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

    /// <summary>The page that has the name or would have it: the last one whose first name is not after it.</summary>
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
