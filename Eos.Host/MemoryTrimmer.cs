using System.Runtime.InteropServices;

namespace Eos.Host;

/// <summary>
/// Gives memory back while the node is idle. The collector alone keeps what the start and the last burst have used,
/// and lets heartbeats fill a young generation of the size of the processor's cache.
/// </summary>
internal sealed class MemoryTrimmer(TimeSpan interval)
{
    /// <summary>A node that allocates less is idle: this is some dozens of requests.</summary>
    private const long IdleBytesPerSecond = 1 << 20;

    /// <summary>In bytes. To compact more would stop the node for too long.</summary>
    private const long LargestHeap = 64 << 20;

    /// <summary>glibc keeps what the compiler and SQLite have freed. Null: another library.</summary>
    private static readonly MallocTrim? TrimNative = NativeLibrary.TryGetExport(
        NativeLibrary.GetMainProgramHandle(),
        "malloc_trim",
        out var address
    )
        ? Marshal.GetDelegateForFunctionPointer<MallocTrim>(address)
        : null;

    private long _allocated;
    private bool _isCompacted;

    private delegate int MallocTrim(nuint spareBytes);

    public enum Collection
    {
        None,
        Young,
        Whole,
    }

    /// <summary>Runs until it is disposed. Null: the interval is 0.</summary>
    public static IDisposable? Start(TimeSpan interval)
    {
        var trimmer = new MemoryTrimmer(interval);
        return interval == TimeSpan.Zero ? null : new Timer(_ => trimmer.Trim(), null, interval, interval);
    }

    /// <summary>What to collect at the end of an interval.</summary>
    /// <param name="allocated">Bytes since the start of the process.</param>
    /// <param name="heap">Bytes now, garbage included.</param>
    public Collection Decide(long allocated, long heap)
    {
        var isIdle = allocated - _allocated < IdleBytesPerSecond * interval.TotalSeconds;
        var wasCompacted = _isCompacted;
        _allocated = allocated;
        _isCompacted = isIdle && heap <= LargestHeap;
        if (!isIdle)
            return Collection.None;
        return _isCompacted && !wasCompacted ? Collection.Whole : Collection.Young;
    }

    private void Trim()
    {
        var collection = Decide(GC.GetTotalAllocatedBytes(), GC.GetTotalMemory(forceFullCollection: false));
        if (collection == Collection.None)
            return;
        if (collection == Collection.Whole)
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        else
            GC.Collect(1);
        TrimNative?.Invoke(0);
    }
}
