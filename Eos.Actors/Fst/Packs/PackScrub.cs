using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Reads all rows of a disk's index in steps, so that damage is found before a reader meets it. Rows from before format
/// 5 are compared with their frames, and get checksums.
/// </summary>
internal sealed class PackScrub(PackLog log)
{
    private const int PagesPerStep = 20;

    private readonly PackReader _reader = new(log);

    /// <summary>Takes the first step before anything is served. For a small index that is the whole scrub.</summary>
    public static void VerifyAtBoot(PackIndex index)
    {
        for (var pages = 0; pages < PagesPerStep && index.IsFullyChecksummed; pages++)
            if (index.ScrubNextPage().Count == 0)
                return;
    }

    /// <summary>True: the whole index is read.</summary>
    public bool Step()
    {
        for (var pages = 0; pages < PagesPerStep; pages++)
        {
            var (rows, hasChecksums) = log.Use(index => (index.ScrubNextPage(), index.IsFullyChecksummed));
            if (rows.Count == 0)
            {
                log.StoreIndex();
                return true;
            }
            if (!hasChecksums)
            {
                AddChecksums(rows);
                break; // that has taken a read of a pack for each row
            }
        }
        return false;
    }

    private void AddChecksums(List<(FileId File, ItemPlace Place)> rows)
    {
        var suspects = rows.OrderBy(row => (row.Place.Pack, row.Place.Offset))
            .Where(row => _reader.ReadRecord(row.File, row.Place)?.Size != (ulong)row.Place.Size)
            .ToList();
        log.Use(index =>
        {
            if (suspects.Exists(row => index.Find(row.File) == row.Place))
                throw IRowFile.Damage("a row of the index of packs does not match its pack");
            rows.ForEach(row => index.Rewrite(row.File));
        });
    }
}
