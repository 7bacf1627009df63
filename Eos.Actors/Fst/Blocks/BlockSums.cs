using System.Buffers;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Computes the checksums of data on a disk.</summary>
internal static class BlockSums
{
    /// <summary>Checksums all data on disk, whatever size its record states. Holes are not read.</summary>
    public static async Task<(Checksum Whole, BlockTable Blocks)> ReadAsync(
        IStoredBytes stored,
        DiskLane lane,
        FilesystemMeter meter,
        Pacer pacer,
        CancellationToken cancel
    )
    {
        using var summer = new BlockSummer(stored.Head.Checksum.Type);
        var holes = stored.Head.Blocks?.Holes ?? BlockHoles.None;
        var buffer = ArrayPool<byte>.Shared.Rent(DiskLane.TurnBytes);
        var at = 0L;
        try
        {
            for (; await lane.RunAsync(SumNext, cancel) is var read and > 0; at += read)
            {
                meter.Read(read);
                await pacer.WentAsync(read, cancel);
            }
            return await lane.Express.RunAsync(summer.Finish, cancel);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        int SumNext()
        {
            const int size = BlockTable.UsualBlockSize;
            if (
                at % size == 0
                && Math.Min(holes.CountFrom(at / size), (stored.Length - at) / size) is var count and > 0
            )
            {
                summer.AppendHoles(count);
                at += count * size;
            }
            var step = holes.Runs.IsEmpty ? DiskLane.TurnBytes : size;
            var read = stored.ReadUnchecked(buffer.AsSpan(0, step - (int)(at % size)), at);
            summer.Append(buffer.AsSpan(0, read));
            return read;
        }
    }
}
