using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Reads all rows of a pack index in steps, to find corruption before a reader does. Rows from before format 5 are
/// compared with their frames and given checksums.
/// </summary>
internal sealed class PackScrub(PackLog log)
{
    private const int PagesPerStep = 20;

    private readonly PackReader _reader = new(log);

    /// <summary>Runs the first step before the disk is used. For a small index, that is the whole scrub.</summary>
    public static void VerifyAtBoot(PackIndex index)
    {
        for (var pages = 0; pages < PagesPerStep && index.IsFullyChecksummed; pages++)
            if (index.ScrubNextPage().Count == 0)
                return;
    }

    /// <summary>Scrubs the next pages. Returns true when the whole index has been read.</summary>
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
                break; // End the step early, because each row took a read from a pack.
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
                throw IRowFile.Damage("a row of the pack index does not match its pack");
            rows.ForEach(row => index.Rewrite(row.File));
        });
    }
}
