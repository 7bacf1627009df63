using Eos.Tests.Support;

namespace Eos.Tests.Unit.Growth;

/// <summary>The work that a listing or a background pass has caused.</summary>
/// <param name="Rows">The index rows, configuration rows and directory entries that were read.</param>
/// <param name="RoundTrips">The messages to directories, and the reads of indexes.</param>
/// <param name="Bytes">The bytes that were allocated, on any thread.</param>
internal readonly record struct Cost(long Rows, long RoundTrips, long Bytes)
{
    private static readonly AsyncLocal<Allocations?> Current = new(OnSwitch);

    [ThreadStatic]
    private static long _allocatedAtSwitch;

    public static async Task<Cost> MeasureAsync(NamespaceInMemory eos, Func<Task> work)
    {
        eos.SentMessages.Clear();
        var before = Read(eos);
        var allocations = new Allocations();
        Current.Value = allocations;
        await work();
        Current.Value = null;
        var after = Read(eos);
        return new(after.Rows - before.Rows, after.RoundTrips - before.RoundTrips, allocations.Bytes);
    }

    private static Cost Read(NamespaceInMemory eos) =>
        new(eos.EntriesRead + eos.Rows.RowsRead + eos.Instance.RowsRead, eos.SentMessages.Count + eos.Rows.Scans, 0);

    /// <summary>Runs whenever a thread enters or leaves the measured work, so that other tests do not count.</summary>
    private static void OnSwitch(AsyncLocalValueChangedArgs<Allocations?> change)
    {
        var allocated = GC.GetAllocatedBytesForCurrentThread();
        change.PreviousValue?.Add(allocated - _allocatedAtSwitch);
        _allocatedAtSwitch = allocated;
    }

    private sealed class Allocations
    {
        private long _bytes;

        public long Bytes => Interlocked.Read(ref _bytes);

        public void Add(long bytes) => Interlocked.Add(ref _bytes, bytes);
    }
}
