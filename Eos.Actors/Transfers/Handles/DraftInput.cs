using System.Buffers;
using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// The data of a draft on this server's disk, to which the body of its commit only refers; see
/// <see cref="UpdateFrames"/>. While this is open, the replica can take the data over by a hard link.
/// </summary>
internal sealed class DraftInput(OfferedData data, DiskLane lane) : IDisposable
{
    /// <summary>Returns null unless the transfer commits a draft whose data this location has.</summary>
    /// <exception cref="DiskFault">EBUSY: the data is gone.</exception>
    public static async Task<DraftInput?> OpenAsync(Admission to)
    {
        if (to.Grant.LocalDraft is not { } source)
            return null;

        var data = await to.Lane.Express.RunAsync(() =>
            to.Gate.Disk.Offers?.Open(to.Grant.Capability.Open, source.Id, source.Start)
        );
        return new(data ?? throw OfferedData.Unusable(), to.Lane);
    }

    /// <inheritdoc cref="OfferedData.Read"/>
    public ValueTask ReadAsync(Memory<byte> into, long at, uint crc) =>
        lane.ForPiece(at, into.Length).RunAsync(() => data.Read(into.Span, at, crc));

    /// <summary>Passes the bytes of a whole file on, in order.</summary>
    public async Task ReadUploadAsync(
        PipeReader source,
        TimeSpan timeout,
        Func<ReadOnlySequence<byte>, Task> take,
        CancellationToken cancel
    )
    {
        var end = 0L;
        using var frames = new IdleTimeoutReader(source, timeout, cancel);
        await UpdateFrames.ApplyAsync(frames, WriteAsync, (_, _) => throw OutOfOrder(), cancel, this);

        Task WriteAsync(long at, ReadOnlyMemory<byte> bytes, CancellationToken _)
        {
            end = at == end ? at + bytes.Length : throw OutOfOrder();
            return take(new(bytes));
        }

        static EosException OutOfOrder() => new(Errno.Invalid, "an upload must be written in order");
    }

    /// <summary>This is a disk call.</summary>
    public void Dispose() => data.Dispose();
}
