using System.IO.Pipelines;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Stores the bytes of some files, one after the other, as a new one. They pass through this node.</summary>
internal static class JoinedFiles
{
    /// <param name="expected">Checksums of the whole. If one differs, nothing is stored: EINVAL.</param>
    public static async Task StoreAsync(
        NamespaceCall call,
        IReadOnlyList<string> sources,
        string to,
        PutOptions options,
        IReadOnlyList<Checksum> expected
    )
    {
        if (expected.Count > 0)
            await PassAsync(call, sources, bytes => CompareAsync(bytes, expected, call.Cancel));

        // An upload of a known size counts with its last byte, before the download has compared its checksum.
        var room = options.Query.SetItem("eos.bookingsize", $"{options.Size}");
        var unsized = options with { Size = null, Query = room };
        await PassAsync(call, sources, bytes =>
            call.Client.PutAsync(to, bytes.AsStream(leaveOpen: true), unsized, cancel: call.Cancel)
        );
    }

    private static async Task PassAsync(NamespaceCall call, IReadOnlyList<string> sources, Func<PipeReader, Task> take)
    {
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 1 << 20, minimumSegmentSize: 64 << 10));
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(call.Cancel);
        var reading = ReadAsync(call.Client, sources, pipe.Writer, ended.Token);
        try
        {
            await take(pipe.Reader);
        }
        catch (Exception) when (reading is { IsCompletedSuccessfully: true, Result: { } ofSource })
        {
            throw ofSource;
        }
        finally
        {
            await ended.CancelAsync();
            await pipe.Reader.CompleteAsync();
            await reading;
        }
    }

    /// <returns>The refusal of a source, with which the pipe ends too.</returns>
    private static async Task<EosException?> ReadAsync(
        EosClient client,
        IReadOnlyList<string> sources,
        PipeWriter to,
        CancellationToken cancel
    )
    {
        try
        {
            foreach (var source in sources)
                await client.GetAsync(source, to.AsStream(leaveOpen: true), cancel: cancel);
            await to.CompleteAsync();
            return null;
        }
        catch (Exception failure)
        {
            await to.CompleteAsync(failure);
            return failure as EosException;
        }
    }

    private static async Task CompareAsync(PipeReader bytes, IReadOnlyList<Checksum> expected, CancellationToken cancel)
    {
        using var sums = new ChecksumSet(expected);
        for (var isAtEnd = false; !isAtEnd; )
        {
            var read = await bytes.ReadAsync(cancel);
            foreach (var segment in read.Buffer)
                sums.Append(segment.Span);
            bytes.AdvanceTo(read.Buffer.End);
            isAtEnd = read.IsCompleted;
        }

        if (expected.Except(sums.Finish().Values).ToList() is [var wrong, ..])
            throw new EosException(Errno.Invalid, $"the parts do not have the checksum {wrong.Hex}");
    }
}
