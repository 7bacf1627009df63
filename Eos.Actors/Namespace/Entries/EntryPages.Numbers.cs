using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Finds entries by id and computes their sums. Each page has its min and max id, so few pages are searched if name
/// order follows id order. If too many pages may contain an id, a lookup needs <see cref="EntryNumbers"/> and throws
/// <see cref="NumbersAwayException"/>.
/// </summary>
public sealed partial class EntryPages
{
    /// <summary>The max number of pages to search without the id index.</summary>
    private const int MaxSearched = 4;

    /// <summary>The id index, or null if it has not been needed recently.</summary>
    private readonly EntryNumbers? _numbers;

    public FileEntry? FileOf(FileId file)
    {
        if (_numbers is { IsRead: true } numbers)
            return numbers.Find(file) is { } known ? (FileEntry?)Find(known.Name) : null;
        return WithNumber(file.Value, head => head.Files).OfType<FileEntry>().FirstOrDefault();
    }

    public ChildEntry? ChildOf(DirectoryId child)
    {
        if (_numbers is { IsRead: true } numbers)
            return numbers.Find(child) is { } known ? (ChildEntry?)Find(known.Name) : null;
        return WithNumber(child.Value, head => head.Children).OfType<ChildEntry>().FirstOrDefault();
    }

    /// <summary>Returns those of the files that are in this directory and have a replica on the filesystem.</summary>
    public IReadOnlySet<FileId> WithReplicaOn(FsId fs, IEnumerable<FileId> files)
    {
        var wanted = files.ToHashSet();
        if (wanted.Count == 0)
            return wanted;
        if (_numbers is { IsRead: true } numbers)
        {
            wanted.RemoveWhere(file => numbers.Find(file)?.Locations.Contains(fs) != true);
            return wanted;
        }
        return Search([.. wanted.Select(f => f.Value).Order()], head => head.Files)
            .SelectMany(page => page.Entries)
            .OfType<FileEntry>()
            .Where(f => wanted.Contains(f.File.Id) && f.File.Content.Locations.Contains(fs))
            .Select(f => f.File.Id)
            .ToHashSet();
    }

    /// <summary>Returns the sums over all entries, computed from the entries themselves.</summary>
    public EntrySums Sums()
    {
        if (_numbers is { IsRead: true })
            return _numbers.Sums();
        return _pages.Count > MaxSearched ? throw new NumbersAwayException() : EntrySums.Sum(All);
    }

    /// <summary>Returns a copy that tracks changes while the id index is built from all pages.</summary>
    internal EntryPages AwaitingNumbers() => With(EntryNumbers.Awaited);

    /// <summary>Completes the id index with tables of the pages as of <see cref="AwaitingNumbers"/>.</summary>
    internal EntryPages With(EntryNumbers.Tables read) => With(_numbers?.With(read));

    /// <summary>Checks whether the id index was used since the last call.</summary>
    internal bool WereNumbersUsed() => _numbers?.WereUsed() == true;

    internal EntryPages WithoutNumbers() => With(default(EntryNumbers));

    private EntryPages With(EntryNumbers? numbers) =>
        ReferenceEquals(numbers, _numbers) ? this : new EntryPages(_pages, Count, numbers);

    private IEnumerable<DirectoryEntry> WithNumber(ulong number, Func<PageHead, IdRange> rangeOf) =>
        Search([number], rangeOf).SelectMany(page => page.WithNumber(number));

    /// <summary>Returns the pages that may contain one of the sorted ids.</summary>
    private List<EntryPage> Search(ulong[] numbers, Func<PageHead, IdRange> rangeOf)
    {
        var pages = new List<EntryPage>();
        foreach (var page in _pages)
        {
            if (!rangeOf(page.Head).HasAny(numbers))
                continue;
            if (pages.Count == MaxSearched)
                throw new NumbersAwayException();
            pages.Add(page);
        }
        if (pages.Exists(p => !p.IsHere))
            throw new PagesAwayException([.. pages.Where(p => !p.IsHere)]);
        return pages;
    }
}
