using Eos.Kernel;
using Eos.Tests.Support.Raft;

namespace Eos.Tests.Support.Files;

/// <summary>The contents of a simulated file, as cached pages and as stored pages that survive a power cut.</summary>
internal sealed class SimInode
{
    public const int PageSize = 4096;

    /// <summary>Cached pages. Clean ones share their array with <see cref="_stored"/>; holes have none.</summary>
    private Dictionary<long, byte[]> _cached = [];
    private Dictionary<long, byte[]> _stored = [];
    private readonly SortedSet<long> _dirty = [];
    private readonly HashSet<long> _reserved = [];

    /// <summary>The pages whose space belongs to the disk, so that a write to them takes new space.</summary>
    private readonly HashSet<long> _shared = [];
    private long _storedLength;

    /// <summary>The min length of the file since the last sync.</summary>
    private long _shortest;

    public long Length { get; private set; }

    public Instant Changed { get; set; }

    /// <summary>The volume of the process that holds the exclusive lock.</summary>
    public SimVolume? LockedBy { get; set; }

    public long Space => (long)(_cached.Count + _reserved.Count - _shared.Count) * PageSize;

    public long SpaceMissing(long at, long length) => PagesOf(at, length).Count(IsHole) * (long)PageSize;

    public long SpaceShared(long at, long length) =>
        _shared.Count == 0 ? 0 : PagesOf(at, length).Count(_shared.Contains) * (long)PageSize;

    /// <summary>Syncs and shares all pages. Returns the bytes that <see cref="Space"/> no longer counts.</summary>
    public long Share()
    {
        Sync();
        var before = Space;
        _shared.UnionWith(_cached.Keys);
        return before - Space;
    }

    /// <summary>Appends the shared pages of another file at a page boundary, which takes no space.</summary>
    public void Clone(SimInode source, long at)
    {
        SetLength(at);
        foreach (var (page, bytes) in source._cached)
        {
            Write(bytes, at + (page * PageSize));
            _shared.Add((at / PageSize) + page);
        }
        Length = at + source.Length;
    }

    public void Reserve(long at, long length) => _reserved.UnionWith([.. PagesOf(at, length).Where(IsHole)]);

    public int Read(Span<byte> into, long at)
    {
        var count = (int)Math.Clamp(Length - at, 0, into.Length);
        for (var done = 0; done < count; )
        {
            var (page, inPage) = Math.DivRem(at + done, PageSize);
            var piece = into.Slice(done, (int)Math.Min(count - done, PageSize - inPage));
            if (_cached.TryGetValue(page, out var bytes))
                bytes.AsSpan((int)inPage, piece.Length).CopyTo(piece);
            else
                piece.Clear();
            done += piece.Length;
        }
        return count;
    }

    public void Write(ReadOnlySpan<byte> bytes, long at)
    {
        while (!bytes.IsEmpty)
        {
            var (page, inPage) = Math.DivRem(at, PageSize);
            var piece = bytes[..(int)Math.Min(bytes.Length, PageSize - inPage)];
            piece.CopyTo(Dirty(page).AsSpan((int)inPage));
            bytes = bytes[piece.Length..];
            at += piece.Length;
            Length = Math.Max(Length, at);
        }
    }

    public void SetLength(long length)
    {
        if (length < Length && length % PageSize != 0 && _cached.ContainsKey(length / PageSize))
            Dirty(length / PageSize).AsSpan((int)(length % PageSize)).Clear();
        Cut(_cached, length);
        _dirty.RemoveWhere(page => page * PageSize >= length);
        _reserved.RemoveWhere(page => page * PageSize >= length);
        _shared.RemoveWhere(page => page * PageSize >= length);
        _shortest = Math.Min(_shortest, length);
        Length = length;
    }

    /// <summary>Punches a hole: zeroes the range and frees the whole pages within it.</summary>
    public void Free(long at, long length)
    {
        Write(new byte[Math.Clamp(Length - at, 0, length)], at);
        foreach (
            var page in PagesOf(at, length).Where(page => page * PageSize >= at && (page + 1) * PageSize <= at + length)
        )
        {
            _cached.Remove(page);
            _stored.Remove(page);
            _dirty.Remove(page);
        }
    }

    public void Sync() => WriteOut(() => true, resizes: true);

    /// <summary>Fails a sync as Linux does: unwritten pages become clean, so no later sync stores them.</summary>
    public void FailSync(SimRandom chances) => WriteOut(() => chances.Chance(0.5), resizes: true);

    /// <summary>Syncs and drops the page cache, so that later reads return what is on disk.</summary>
    public void Forget()
    {
        Sync();
        _cached = new(_stored);
    }

    /// <summary>Simulates a power cut, which stores random dirty pages and possibly the new length.</summary>
    public void CutPower(SimRandom chances)
    {
        var share = chances.Unit();
        WriteOut(() => chances.Chance(share), resizes: chances.Chance(0.5));
        _cached = new(_stored);
        _reserved.Clear();
        _shared.IntersectWith(_cached.Keys);
        Length = long.MaxValue;
        SetLength(_storedLength);
        Sync();
    }

    /// <summary>Corrupts one byte, as a media error would.</summary>
    public void Flip(long at)
    {
        var page = at / PageSize;
        var bytes = _cached.GetValueOrDefault(page)?.ToArray() ?? new byte[PageSize];
        bytes[at % PageSize] ^= 0x20;
        _cached[page] = bytes;
        if (!_dirty.Contains(page))
            _stored[page] = bytes;
    }

    /// <summary>Checks whether an offset was written. A hole cannot be damaged.</summary>
    public bool HasSector(long at) => _cached.ContainsKey(at / PageSize);

    private static IEnumerable<long> PagesOf(long at, long length)
    {
        for (var page = at / PageSize; length > 0 && page * PageSize < at + length; page++)
            yield return page;
    }

    private static void Cut(Dictionary<long, byte[]> pages, long length)
    {
        foreach (var page in pages.Keys.Where(page => page * PageSize >= length).ToList())
            pages.Remove(page);
    }

    private bool IsHole(long page) => !_cached.ContainsKey(page) && !_reserved.Contains(page);

    private byte[] Dirty(long page)
    {
        _reserved.Remove(page);
        _shared.Remove(page);
        if (_dirty.Add(page))
            _cached[page] = _cached.GetValueOrDefault(page)?.ToArray() ?? new byte[PageSize];
        return _cached[page];
    }

    private void WriteOut(Func<bool> isStored, bool resizes)
    {
        if (resizes)
        {
            Cut(_stored, _shortest);
            _storedLength = _shortest = Length;
        }
        foreach (var page in _dirty.Where(_ => isStored()))
            _stored[page] = _cached[page];
        _dirty.Clear();
    }
}
