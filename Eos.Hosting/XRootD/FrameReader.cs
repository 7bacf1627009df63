using System.Buffers;

namespace Eos.Host.XRootD;

/// <summary>
/// Reads XRootD requests from a connection. A malformed, oversized or stalled request ends the connection. This class
/// is not thread-safe.
/// </summary>
/// <param name="timeout">The max time to wait for more bytes of a partly received request.</param>
internal sealed class FrameReader(Stream source, TimeSpan timeout, CancellationToken cancel) : IDisposable
{
    /// <summary>The max payload size, which fits the largest attribute list: 16 values of 64 KiB plus names.</summary>
    private const int MaxPayload = (16 * (64 << 10)) + (16 << 10);

    /// <summary>The read buffer, so that a small request takes one system call. Large file data bypasses it.</summary>
    private readonly byte[] _buffer = new byte[8 << 10];
    private ReadOnlyMemory<byte> _unread;
    private Stream _source = source;
    private readonly CancellationTokenSource _deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);

    public void Dispose() => _deadline.Dispose();

    /// <summary>Switches to the TLS stream of the same connection.</summary>
    /// <exception cref="InvalidDataException">Unread plaintext remains, and must not be trusted.</exception>
    public void SwitchToTls(Stream secure) =>
        _source = _unread.IsEmpty
            ? secure
            : throw new InvalidDataException("received unexpected data before the TLS handshake");

    /// <summary>Reads the next request. Returns null if the client has closed the connection.</summary>
    /// <exception cref="InvalidDataException">The request is truncated, or its length is invalid.</exception>
    public async ValueTask<Request?> ReadAsync()
    {
        var head = new byte[Request.HeaderLength];
        if (!await FillAsync(head, Timeout.InfiniteTimeSpan))
            return null;
        var request = new Request(head, default);
        if (Checkpoints.Wraps(request))
            await ReadBytesAsync(head);
        if (request.PayloadLength < 0)
            throw new InvalidDataException($"invalid payload length {request.PayloadLength}");
        if (request.PayloadLength == 0 || HasStreamedPayload(request.Code))
            return request;
        if (request.PayloadLength > MaxPayload)
            throw new InvalidDataException($"the {request.Code} payload of {request.PayloadLength} bytes is too large");
        var payload = new byte[request.PayloadLength];
        await ReadBytesAsync(payload);
        return request with { Payload = payload };
    }

    /// <summary>Waits until data is available. Returns false if the client has closed the connection.</summary>
    public async ValueTask<bool> WaitForBytesAsync()
    {
        if (_unread.IsEmpty)
            _unread = _buffer.AsMemory(0, await _source.ReadAsync(_buffer, _deadline.Token));
        return !_unread.IsEmpty;
    }

    /// <summary>Fills the buffer completely.</summary>
    /// <exception cref="InvalidDataException">The client closed the connection first.</exception>
    public async ValueTask ReadBytesAsync(Memory<byte> into)
    {
        if (into.Length > 0 && !await FillAsync(into, timeout))
            throw new InvalidDataException("the connection was closed in the middle of a request");
    }

    /// <summary>Reads and discards a number of bytes.</summary>
    public async ValueTask SkipAsync(long count)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(64 << 10);
        try
        {
            for (; count > 0; count -= Math.Min(count, buffer.Length))
                await ReadBytesAsync(buffer.AsMemory(0, (int)Math.Min(count, buffer.Length)));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Checks whether a request's payload is file data, which is streamed instead of buffered.</summary>
    public static bool HasStreamedPayload(RequestCode code) => code is RequestCode.Write or RequestCode.PageWrite;

    /// <summary>Fills the buffer. Returns false if the connection was closed before the first byte.</summary>
    private async ValueTask<bool> FillAsync(Memory<byte> into, TimeSpan untilFirst)
    {
        var filled = 0;
        while (filled < into.Length)
        {
            if (!_unread.IsEmpty)
            {
                var taken = Math.Min(_unread.Length, into.Length - filled);
                _unread[..taken].CopyTo(into[filled..]);
                _unread = _unread[taken..];
                filled += taken;
                continue;
            }

            var isLarge = into.Length - filled >= _buffer.Length;
            _deadline.CancelAfter(filled == 0 ? untilFirst : timeout);
            var read = await _source.ReadAsync(isLarge ? into[filled..] : _buffer, _deadline.Token);
            _deadline.CancelAfter(Timeout.InfiniteTimeSpan); // Server processing time must not time out the client.
            if (read == 0)
                return filled == 0
                    ? false
                    : throw new InvalidDataException("the connection was closed in the middle of a request");
            if (isLarge)
                filled += read;
            else
                _unread = _buffer.AsMemory(0, read);
        }
        return true;
    }
}
