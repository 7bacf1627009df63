using System.Runtime.InteropServices;

namespace Eos.Host;

/// <summary>
/// Returns memory to the OS while the node is idle. Otherwise the GC keeps the memory used at startup and by the last
/// burst, and heartbeats fill a young generation as large as the CPU cache.
/// </summary>
internal sealed class MemoryTrimmer(TimeSpan interval)
{
    /// <summary>The allocation rate below which a node is idle. It equals a few dozen requests per second.</summary>
    private const long IdleBytesPerSecond = 1 << 20;

    /// <summary>The bytes that an idle node allocates between two collections, each of which takes CPU time.</summary>
    private const long MinGarbage = 8 << 20;

    /// <summary>The max heap size to compact, in bytes. A larger heap would pause the node for too long.</summary>
    private const long MaxCompactedHeapSize = 64 << 20;

    /// <summary><c>malloc_trim</c>, which releases memory freed by the JIT and SQLite. Null without glibc.</summary>
    private static readonly MallocTrim? TrimNative = NativeLibrary.TryGetExport(
        NativeLibrary.GetMainProgramHandle(),
        "malloc_trim",
        out var address
    )
        ? Marshal.GetDelegateForFunctionPointer<MallocTrim>(address)
        : null;

    private long _allocated;
    private long _allocatedAtCollection;
    private bool _isCompacted;

    private delegate int MallocTrim(nuint spareBytes);

    public enum Collection
    {
        None,
        Young,
        Whole,
    }

    /// <summary>Starts trimming until the result is disposed. Returns null if the interval is 0.</summary>
    public static IDisposable? Start(TimeSpan interval)
    {
        var trimmer = new MemoryTrimmer(interval);
        return interval == TimeSpan.Zero ? null : new Timer(_ => trimmer.Trim(), null, interval, interval);
    }

    /// <summary>Chooses the garbage collection to run at the end of an interval.</summary>
    /// <param name="allocated">The bytes allocated since the process started.</param>
    /// <param name="heap">The current heap size in bytes, including garbage.</param>
    public Collection Decide(long allocated, long heap)
    {
        var isIdle = allocated - _allocated < IdleBytesPerSecond * interval.TotalSeconds;
        var wasCompacted = _isCompacted;
        _allocated = allocated;
        _isCompacted = isIdle && heap <= MaxCompactedHeapSize;
        var compacts = _isCompacted && !wasCompacted;
        if (!compacts && (!isIdle || allocated - _allocatedAtCollection < MinGarbage))
            return Collection.None;

        _allocatedAtCollection = allocated;
        return compacts ? Collection.Whole : Collection.Young;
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
