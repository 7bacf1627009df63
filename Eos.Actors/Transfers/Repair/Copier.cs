using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Writes a replica or stripe that is made from others. Large background work pauses for users.</summary>
internal static class Copier
{
    /// <summary>The copy is on stable storage when it returns; after a failure nothing is left of it.</summary>
    /// <param name="parts">Its bytes, in order.</param>
    /// <param name="finish">Gives the record of so many bytes with that checksum, or throws if they are wrong.</param>
    public static async Task<ReplicaRecord> StoreAsync(
        IFilesystemGate gate,
        RestoreJob job,
        (ulong Length, ChecksumType Sum) expected,
        IAsyncEnumerable<ReadOnlyMemory<byte>> parts,
        Func<ulong, Checksum, ReplicaRecord> finish
    )
    {
        var capability = job.Grant.Capability;
        OverwriteGuard.Check(gate, capability);
        using var upload = gate.Disk.BeginAnew(capability.File, capability.Open, expected.Length, expected.Sum);
        var at = 0L;
        var since = Throttle.Now;
        await foreach (var part in parts)
        {
            job.Cancel.ThrowIfCancellationRequested();
            upload.Write(part.Span, at);
            gate.Meter.Wrote(part.Length);
            at += part.Length;
            if (!capability.IsBackground || !job.IsLarge)
                continue;
            if (gate.Meter.Throttle.IsDue(since))
                upload.Sync(); // the pause follows the disk's time, and a user's sync finds no backlog
            since = await gate.Meter.Throttle.YieldAsync(since, job.Cancel);
        }

        var record = finish((ulong)at, upload.Sum());
        if (job.Gather is { } gather)
            await gather();
        await upload.CompleteAsync(record);
        return record;
    }
}
