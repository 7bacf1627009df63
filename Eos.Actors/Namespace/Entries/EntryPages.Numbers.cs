using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Finds entries by id and computes their sums. Each page has its min and max id, so few pages are searched if name
/// order follows id order. If too many pages may contain an id, a lookup needs <see cref="EntryIdIndex"/> and throws
/// <see cref="NumbersAwayException"/>.
/// </summary>
public sealed partial class EntryPages
{
    /// <summary>The max number of pages to search without the id index.</summary>
    private const int MaxSearchedPages = 4;

    /// <summary>The id index, or null if it has not been needed recently.</summary>
    private readonly EntryIdIndex? _idIndex;

    public FileEntry? FileOf(FileId file)
    {
        if (_idIndex is { IsRead: true } numbers)
            return numbers.Find(file) is { } known ? (FileEntry?)Find(known.Name) : null;
        return FindById(file.Value, head => head.Files).OfType<FileEntry>().FirstOrDefault();
    }

    public ChildEntry? ChildOf(DirectoryId child)
    {
        if (_idIndex is { IsRead: true } numbers)
            return numbers.Find(child) is { } known ? (ChildEntry?)Find(known.Name) : null;
        return FindById(child.Value, head => head.Children).OfType<ChildEntry>().FirstOrDefault();
    }

    /// <summary>Returns those of the files that are in this directory and have data on the filesystem.</summary>
    public IReadOnlySet<FileId> WithReplicaOn(FsId fs, IEnumerable<FileId> files)
    {
        var wanted = files.ToHashSet();
        if (wanted.Count == 0)
            return wanted;
        if (_idIndex is { IsRead: true } numbers)
        {
            wanted.RemoveWhere(file => numbers.Find(file)?.Holders.Contains(fs) != true);
            return wanted;
        }
        return Search([.. wanted.Select(f => f.Value).Order()], head => head.Files)
            .SelectMany(page => page.Entries)
            .OfType<FileEntry>()
            .Where(f => wanted.Contains(f.File.Id) && f.File.Content.Holders.Contains(fs))
            .Select(f => f.File.Id)
            .ToHashSet();
    }

    /// <summary>Returns the sums over all entries, computed from the entries themselves.</summary>
    public EntrySums Sums()
    {
        if (_idIndex is { IsRead: true })
            return _idIndex.Sums();
        return _pages.Count > MaxSearchedPages ? throw new NumbersAwayException() : EntrySums.Sum(All);
    }

    /// <summary>Returns a copy that tracks changes while the id index is built from all pages.</summary>
    internal EntryPages BeginIdIndex() => With(EntryIdIndex.Awaited);

    /// <summary>Completes the id index with tables of the pages as of <see cref="BeginIdIndex"/>.</summary>
    internal EntryPages With(EntryIdIndex.Tables read) => With(_idIndex?.With(read));

    /// <summary>Checks whether the id index was used since the last call.</summary>
    internal bool WasIdIndexUsed() => _idIndex?.WereUsed() == true;

    internal EntryPages WithoutIdIndex() => With(default(EntryIdIndex));

    private EntryPages With(EntryIdIndex? numbers) =>
        ReferenceEquals(numbers, _idIndex) ? this : new EntryPages(_pages, Count, numbers);

    private IEnumerable<DirectoryEntry> FindById(ulong number, Func<PageHead, IdRange> rangeOf) =>
        Search([number], rangeOf).SelectMany(page => page.FindById(number));

    /// <summary>Returns the pages that may contain one of the sorted ids.</summary>
    private List<EntryPage> Search(ulong[] numbers, Func<PageHead, IdRange> rangeOf)
    {
        var pages = new List<EntryPage>();
        foreach (var page in _pages)
        {
            if (!rangeOf(page.Head).HasAny(numbers))
                continue;
            if (pages.Count == MaxSearchedPages)
                throw new NumbersAwayException();
            pages.Add(page);
        }
        if (pages.Exists(p => !p.IsHere))
            throw new PagesAwayException([.. pages.Where(p => !p.IsHere)]);
        return pages;
    }
}
