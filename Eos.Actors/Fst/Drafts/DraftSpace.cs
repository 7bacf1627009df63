using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Manages the disk space that a draft uses and reserves for its commit. Not thread-safe.</summary>
/// <param name="end">Returns the end offset of the draft's records.</param>
internal sealed class DraftSpace(IDraftStore store, IDraftFile file, DraftData data, Func<long> end)
{
    /// <summary>The max number of extra bytes to reserve. Up to this limit, the reservation doubles.</summary>
    private const long MaxAhead = 4 << 20;

    /// <summary>The end offset of the reserved space.</summary>
    private long _reserved;

    /// <summary>The disk's free bytes, excluding the headroom.</summary>
    public ulong FreeBytes => store.FreeBytes;

    public bool IsReserved => _reserved > end();

    /// <summary>Reserves the given bytes after the records. Returns false if the disk lacks the space.</summary>
    public bool TryReserve(long bytes)
    {
        var from = Math.Max(_reserved, end());
        var missing = end() + bytes - from;
        if (missing <= 0)
            return true;
        var free = store.FreeBytes;
        if (free < (ulong)missing && store.TryRefreshFreeBytes())
            free = store.FreeBytes;
        var room = (long)Math.Min(free, long.MaxValue);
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
            return false; // Another writer took the space first.
        }
    }

    /// <summary>Releases all space reserved after the records.</summary>
    public void Release()
    {
        _reserved = 0;
        file.Truncate(end());
    }

    /// <summary>
    /// Returns a callback to invoke after the last read of each extent. It frees the space of records that no extent
    /// needs any more, which leaves the draft unusable.
    /// </summary>
    /// <param name="extents">The extents of a whole file, which are read in order.</param>
    public Action<DraftExtent> Consume(IEnumerable<DraftExtent> extents)
    {
        data.Dispose(); // An earlier attempt may have linked it.
        var uses = extents.CountBy(extent => extent.Record).ToDictionary();
        var needed = new SortedSet<long>(uses.Keys) { end() };
        var freedFrom = new Dictionary<long, long>();
        return extent =>
        {
            if (--uses[extent.Record] > 0)
                return;
            if (extent.PieceLength > 0)
                data.FreeUpTo(extent.End);
            needed.Remove(extent.Record);
            var next = needed.GetViewBetween(extent.Record, end()).Min;
            // Only whole disk blocks can be freed, so merge the range with the one freed before it.
            var from = freedFrom.Remove(extent.Record, out var before) ? before : extent.Record;
            freedFrom[next] = Math.Min(from, freedFrom.GetValueOrDefault(next, from));
            var start = Math.Max(from, extent.Record - DraftLog.MaxBodySize);
            file.Free(start, Math.Min(next - start, 3 * DraftLog.MaxBodySize));
        };
    }
}
