namespace Eos.Cli;

/// <summary>
/// Makes reads from standard input cancellable. The underlying read cannot be cancelled, so it is abandoned and stays
/// pending until the process exits.
/// </summary>
internal sealed class InterruptibleInput(Stream inner) : Stream
{
    public override bool CanRead => true;
    public override bool CanSeek => false;
    public override bool CanWrite => false;
    public override long Length => throw new NotSupportedException("the length of standard input is not known");

    public override long Position
    {
        get => throw new NotSupportedException("standard input has no position");
        set => throw new NotSupportedException("standard input does not support seeking");
    }

    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer,
        CancellationToken cancellationToken = default
    ) => await inner.ReadAsync(buffer, CancellationToken.None).AsTask().WaitAsync(cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => inner.Read(buffer, offset, count);

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) =>
        throw new NotSupportedException("standard input does not support seeking");

    public override void SetLength(long value) =>
        throw new NotSupportedException("standard input does not support setting the length");

    public override void Write(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException("standard input is not writable");
}
