namespace Eos.Fst;

/// <summary>An open file that consists of segments. It has one of them open at a time. Thread-safe.</summary>
internal sealed class SegmentedFile(SegmentFolder folder, FileAccess access) : IVolumeFile
{
    private readonly Lock _lock = new();
    private IVolumeFile? _segment;
    private long _start;
    private bool _isDirty;
    private bool _isClosed;

    /// <summary>The error of a sync. A second attempt would succeed without storing the data.</summary>
    private DiskFault? _syncFailure;

    public long Length => folder.Length;

    /// <remarks>The data ends early at a segment that is missing or too short, as in a truncated file.</remarks>
    public int Read(Span<byte> into, long at)
    {
        using var alone = _lock.EnterScope();
        var done = 0;
        while (done < into.Length && ReadSegment(into[done..], at + done) is > 0 and var read)
            done += read;
        return done;
    }

    public void Write(ReadOnlySpan<byte> bytes, long at)
    {
        using var alone = _lock.EnterScope();
        foreach (var (segment, offset, length) in PiecesOf(at, bytes.Length))
        {
            _isDirty = true;
            segment.Write(bytes[..(int)length], offset);
            bytes = bytes[(int)length..];
        }
    }

    public void SetLength(long length)
    {
        using var alone = _lock.EnterScope();
        folder.RemoveFrom(length);
        Select(folder.Starts[^1]).SetLength(length - _start);
        _isDirty = true;
    }

    /// <remarks>The last segment may have been attached with unsynced data.</remarks>
    public void Sync()
    {
        using var alone = _lock.EnterScope();
        Select(folder.Starts[^1]);
        SyncSegment();
        folder.Sync();
    }

    public bool Reserve(long at, long length)
    {
        using var alone = _lock.EnterScope();
        return PiecesOf(at, length).All(piece => piece.Segment.Reserve(piece.Offset, piece.Length));
    }

    public long PrepareOverwrite(long at, long length)
    {
        using var alone = _lock.EnterScope();
        return PiecesOf(at, length).Sum(piece => piece.Segment.PrepareOverwrite(piece.Offset, piece.Length));
    }

    public void Free(long at, long length)
    {
        using var alone = _lock.EnterScope();
        foreach (var piece in PiecesOf(at, length))
            piece.Segment.Free(piece.Offset, piece.Length);
    }

    /// <remarks>Only the open segment has unsynced data.</remarks>
    public void StartWriteBack(long at, long length)
    {
        using var alone = _lock.EnterScope();
        _segment?.StartWriteBack(Math.Max(0, at - _start), length);
    }

    /// <summary>Clones all segments to the end of another file, or none of them.</summary>
    public bool TryCloneInto(IVolumeFile target, long at)
    {
        using var alone = _lock.EnterScope();
        if (folder.Starts.All(start => target.TryClone(Select(start), at + start)))
            return true;
        target.SetLength(at);
        return false;
    }

    public void Dispose()
    {
        using var alone = _lock.EnterScope();
        if (_isClosed)
            return;
        _isClosed = true;
        _segment?.Dispose();
        folder.Dispose();
    }

    private int ReadSegment(Span<byte> into, long at)
    {
        var (start, end) = folder.Find(at);
        try
        {
            return Select(start).Read(into[..(int)Math.Min(into.Length, end - at)], at - start);
        }
        catch (FileNotFoundException)
        {
            return 0;
        }
    }

    private IEnumerable<(IVolumeFile Segment, long Offset, long Length)> PiecesOf(long at, long length)
    {
        for (var limit = at + length; at < limit; )
        {
            var (start, end) = folder.Find(at);
            yield return (Select(start), at - start, Math.Min(end, limit) - at);
            at = end;
        }
    }

    private IVolumeFile Select(long start)
    {
        ObjectDisposedException.ThrowIf(_isClosed, this);
        if (_segment is not null && _start == start)
            return _segment;
        if (_isDirty)
            SyncSegment(); // A later handle might not be told of a failed writeback.

        var next = folder.Open(start, access);
        _segment?.Dispose();
        _start = start;
        return _segment = next;
    }

    private void SyncSegment()
    {
        if (_syncFailure is { } earlier)
            throw new DiskFault(earlier.Why, earlier.Message, earlier);
        try
        {
            _segment!.Sync();
            _isDirty = false;
        }
        catch (IOException failure)
        {
            throw _syncFailure = DiskFault.From(failure);
        }
    }
}
