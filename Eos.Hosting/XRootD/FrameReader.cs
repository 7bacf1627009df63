using System.Buffers;

namespace Eos.Host.XRootD;

/// <summary>
/// Reads requests from a connection. Whatever does not follow the protocol, is too long, or comes too slowly ends the
/// connection. Not thread-safe.
/// </summary>
/// <param name="timeout">How long a request that has begun may bring no byte.</param>
internal sealed class FrameReader(Stream source, TimeSpan timeout, CancellationToken cancel) : IDisposable
{
    /// <summary>The largest payload is a list of attributes: 16 values of 64 KiB, and their names.</summary>
    private const int MaxPayload = (16 * (64 << 10)) + (16 << 10);

    /// <summary>Small requests take one system call. Bytes of files go past it, to where they are needed.</summary>
    private readonly byte[] _buffer = new byte[8 << 10];
    private ReadOnlyMemory<byte> _unread;
    private Stream _source = source;
    private readonly CancellationTokenSource _deadline = CancellationTokenSource.CreateLinkedTokenSource(cancel);

    public void Dispose() => _deadline.Dispose();

    /// <summary>Goes on with what TLS makes of the same connection.</summary>
    /// <exception cref="InvalidDataException">Bytes came before, which must not count as protected.</exception>
    public void Continue(Stream secure) =>
        _source = _unread.IsEmpty ? secure : throw new InvalidDataException("bytes before the handshake of TLS");

    /// <summary>The next request; null: the client has closed the connection.</summary>
    /// <exception cref="InvalidDataException">It breaks off, or its length is none.</exception>
    public async ValueTask<Request?> ReadAsync()
    {
        var head = new byte[Request.HeadLength];
        if (!await FillAsync(head, Timeout.InfiniteTimeSpan))
            return null;
        var request = new Request(head, default);
        if (Checkpoints.Wraps(request))
            await ReadBytesAsync(head);
        if (request.PayloadLength < 0)
            throw new InvalidDataException($"a payload of {request.PayloadLength} bytes");
        if (request.PayloadLength == 0 || BringsBytes(request.Code))
            return request;
        if (request.PayloadLength > MaxPayload)
            throw new InvalidDataException($"{request.Code} with {request.PayloadLength} bytes");
        var payload = new byte[request.PayloadLength];
        await ReadBytesAsync(payload);
        return request with { Payload = payload };
    }

    /// <summary>Waits until there is something to read; false: the client has closed the connection.</summary>
    public async ValueTask<bool> WaitForBytesAsync()
    {
        if (_unread.IsEmpty)
            _unread = _buffer.AsMemory(0, await _source.ReadAsync(_buffer, _deadline.Token));
        return !_unread.IsEmpty;
    }

    /// <summary>Reads all of these bytes.</summary>
    /// <exception cref="InvalidDataException">The client has closed the connection before.</exception>
    public async ValueTask ReadBytesAsync(Memory<byte> into)
    {
        if (into.Length > 0 && !await FillAsync(into, timeout))
            throw new InvalidDataException("the connection breaks off within a request");
    }

    /// <summary>Reads as many bytes without keeping them.</summary>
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

    /// <summary>Requests whose payload is contents of files, which is not kept in memory.</summary>
    public static bool BringsBytes(RequestCode code) => code is RequestCode.Write or RequestCode.PageWrite;

    /// <summary>False: the connection was closed before the first byte.</summary>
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
            _deadline.CancelAfter(Timeout.InfiniteTimeSpan); // time that the server takes is not the client's
            if (read == 0)
                return filled == 0
                    ? false
                    : throw new InvalidDataException("the connection breaks off within a request");
            if (isLarge)
                filled += read;
            else
                _unread = _buffer.AsMemory(0, read);
        }
        return true;
    }
}
