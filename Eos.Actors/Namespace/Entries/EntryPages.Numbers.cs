using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Entries by number, and their sums. A page knows the least and the greatest number that it has, so where names come
/// in the order of numbers few pages are looked at. Where they do not, and nearly every page might have the number,
/// <see cref="EntryNumbers"/> are needed: <see cref="NumbersAwayException"/>.
/// </summary>
public sealed partial class EntryPages
{
    /// <summary>Pages that are looked through for numbers.</summary>
    private const int MaxSearched = 4;

    /// <summary>Null: nobody has needed them lately.</summary>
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

    /// <summary>Those of the files that are here and have a replica on that filesystem.</summary>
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

    /// <summary>What all entries come to, counted from the entries themselves.</summary>
    public EntrySums Sums()
    {
        if (_numbers is { IsRead: true })
            return _numbers.Sums();
        return _pages.Count > MaxSearched ? throw new NumbersAwayException() : EntrySums.Sum(All);
    }

    /// <summary>
    /// The same entries, which from now on note what changes; what was read from all of their pages is to follow.
    /// </summary>
    internal EntryPages AwaitingNumbers() => With(EntryNumbers.Awaited);

    /// <summary>All pages were read, as they were at <see cref="AwaitingNumbers"/>.</summary>
    internal EntryPages With(EntryNumbers.Tables read) => With(_numbers?.With(read));

    /// <summary>Since this was last asked.</summary>
    internal bool WereNumbersUsed() => _numbers?.WereUsed() == true;

    internal EntryPages WithoutNumbers() => With(default(EntryNumbers));

    private EntryPages With(EntryNumbers? numbers) =>
        ReferenceEquals(numbers, _numbers) ? this : new EntryPages(_pages, Count, numbers);

    private IEnumerable<DirectoryEntry> WithNumber(ulong number, Func<PageHead, IdRange> rangeOf) =>
        Search([number], rangeOf).SelectMany(page => page.WithNumber(number));

    /// <summary>The pages that may have one of the numbers, which are sorted.</summary>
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
