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
        if (
            expected.Count > 0
            && await BytePipe.PassAsync(ReadAsync, bytes => FindWrongAsync(bytes, expected, call.Cancel), call.Cancel)
                is { } wrong
        )
            throw new EosException(Errno.Invalid, $"the parts do not have the checksum {wrong}");
        await BytePipe.StoreAsync(call.Client, to, options, ReadAsync, call.Cancel);

        async Task ReadAsync(PipeWriter bytes, CancellationToken cancel)
        {
            foreach (var source in sources)
                await call.Client.GetAsync(source, bytes.AsStream(leaveOpen: true), cancel: cancel);
        }
    }

    private static async Task<string?> FindWrongAsync(
        PipeReader bytes,
        IReadOnlyList<Checksum> expected,
        CancellationToken cancel
    )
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

        return expected.Except(sums.Finish().Values).Select(wrong => wrong.Hex).FirstOrDefault();
    }
}
