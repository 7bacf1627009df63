using System.Buffers;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Writes a replica or stripe built from other copies, in large steps.</summary>
internal static class Copier
{
    /// <summary>The bytes written in one turn of the disk, which take longer than the seek before them.</summary>
    public const int StepBytes = 2 << 20;

    /// <summary>
    /// Writes only fill the page cache. Regular syncs charge their disk time to the copy, and keep its last sync short.
    /// </summary>
    private const int StepsPerSync = 16;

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
        var lane = gate.Meter.Scheduler.For(capability);

        // The first step lists the holes, which need no free space.
        await using var steps = InStepsAsync(parts, expected.Length, job).GetAsyncEnumerator();
        await steps.MoveNextAsync();
        var stored = expected.Length - steps.Current.Holes.BytesSavedIn(expected.Length);
        var upload = await lane.RunAsync(
            () =>
            {
                OverwriteGuard.Check(gate, capability);
                return gate.Disk.BeginAnew(capability.File, capability.Open, stored, expected.Sum);
            },
            job.Cancel
        );
        try
        {
            var (size, sum) = await WriteAsync(gate, job, upload, steps);
            var record = finish(size, sum);
            if (job.Gather is { } gather)
                await gather();
            await lane.CompleteAsync(upload, record);
            return record;
        }
        finally
        {
            await lane.CloseAsync(upload);
        }
    }

    /// <summary>Writes the current step and all that follow.</summary>
    private static async Task<(ulong Size, Checksum Sum)> WriteAsync(
        IFilesystemGate gate,
        RestoreJob job,
        IResumableUpload upload,
        IAsyncEnumerator<(ReadOnlyMemory<byte> Bytes, BlockHoles Holes)> steps
    )
    {
        var lane = gate.Meter.Scheduler.For(job.Grant.Capability);
        var at = 0L;
        var writtenSteps = 0;
        do
        {
            var (bytes, holes) = steps.Current;
            var hasData = await lane.RunAsync(() => WriteSparse(upload, bytes.Span, at, holes), job.Cancel);
            gate.Meter.Wrote(bytes.Length);
            at += bytes.Length;
            if (hasData && ++writtenSteps % StepsPerSync == 0)
                await lane.RunAsync(() => upload.Sync(), job.Cancel);
        } while (await steps.MoveNextAsync());

        return ((ulong)at, await lane.RunAsync(() => upload.Sum(), job.Cancel));
    }

    /// <summary>Regroups parts of any size into one or more steps, each of which begins at a block boundary.</summary>
    private static async IAsyncEnumerable<(ReadOnlyMemory<byte> Bytes, BlockHoles Holes)> InStepsAsync(
        IAsyncEnumerable<(ReadOnlyMemory<byte> Bytes, BlockHoles Holes)> parts,
        ulong length,
        RestoreJob job
    )
    {
        var size = length <= BlockTable.UsualBlockSize ? BlockTable.UsualBlockSize : StepBytes;
        using var owner = MemoryPool<byte>.Shared.Rent(size);
        var step = owner.Memory[..size];
        var holes = BlockHoles.None;
        var filled = 0;
        await foreach (var part in parts)
        {
            job.Cancel.ThrowIfCancellationRequested();
            holes = part.Holes;
            for (var rest = part.Bytes; !rest.IsEmpty; )
            {
                if (filled == size)
                {
                    yield return (step, holes);
                    filled = 0;
                }

                var count = Math.Min(rest.Length, size - filled);
                rest[..count].CopyTo(step[filled..]);
                rest = rest[count..];
                filled += count;
            }
        }
        yield return (step[..filled], holes);
    }

    /// <summary>Writes a step, and keeps the source's holes. Returns false if the step has nothing else.</summary>
    private static bool WriteSparse(IResumableUpload to, ReadOnlySpan<byte> bytes, long at, BlockHoles holes)
    {
        const int Block = BlockTable.UsualBlockSize;
        var written = 0;
        var holeBytes = 0;
        for (var start = 0; start + Block <= bytes.Length; start += Block)
        {
            if (holes.CountFrom((at + start) / Block) <= 0 || bytes.Slice(start, Block).ContainsAnyExcept((byte)0))
                continue;

            if (start > written)
                to.Write(bytes[written..start], at + written);
            to.WriteHole(at + start);
            written = start + Block;
            holeBytes += Block;
        }

        if (written < bytes.Length)
            to.Write(bytes[written..], at + written);
        return holeBytes < bytes.Length;
    }
}
