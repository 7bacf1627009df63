using System.Collections.Immutable;
using Eos.Cli.Copying;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Reads the files of a sync within its bandwidth limit.</summary>
internal sealed class SyncReader(SyncOptions options)
{
    private readonly Pacer _pacer = new(options.BytesPerSecond, TimeSpan.Zero);

    /// <summary>
    /// Passes a file's contents and S3 metadata to a consumer, a second time if the source requires it.
    /// </summary>
    public async Task ReadAsync(
        Func<Task<Stream>> open,
        Func<Stream, ImmutableSortedDictionary<string, string>, Task> consume
    )
    {
        try
        {
            await ReadOnceAsync();
        }
        catch (UnverifiedException)
        {
            await ReadOnceAsync();
        }

        async Task ReadOnceAsync()
        {
            await using var bytes = await open();
            await consume(
                options.BytesPerSecond == 0
                    ? bytes
                    : new PacedStream(bytes, _pacer) { Share = options.BytesPerSecond / (ulong)options.Jobs },
                (bytes as CheckedStream)?.Metadata ?? Gateway.GatewayProtocol.NoOptions
            );
        }
    }

    /// <summary>Reads a file and its copy, and compares their contents. An unreadable copy differs.</summary>
    public async Task<bool> AreEqualAsync(Func<Task<Stream>> source, Func<Task<Stream>> copy, CancellationToken cancel)
    {
        var original = await SumAsync(source, ChecksumType.Md5, cancel);
        try
        {
            return await SumAsync(copy, ChecksumType.Md5, cancel) == original;
        }
        catch (Exception unreadable) when (unreadable is IOException or EosException { Why: not Errno.NoNetwork })
        {
            return false;
        }
    }

    public async Task<Checksum> SumAsync(Func<Task<Stream>> open, ChecksumType type, CancellationToken cancel)
    {
        var sum = Checksum.None;
        await ReadAsync(open, async (bytes, _) =>
        {
            await using var summing = new ChecksummingStream(bytes, type);
            await summing.CopyToAsync(Stream.Null, cancel);
            sum = summing.Finish();
        });
        return sum;
    }
}
