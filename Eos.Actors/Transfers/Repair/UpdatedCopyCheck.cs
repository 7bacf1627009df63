using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Checks a local copy that differs from a capability because the file has been updated since. Its blocks are verified
/// in whatever version they have when they are read.
/// </summary>
internal sealed class UpdatedCopyCheck(IFilesystemGate gate, Capability capability)
{
    /// <summary>Returns null unless the directory confirms the updates, so that the copy is not ahead of it.</summary>
    public async Task<CopyCheckResult?> RunAsync(bool whole, Pacer pacer, CancellationToken cancel)
    {
        var lane = gate.Meter.Scheduler.For(capability);
        if (await lane.RunAsync(FindUpdatedRecord, cancel) is not { } local)
            return null;
        if (
            await FileQuery.AskAsync(gate, capability) is not { File.Content: var content }
            || content.Generation <= capability.Generation
            || content.Generation < local.Generation
            || content.Layout != capability.Content.Layout
            || !content.Locations.Contains(gate.Id)
        )
            return null;

        var result = new CopyCheckResult(CopyFault.None, local.Stripe?.Index)
        {
            Length = local.Size,
            HoleBytes = local.Blocks?.Holes.BytesSavedIn(local.Size) ?? 0,
        };
        try
        {
            await using var copy = await ChangingReplica.OpenAsync(gate, capability, cancel);
            using var buffer = MemoryPool<byte>.Shared.Rent(DiskLane.TurnBytes);
            for (var at = 0L; whole && at < (long)local.Size; )
            {
                var read = await copy.ReadAsync(buffer.Memory, at, cancel);
                gate.Meter.Read(read);
                await pacer.WentAsync(read, cancel);
                at += read;
            }
            return result;
        }
        catch (DiskFault fault)
        {
            return fault.Why is Errno.Stale or Errno.TryAgain
                ? throw new EosException(Errno.TryAgain, fault.Message)
                : result with
                {
                    Fault = content.Layout.IsCoded ? CopyFault.Stripe : CopyFault.DiskChecksum,
                };
        }
    }

    /// <summary>Returns null unless the copy has taken, or is just taking, a later update.</summary>
    private ReplicaRecord? FindUpdatedRecord()
    {
        try
        {
            var isMerging = gate.Disk.IsMerging(capability.File);
            var record = gate.Disk.FindRecord(capability.File);
            return isMerging || record?.Generation > capability.Generation ? record : null;
        }
        catch (DiskFault)
        {
            return null;
        }
    }
}
