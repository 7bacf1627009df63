using System.IO.Pipelines;

namespace Eos.Client;

/// <summary>Streams bytes from a producer to a consumer through a small buffer.</summary>
internal static class BytePipe
{
    /// <summary>Stores a producer's output as a file, or nothing if it fails, even after its last byte.</summary>
    public static Task<Stored> StoreAsync(
        UploadTarget target,
        PutOptions options,
        Func<PipeWriter, CancellationToken, Task> give,
        CancellationToken cancel
    )
    {
        // Hide the size, or the upload would commit at its last byte, before the producer verifies its checksum.
        var room = options.Size is { } size ? options.Query.SetItem("eos.bookingsize", $"{size}") : options.Query;
        var unsized = options with { Size = null, Query = room };
        return PassAsync(
            give,
            bytes => new Upload(target).RunAsync(bytes.AsStream(leaveOpen: true), unsized, null, cancel),
            cancel
        );
    }

    /// <summary>Runs the producer and the consumer. If both fail, the producer's error is thrown.</summary>
    public static async Task<T> PassAsync<T>(
        Func<PipeWriter, CancellationToken, Task> give,
        Func<PipeReader, Task<T>> take,
        CancellationToken cancel
    )
    {
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 1 << 20, minimumSegmentSize: 64 << 10));
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        Exception? ofGiver = null;
        var giving = GiveAsync();
        try
        {
            return await take(pipe.Reader);
        }
        catch (Exception) when (ofGiver is not (null or OperationCanceledException))
        {
            throw ofGiver;
        }
        finally
        {
            await ended.CancelAsync();
            await pipe.Reader.CompleteAsync();
            await giving;
        }

        async Task GiveAsync()
        {
            try
            {
                await give(pipe.Writer, ended.Token);
            }
            catch (Exception failure)
            {
                ofGiver = failure;
            }
            await pipe.Writer.CompleteAsync(ofGiver);
        }
    }
}
