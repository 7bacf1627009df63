using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Lists a disk's pack items as if they were in the folders of their files.</summary>
internal static class PackedSurvey
{
    /// <summary>Lazily lists the folders. All versions of a file come together, to reveal conflicts.</summary>
    /// <returns>The folders, with null after each step within one.</returns>
    public static IEnumerable<FoundFolder?> Of(FolderDisk folders, PackReader packs)
    {
        var unsettled = DiskFault.Guard(packs.ListUnsettled).ToLookup(FolderNumberOf);
        var numbers = new SortedSet<ulong>([.. folders.Listing.ListFolders(), .. unsettled.Select(group => group.Key)]);
        using var items = packs.ListKept(default).GetEnumerator();
        for (var hasItem = items.MoveNext(); hasItem || numbers.Count > 0; )
        {
            if (hasItem)
                numbers.Add(FolderNumberOf(items.Current));
            var number = numbers.Min;
            numbers.Remove(number);
            var kept = new List<ReplicaRecord>();
            for (; hasItem && FolderNumberOf(items.Current) == number; hasItem = items.MoveNext())
            {
                kept.Add(items.Current);
                if (kept.Count % FolderListing.RecordsPerStep == 0)
                    yield return null;
            }

            using var steps = folders.Listing.Survey(number).GetEnumerator();
            while (steps.MoveNext() && steps.Current is null)
                yield return null;

            var found = steps.Current!;
            var waiting = unsettled[number].Where(record => IsUnsettled(packs, record.File, record.Open));
            yield return found with
            {
                Kept = [.. found.Kept.Concat(kept).DistinctBy(record => record.File)],
                Complete = [.. found.Complete, .. waiting],
                // Hide the part file of an interrupted unpack, because discarding it would also discard the item.
                Partial = [.. found.Partial.Where(part => !IsUnsettled(packs, part.File, part.Open))],
            };
        }
    }

    /// <summary>Lazily merges two sequences of records that are sorted by file id.</summary>
    public static IEnumerable<ReplicaRecord> Merge(IEnumerable<ReplicaRecord> some, IEnumerable<ReplicaRecord> others)
    {
        using var other = others.GetEnumerator();
        var hasOther = other.MoveNext();
        foreach (var record in some)
        {
            for (; hasOther && other.Current.File.Value <= record.File.Value; hasOther = other.MoveNext())
                if (other.Current.File != record.File)
                    yield return other.Current;
            yield return record;
        }
        for (; hasOther; hasOther = other.MoveNext())
            yield return other.Current;
    }

    private static ulong FolderNumberOf(ReplicaRecord record) => FolderPaths.FolderNumberOf(record.File);

    private static bool IsUnsettled(PackReader packs, FileId file, OpenId open) =>
        DiskFault.Guard(() => packs.FindUnsettled(file, open)) is not null;
}
