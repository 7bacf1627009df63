using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Reads a replica or stripe of this server in its disk's turns. On a slow disk, a stream reads ahead, so that many
/// streams do not cost a seek for each block. Not thread-safe.
/// </summary>
internal sealed class LocalReplica(IStoredBytes stored, DiskLane lane) : IDisposable
{
    /// <summary>The buffer memory of all readers of the process, beyond which none reads ahead.</summary>
    private static readonly long MaxBufferedBytes = ProcessLimits.Memory / 16;

    private static long _bufferedBytes;

    /// <summary>The last disk call. Until it ends, the buffer and the file belong to it.</summary>
    private Task _fetch = Task.CompletedTask;
    private byte[] _buffer = [];
    private ByteSpan _buffered;

    public ReplicaRecord Head => stored.Head;

    /// <summary>Opens the grant's version, also after appends, or else a newer one. This is a disk call.</summary>
    public static IStoredBytes OpenVersion(IFilesystemGate gate, ChainGrant grant) =>
        SelectVersion(Open(gate, grant), grant.Capability);

    /// <summary>Like <see cref="OpenVersion"/>, but returns null instead of making a disk call.</summary>
    public static IStoredBytes? TakeIdleVersion(IFilesystemGate gate, ChainGrant grant) =>
        IdleFor(gate, grant)?.Take(grant.Capability) is { } idle ? SelectVersion(idle, grant.Capability) : null;

    /// <summary>Opens the grant's version, or a newer one. This is a disk call.</summary>
    public static IStoredBytes Open(IFilesystemGate gate, ChainGrant grant) =>
        IdleFor(gate, grant) is { } idle
            ? idle.Take(grant.Capability) ?? idle.Open(grant.Capability, () => OpenStored(gate, grant))
            : OpenStored(gate, grant);

    /// <summary>Reads at the offset, and returns 0 at the end. Throws <see cref="DiskFault"/>.</summary>
    /// <param name="end">The offset up to which the caller expects to read on.</param>
    /// <param name="isAbortable">Whether cancellation must end the read even if the disk hangs.</param>
    public async ValueTask<int> ReadAsync(
        Memory<byte> into,
        long at,
        long end,
        bool isAbortable,
        CancellationToken cancel
    )
    {
        if (stored is PackedItem inMemory)
            return inMemory.Read(into.Span, at);

        await _fetch.WhenEndedAsync().WaitAsync(cancel);
        if (at >= _buffered.First && at < _buffered.End)
            return Take(into.Span, at);

        var readsAhead = lane.Scheduler.IsSlow && Volatile.Read(ref _bufferedBytes) < MaxBufferedBytes;
        var length = (int)Math.Min(readsAhead ? Math.Max(end - at, into.Length) : into.Length, DiskLane.TurnBytes);
        if (length <= into.Length && !isAbortable)
            return await lane.RunAsync(() => Fill(into.Span[..length], at), cancel);

        _fetch = lane.Start(() => Fetch(at, length), cancel);
        await _fetch.WaitAsync(cancel);
        return Take(into.Span, at);
    }

    public void Dispose() => _ = CloseAsync();

    /// <summary>Returns null for a pinned read, and for repairs, which must see what is on the disk.</summary>
    private static IdleReplicas? IdleFor(IFilesystemGate gate, ChainGrant grant) =>
        grant is { Pin: null, Capability.IoClass: IoClass.Client } ? gate.Disk.Idle : null;

    private static IStoredBytes SelectVersion(IStoredBytes stored, Capability capability)
    {
        if (stored.Head.Generation <= capability.Generation || capability.Content.Size is null)
            return stored;
        var version = StoredBytesRules.RecordOf(capability, capability.Modified ?? stored.Head.Modified);
        return OlderVersion.Select(stored, version);
    }

    private static IStoredBytes OpenStored(IFilesystemGate gate, ChainGrant grant)
    {
        var capability = grant.Capability;
        try
        {
            return gate.Meter.Pins.Open(grant)
                ?? gate.Disk.OpenCurrent(capability.File, capability.Open, capability.Generation);
        }
        catch (DiskFault missing) when (missing.Why == Errno.NoEntry)
        {
            if (gate.Disk.OpenNewer(capability.File, capability.Generation) is { } justUpdated)
                return justUpdated;
            throw;
        }
    }

    private async Task CloseAsync()
    {
        await _fetch.WhenEndedAsync();
        ReplaceBuffer([]);
        stored.Dispose();
    }

    private void Fetch(long at, int length)
    {
        ReplaceBuffer(ArrayPool<byte>.Shared.Rent(length));
        _buffered = new ByteSpan(at, Fill(_buffer.AsSpan(0, length), at));
    }

    private int Fill(Span<byte> into, long at)
    {
        var done = 0;
        try
        {
            while (done < into.Length && stored.Read(into[done..], at + done) is var read and > 0)
                done += read;
        }
        catch (DiskFault) when (done > 0)
        {
            // The read that begins at the bad block reports it.
        }
        return done;
    }

    private int Take(Span<byte> into, long at)
    {
        var count = (int)Math.Min(into.Length, _buffered.End - at);
        _buffer.AsSpan((int)(at - _buffered.First), count).CopyTo(into);
        if (at + count == _buffered.End)
            ReplaceBuffer([]);
        return count;
    }

    private void ReplaceBuffer(byte[] next)
    {
        Interlocked.Add(ref _bufferedBytes, next.Length - _buffer.Length);
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = next;
        _buffered = default;
    }
}
