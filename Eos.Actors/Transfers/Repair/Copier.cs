using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Writes a replica or stripe that is made from others. Large background work pauses for users.</summary>
internal static class Copier
{
    /// <summary>The copy is on stable storage when it returns; after a failure nothing is left of it.</summary>
    /// <param name="parts">Its bytes, in order, with the holes that their source knows.</param>
    /// <param name="finish">Gives the record of so many bytes with that checksum, or throws if they are wrong.</param>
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

        // The first part names the holes, which need no free space.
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
                upload.Sync(); // the pause follows the disk's time, and a user's sync finds no backlog
            since = await gate.Meter.Throttle.YieldAsync(since, job.Cancel);
        }

        if (inHole > 0)
            upload.Write(new byte[inHole], at - inHole);
        var record = finish((ulong)at, upload.Sum());
        if (job.Gather is { } gather)
            await gather();
        await upload.CompleteAsync(record);
        return record;
    }

    /// <summary>Parts may end anywhere, so a hole is made when all its zeros have arrived.</summary>
    /// <param name="inHole">The zeros before the offset that are not written yet.</param>
    /// <returns>The same after these bytes.</returns>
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
