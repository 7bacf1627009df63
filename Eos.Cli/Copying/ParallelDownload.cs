using Eos.Client;
using Eos.Kernel;

namespace Eos.Cli.Copying;

/// <summary>
/// Downloads byte ranges of a file in parallel into one local file. The caller must verify the checksum of the whole
/// file to ensure that all ranges came from the same contents.
/// </summary>
internal static class ParallelDownload
{
    /// <summary>The min size of a part, in bytes. Smaller parts do not speed up the download.</summary>
    private const long MinPartSize = 4 << 20;

    private const int BufferSize = 1 << 20;

    /// <summary>
    /// Returns the number of parts, limited by <c>wanted</c> and the min part size. Returns 1 if the size is unknown or
    /// there is no checksum to verify the result.
    /// </summary>
    public static int PartCount(FileCopy copy, int wanted) =>
        copy.Size is { } size
        && copy.Expected is { } sum
        && sum.Type != ChecksumType.None
        && ChecksumStream.Knows(sum.Type)
            ? (int)Math.Clamp(size / MinPartSize, 1, wanted)
            : 1;

    /// <param name="path">The local target file, which must exist and be empty.</param>
    public static async Task<CopyResult> RunAsync(
        EosClient client,
        FileCopy copy,
        string path,
        int parts,
        Func<Stream, Stream> paced,
        IProgress<long> progress,
        CancellationToken cancel
    )
    {
        var size = copy.Size!.Value;
        var tally = new CombinedProgress(progress, parts);
        await Parallel.ForAsync(
            0,
            parts,
            new ParallelOptions { MaxDegreeOfParallelism = parts, CancellationToken = cancel },
            async (i, token) =>
            {
                var first = size * i / parts;
                var last = (size * (i + 1) / parts) - 1;
                await using var part = new FileStream(
                    path,
                    FileMode.Open,
                    FileAccess.Write,
                    FileShare.ReadWrite,
                    1,
                    FileOptions.Asynchronous
                )
                {
                    Position = first,
                };
                var got = await client.GetAsync(
                    copy.From.Path,
                    paced(part),
                    new ByteRange(first, last),
                    tally.TrackPart(i),
                    copy.From.Query,
                    token
                );
                if (got != last - first + 1)
                    throw new EosException(Errno.TryAgain, $"{copy.From} was replaced while it was read");
            }
        );
        return new(size, await ComputeChecksumAsync(path, copy.Expected!.Type, cancel));
    }

    private static async Task<Checksum> ComputeChecksumAsync(string path, ChecksumType type, CancellationToken cancel)
    {
        await using var file = new FileStream(
            path,
            FileMode.Open,
            FileAccess.Read,
            FileShare.Read,
            1,
            FileOptions.Asynchronous | FileOptions.SequentialScan
        );
        using var sum = ChecksumStream.Create(type);
        var buffer = new byte[BufferSize];
        while (await file.ReadAsync(buffer, cancel) is var read and > 0)
            sum.Append(buffer.AsSpan(0, read));
        return sum.FinishValue();
    }

    /// <summary>Combines the progress of all parts into one total.</summary>
    private sealed class CombinedProgress(IProgress<long> progress, int parts)
    {
        private readonly long[] _done = new long[parts];

        public IProgress<long> TrackPart(int part) => new Part(this, part);

        private void Report(int part, long done)
        {
            lock (_done)
            {
                _done[part] = done;
                progress.Report(_done.Sum());
            }
        }

        private sealed class Part(CombinedProgress tally, int part) : IProgress<long>
        {
            public void Report(long value) => tally.Report(part, value);
        }
    }
}
