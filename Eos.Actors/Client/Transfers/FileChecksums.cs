using Eos.Kernel;

namespace Eos.Client;

/// <summary>Computes checksums of a type other than the one stored with a file.</summary>
internal static class FileChecksums
{
    /// <summary>Computes the checksum by reading the whole file, which requires read permission.</summary>
    /// <param name="type">A type that <see cref="ChecksumStream"/> supports.</param>
    public static async Task<Checksum> ComputeChecksumAsync(
        this EosClient client,
        string path,
        ChecksumType type,
        CancellationToken cancel,
        IProgress<long>? progress = null
    )
    {
        using var sum = ChecksumStream.Create(type);
        await using var sink = new Sink(sum);
        await client.GetAsync(path, sink, progress: progress, cancel: cancel);
        return sum.FinishValue();
    }

    private sealed class Sink(ChecksumStream sum) : ForwardStream
    {
        public override bool CanRead => false;

        public override bool CanWrite => true;

        public override void Write(byte[] buffer, int offset, int count) => sum.Append(buffer.AsSpan(offset, count));

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            cancellationToken.ThrowIfCancellationRequested();
            sum.Append(buffer.Span);
            return ValueTask.CompletedTask;
        }

        public override void Flush() { }
    }
}
