using Eos.Fst;
using Eos.Kernel;
using Eos.Layouts;

namespace Eos.Transfers;

/// <summary>
/// Reads the local replica or stripe while it is updated. Each block is verified, and comes from the capability's
/// version or any later one, so only bytes that no update has touched are meaningful. Not thread-safe.
/// </summary>
internal sealed class ChangingReplica(IFilesystemGate gate, Capability capability) : IFileBytes
{
    /// <summary>How often a block is read again, which outlasts the merge of a large update.</summary>
    private const int MaxTries = 3000;
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(10);

    private readonly DiskLane _lane = gate.Meter.Scheduler.For(capability);
    private IStoredBytes? _stored;

    public ReplicaRecord Record { get; private set; } = null!;

    public long Length { get; } = LengthOf(capability.Content);

    public bool IsLocal => false;

    public bool ChecksBlocks => true;

    /// <summary>Returns the length of each replica or stripe of a file.</summary>
    public static long LengthOf(CapabilityContent content) =>
        content.Layout.IsCoded
            ? StripeGeometry.Of(content.Layout, content.Size ?? 0).StripeLength
            : (long)(content.Size ?? 0);

    public static async Task<IFileBytes> OpenAsync(
        IFilesystemGate gate,
        Capability capability,
        CancellationToken cancel
    )
    {
        var replica = new ChangingReplica(gate, capability);
        var head = await replica._lane.RunAsync(() => replica.Reopen().Head, cancel);
        replica.Record = head with { Size = (ulong)replica.Length, Checksum = Checksum.None };
        return replica;
    }

    public async ValueTask<int> ReadAsync(Memory<byte> into, long at, CancellationToken cancel)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                return await _lane.RunAsync(() => Read(tries == 1 ? _stored! : Reopen(), into.Span, at), cancel);
            }
            catch (DiskFault changed) when (changed.Why == Errno.Stale && tries < MaxTries)
            {
                if (tries > 1)
                    await gate.DelayAsync(RetryDelay, cancel);
            }
        }
    }

    public Task SwitchAfterMismatchAsync(EosException failure, CancellationToken cancel) => throw failure;

    public void ReportMismatch(EosException failure) { }

    public EosException Broken(string why) =>
        new(Errno.InputOutput, $"the copy of file {capability.File} is broken: {why}");

    public ValueTask DisposeAsync() => _lane.CloseAsync(_stored);

    private int Read(IStoredBytes stored, Span<byte> into, long at)
    {
        if ((ulong)at < stored.Head.Size)
            return stored.Read(into, at) is var read and > 0
                ? read
                : throw new DiskFault(Errno.InputOutput, Broken("it is truncated").Message);

        into.Clear(); // An update has truncated the file.
        return into.Length;
    }

    private IStoredBytes Reopen()
    {
        IStoredBytes current;
        try
        {
            current = gate.Disk.OpenCurrent(capability.File, capability.Open, capability.Generation);
        }
        catch (DiskFault missing) when (missing.Why == Errno.NoEntry)
        {
            // The next update may have been finalized between the two lookups.
            if (gate.Disk.OpenNewer(capability.File, capability.Generation) is not { } newer)
                throw;
            current = newer;
        }
        _stored?.Dispose();
        return _stored = current;
    }
}
