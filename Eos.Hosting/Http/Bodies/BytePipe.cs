using System.IO.Pipelines;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Passes bytes from one who writes them to one who reads them, with little memory.</summary>
internal static class BytePipe
{
    /// <summary>Stores what is given as a file, or nothing if the giver fails, also after its last byte.</summary>
    public static Task<Stored> StoreAsync(
        EosClient client,
        string path,
        PutOptions options,
        Func<PipeWriter, CancellationToken, Task> give,
        CancellationToken cancel
    )
    {
        // An upload of a known size counts with its last byte, before the giver has compared its checksum.
        var room = options.Size is { } size ? options.Query.SetItem("eos.bookingsize", $"{size}") : options.Query;
        var unsized = options with { Size = null, Query = room };
        return PassAsync(
            give,
            bytes => client.PutAsync(path, bytes.AsStream(leaveOpen: true), unsized, cancel: cancel),
            cancel
        );
    }

    /// <summary>Where both fail, the giver's refusal is the cause.</summary>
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
        catch (Exception) when (ofGiver is EosException or HttpRefusal)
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
