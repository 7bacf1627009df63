using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The space that a draft takes on its disk, and keeps free for its commit. Not thread-safe.</summary>
/// <param name="end">Where its records end.</param>
internal sealed class DraftSpace(IDraftShelf shelf, IDraftFile file, Func<long> end)
{
    /// <summary>More than is asked for is reserved: as much again, up to this.</summary>
    private const long MaxAhead = 4 << 20;

    /// <summary>Where the reserved space ends.</summary>
    private long _reserved;

    /// <summary>Bytes of the disk that are free beside the headroom.</summary>
    public ulong Room => shelf.Room;

    public bool IsReserved => _reserved > end();

    /// <summary>Reserves so many bytes behind the records. False: the disk has them not.</summary>
    public bool TryReserve(long bytes)
    {
        var from = Math.Max(_reserved, end());
        var missing = end() + bytes - from;
        if (missing <= 0)
            return true;
        var room = (long)Math.Min(shelf.Room, long.MaxValue);
        if (room < missing)
            return false;
        var wanted = missing + Math.Min(Math.Min(from + missing, MaxAhead), (room - missing) / 4);
        try
        {
            if (file.Reserve(from, wanted))
                _reserved = from + wanted;
            return true;
        }
        catch (DiskFault full) when (full.Why is Errno.NoSpace or Errno.QuotaExceeded)
        {
            return false; // another has been quicker
        }
    }

    /// <summary>Gives back all behind the records.</summary>
    public void Release()
    {
        _reserved = 0;
        file.Cut(end());
    }

    /// <summary>
    /// Makes a function that is told of each extent when it has been read for the last time, and frees its record when
    /// no other needs that. The draft is damaged from then on.
    /// </summary>
    public Action<DraftExtent> Consume(IEnumerable<DraftExtent> extents)
    {
        var uses = extents.CountBy(extent => extent.Record).ToDictionary();
        var needed = new SortedSet<long>(uses.Keys) { end() };
        var freedFrom = new Dictionary<long, long>();
        return extent =>
        {
            if (--uses[extent.Record] > 0)
                return;
            needed.Remove(extent.Record);
            var next = needed.GetViewBetween(extent.Record, end()).Min;
            // only whole blocks of the disk are freed, so the range joins the one before it
            var from = freedFrom.Remove(extent.Record, out var before) ? before : extent.Record;
            freedFrom[next] = Math.Min(from, freedFrom.GetValueOrDefault(next, from));
            var start = Math.Max(from, extent.Record - DraftLog.LargestBody);
            file.Free(start, Math.Min(next - start, 3 * DraftLog.LargestBody));
        };
    }
}
