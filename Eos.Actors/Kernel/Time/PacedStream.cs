namespace Eos.Kernel;

/// <summary>A one-way stream wrapper that limits the transfer rate. It is seekable if the inner stream is.</summary>
internal sealed class PacedStream(Stream inner, Pacer pacer) : Stream
{
    private const int MinRead = 512;

    /// <summary>
    /// The stream's share of the rate, in bytes per second. No read is larger, so that streams with one pacer each get
    /// a turn every second, and none times out.
    /// </summary>
    public ulong Share { get; init; } = int.MaxValue;

    public override bool CanRead => inner.CanRead;
    public override bool CanWrite => inner.CanWrite;
    public override bool CanSeek => inner.CanSeek;
    public override long Length => inner.Length;

    public override long Position
    {
        get => inner.Position;
        set => inner.Position = value;
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var read = await inner.ReadAsync(
            buffer[..(int)Math.Min((ulong)buffer.Length, Math.Max(Share, MinRead))],
            cancellationToken
        );
        await pacer.WentAsync(read, cancellationToken);
        return read;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        await inner.WriteAsync(buffer, cancellationToken);
        await pacer.WentAsync(buffer.Length, cancellationToken);
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException("a rate-limited stream supports only asynchronous reads");

    public override void Write(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException("a rate-limited stream supports only asynchronous writes");

    public override void Flush() => inner.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public override long Seek(long offset, SeekOrigin origin) => inner.Seek(offset, origin);

    public override void SetLength(long value) => inner.SetLength(value);
}
