namespace Eos.Host.Resp;

/// <summary>Tracks the total memory that all connections use for one purpose.</summary>
/// <param name="freed">Called when memory is released.</param>
internal sealed class RespMemoryPool(Action? freed = null)
{
    private long _bytes;

    public long Bytes => Interlocked.Read(ref _bytes);

    public void Add(long bytes)
    {
        Interlocked.Add(ref _bytes, bytes);
        if (bytes < 0)
            freed?.Invoke();
    }

    /// <summary>Adds the bytes unless the total would exceed the max. Always succeeds on an empty pool.</summary>
    public bool TryTake(long bytes, long max)
    {
        while (true)
        {
            var seen = Bytes;
            if (seen > 0 && seen + bytes > max)
                return false;
            if (Interlocked.CompareExchange(ref _bytes, seen + bytes, seen) == seen)
                return true;
        }
    }
}

/// <summary>
/// Tracks one connection's share of a memory pool. The share is released when the connection closes, as is any memory
/// that a late reply adds afterwards.
/// </summary>
internal sealed class RespMemoryShare(RespMemoryPool pool)
{
    private long _bytes;
    private volatile bool _closed;

    public long Bytes => Interlocked.Read(ref _bytes);

    public void Add(long bytes)
    {
        if (bytes == 0)
            return;
        Interlocked.Add(ref _bytes, bytes);
        pool.Add(bytes);
        if (_closed)
            ReleaseAll();
    }

    public bool TryTake(long bytes, long max)
    {
        if (!pool.TryTake(bytes, max))
            return false;
        Interlocked.Add(ref _bytes, bytes);
        if (_closed)
            ReleaseAll();
        return true;
    }

    public void Close()
    {
        _closed = true;
        ReleaseAll();
    }

    private void ReleaseAll() => pool.Add(-Interlocked.Exchange(ref _bytes, 0));
}
