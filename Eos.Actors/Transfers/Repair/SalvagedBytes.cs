using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// A repair source for a file with no intact replica. Each block comes from the first replica that can read it,
/// starting with the damaged local one. The repair verifies the result with the file checksum.
/// </summary>
internal sealed class SalvagedBytes(IFilesystemGate gate, IPeers peers, ChainGrant grant) : IPeerBytes
{
    private readonly DiskLane _lane = gate.Meter.Scheduler.For(grant.Capability);
    private IStoredBytes? _local;
    private BlockHoles _holes = BlockHoles.None;
    private long _offset;

    public Instant Modified { get; private set; }

    public int? Stripe => null;

    BlockHoles IPeerBytes.Holes => _holes;

    public async ValueTask<int> ReadAsync(Memory<byte> into, CancellationToken cancel)
    {
        var leftInFile = (long)(grant.Capability.Content.Size ?? 0) - _offset;
        var leftInBlock = BlockTable.UsualBlockSize - (_offset % BlockTable.UsualBlockSize);
        var block = into[..(int)Math.Min(into.Length, Math.Min(leftInFile, leftInBlock))];
        if (!block.IsEmpty && !await _lane.RunAsync(() => TryReadLocal(block.Span), cancel))
            await ReadRemoteAsync(block, cancel);
        _offset += block.Length;
        return block.Length;
    }

    public void Dispose() => _local?.Dispose();

    private bool TryReadLocal(Span<byte> block)
    {
        try
        {
            if (_offset == 0)
                _local ??= gate.Disk.Open(grant.Capability.File, grant.Capability.Open);
            _holes = _local?.Head.Blocks?.Holes ?? BlockHoles.None;

            // Without block checksums, damage can't be located.
            if (_local?.Head.Blocks is null || _local.Read(block, _offset) < block.Length)
                return false;
            Modified = _local.Head.Modified;
            return true;
        }
        catch (DiskFault)
        {
            return false; // Another replica may have the block.
        }
    }

    private async Task ReadRemoteAsync(Memory<byte> block, CancellationToken cancel)
    {
        foreach (var source in grant.Others.Where(other => other.Place.Fs != gate.Id))
        {
            if (await TryReadRemoteAsync(source, block, cancel))
                return;
        }
        throw new PeerFault(gate.Id, Errno.InputOutput, $"no replica can read the block at byte {_offset}");
    }

    private async Task<bool> TryReadRemoteAsync(ChainGrant source, Memory<byte> block, CancellationToken cancel)
    {
        try
        {
            using var bytes = await peers.ReadPartAsync(source, new ByteSpan(_offset, block.Length), cancel);
            Modified = bytes.Modified;
            while (!block.IsEmpty && await bytes.ReadAsync(block, cancel) is > 0 and var read)
                block = block[read..];
            return block.IsEmpty;
        }
        catch (PeerFault)
        {
            return false;
        }
    }
}
