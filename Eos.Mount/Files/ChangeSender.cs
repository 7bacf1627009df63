using System.Buffers;
using System.IO.Pipelines;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Streams the changes of a file from the spool into a request.</summary>
internal sealed class ChangeSender(OpenFile file, Changes changes)
{
    private const int ChunkSize = 1 << 20;

    /// <param name="write">Writes the request body.</param>
    /// <param name="send">Sends the request with that body.</param>
    public async Task SendAsync(Redirect head, Func<Stream, Task> write, Func<Stream, Task> send)
    {
        var pipe = new Pipe(
            new PipeOptions(
                pauseWriterThreshold: ChunkSize,
                resumeWriterThreshold: ChunkSize / 2,
                minimumSegmentSize: 64 << 10
            )
        );
        file.DataServer = head;
        var writing = WriteAllAsync();
        try
        {
            await send(pipe.Reader.AsStream(leaveOpen: true));
        }
        finally
        {
            await pipe.Reader.CompleteAsync();
            await writing;
        }

        async Task WriteAllAsync()
        {
            try
            {
                await write(pipe.Writer.AsStream(leaveOpen: true));
                await pipe.Writer.CompleteAsync();
            }
            catch (IOException unreadable)
            {
                await pipe.Writer.CompleteAsync(unreadable); // This aborts the transfer, so nothing is committed.
                throw;
            }
        }
    }

    /// <summary>Passes a range of the changes to a callback in chunks, with zeros for unwritten bytes.</summary>
    public async Task CopyAsync(long start, long end, Func<long, ReadOnlyMemory<byte>, ValueTask> take)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(ChunkSize);
        for (var at = start; at < end; at += ChunkSize)
        {
            var piece = buffer.AsMemory(0, (int)Math.Min(ChunkSize, end - at));
            piece.Span.Clear();
            changes.Overlay(at, piece.Span);
            await take(at, piece);
        }

        ArrayPool<byte>.Shared.Return(buffer);
    }
}
