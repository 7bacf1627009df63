using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Writes a replica or stripe built from other copies. Large background jobs yield to client I/O.</summary>
internal static class Copier
{
    /// <summary>Stores the copy durably. A failure leaves nothing on disk.</summary>
    /// <param name="parts">The data in order, with the holes that the source reports.</param>
    /// <param name="finish">Creates the record for a size and checksum, or throws if they are wrong.</param>
    public static async Task<ReplicaRecord> StoreAsync(
        IFilesystemGate gate,
        RestoreJob job,
        (ulong Length, ChecksumType Sum) expected,
        IAsyncEnumerable<(ReadOnlyMemory<byte> Bytes, BlockHoles Holes)> parts,
        Func<ulong, Checksum, ReplicaRecord> finish
    )
    {
        var capability = job.Grant.Capability;
        OverwriteGuard.Check(gate, capability);

        // The first part lists the holes, which need no free space.
        await using var source = parts.GetAsyncEnumerator();
        var hasPart = await source.MoveNextAsync();
        var stored = hasPart ? expected.Length - source.Current.Holes.BytesSavedIn(expected.Length) : 0;
        using var upload = gate.Disk.BeginAnew(capability.File, capability.Open, stored, expected.Sum);
        var at = 0L;
        var inHole = 0;
        var since = Throttle.Now;
        for (; hasPart; hasPart = await source.MoveNextAsync())
        {
            var (part, holes) = source.Current;
            job.Cancel.ThrowIfCancellationRequested();
            if (holes.Runs.IsEmpty && inHole == 0)
                upload.Write(part.Span, at);
            else
                inHole = WriteSparse(upload, part.Span, at, holes, inHole);
            gate.Meter.Wrote(part.Length);
            at += part.Length;
            if (!capability.IsBackground || !job.IsLarge)
                continue;
            if (gate.Meter.Throttle.IsDue(since))
                upload.Sync(); // Makes the pause reflect disk time, and spares client syncs a backlog.
            since = await gate.Meter.Throttle.YieldAsync(since, job.Cancel);
        }

        if (inHole > 0)
            upload.Write(new byte[inHole], at - inHole);
        var record = finish((ulong)at, upload.Sum());
        if (job.Gather is { } gather)
            await gather();
        await gate.Meter.Scheduler.For(capability).CompleteAsync(upload, record);
        return record;
    }

    /// <summary>Writes data, making a hole only once all its zeros have arrived, as parts end anywhere.</summary>
    /// <param name="inHole">The number of unwritten zeros before the offset.</param>
    /// <returns>The new number of unwritten zeros.</returns>
    private static int WriteSparse(IResumableUpload to, ReadOnlySpan<byte> bytes, long at, BlockHoles holes, int inHole)
    {
        while (!bytes.IsEmpty)
        {
            var (block, inBlock) = Math.DivRem(at, BlockTable.UsualBlockSize);
            var piece = bytes[..(int)Math.Min(bytes.Length, BlockTable.UsualBlockSize - inBlock)];
            if (inHole == inBlock && holes.CountFrom(block) > 0 && !piece.ContainsAnyExcept((byte)0))
                inHole += piece.Length;
            else
            {
                if (inHole > 0)
                    to.Write(new byte[inHole], at - inHole);
                to.Write(piece, at);
                inHole = 0;
            }

            at += piece.Length;
            bytes = bytes[piece.Length..];
            if (inHole < BlockTable.UsualBlockSize)
                continue;
            to.WriteHole(at - inHole);
            inHole = 0;
        }
        return inHole;
    }
}
