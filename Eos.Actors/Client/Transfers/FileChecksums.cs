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

    private sealed class Sink(ChecksumStream sum) : Stream
    {
        public override bool CanRead => false;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override void Write(byte[] buffer, int offset, int count) => sum.Append(buffer.AsSpan(offset, count));

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            cancellationToken.ThrowIfCancellationRequested();
            sum.Append(buffer.Span);
            return ValueTask.CompletedTask;
        }

        public override void Flush() { }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();
    }
}
