using Eos.Kernel;

namespace Eos.Cli;

/// <summary>
/// Makes reads from standard input cancellable. The underlying read cannot be cancelled, so it is abandoned and stays
/// pending until the process exits.
/// </summary>
internal sealed class InterruptibleInput(Stream inner) : ForwardStream
{
    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer,
        CancellationToken cancellationToken = default
    ) => await inner.ReadAsync(buffer, CancellationToken.None).AsTask().WaitAsync(cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => inner.Read(buffer, offset, count);

    public override void Flush() { }
}
