using System.Buffers;
using Eos.Client;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Mount;

/// <summary>
/// The response to one range request, which is read forward. Failures throw <see cref="TransferFault"/>.
/// </summary>
internal sealed class RangeDownload(ResponseBody body, FsId server, long start, long end) : IDisposable
{
    /// <summary>The max bytes that one download, and all downloads of the process, keep in memory.</summary>
    private const int MaxBuffered = 4 << 20,
        MaxBufferedInTotal = 64 << 20;

    private static long _bufferedInTotal;

    /// <summary>The offset of the body's next byte, which is also that of the first buffered byte.</summary>
    private long _position = start;
    private (byte[] Bytes, Task Filled)? _buffer;

    public long End => end;

    /// <summary>Fills the buffer. The data between the previous read and the offset is skipped.</summary>
    public async Task ReadAsync(long offset, Memory<byte> into)
    {
        if (_buffer is var (bytes, filled))
        {
            await filled;
            bytes.AsMemory((int)(offset - _position), into.Length).CopyTo(into);
            return;
        }

        while (_position < offset)
        {
            var skipped = into[..(int)Math.Min(into.Length, offset - _position)];
            await ReceiveAsync(skipped);
            _position += skipped.Length;
        }
        await ReceiveAsync(into);
        _position += into.Length;
    }

    /// <summary>
    /// Receives the rest in the background if it fits into memory. That frees the connection for other requests, even
    /// if the program never reads on.
    /// </summary>
    public void TryBufferRest()
    {
        var rest = end - _position;
        if (
            _buffer is not null
            || rest > MaxBuffered
            || Volatile.Read(ref _bufferedInTotal) + rest > MaxBufferedInTotal
        )
            return;

        var bytes = ArrayPool<byte>.Shared.Rent((int)rest);
        Interlocked.Add(ref _bufferedInTotal, bytes.Length);
        _buffer = (bytes, Task.Run(() => ReceiveAsync(bytes.AsMemory(0, (int)rest))));
    }

    public void Dispose() => _ = ReleaseAsync();

    private async Task ReleaseAsync()
    {
        if (_buffer is var (bytes, filled))
        {
            _buffer = null;
            await filled.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Interlocked.Add(ref _bufferedInTotal, -bytes.Length);
            ArrayPool<byte>.Shared.Return(bytes);
        }
        body.Dispose();
    }

    private async Task ReceiveAsync(Memory<byte> into)
    {
        while (!into.IsEmpty)
        {
            var read = await body.ReadAsync(into, default).ConfigureAwait(false);
            into =
                read > 0
                    ? into[read..]
                    : throw new TransferFault(server, Errno.InputOutput, "the download ended early");
        }
    }
}
