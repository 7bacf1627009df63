using System.Buffers;
using System.Buffers.Binary;

namespace Eos.Host.XRootD;

/// <summary>Writes complete response frames to a connection. This class is thread-safe.</summary>
internal sealed class ResponseWriter(Stream to, CancellationToken cancel)
{
    public const int HeaderLength = 8;

    private readonly SemaphoreSlim _writeLock = new(1);
    private Stream _output = to;

    public static void WriteHeader(Span<byte> into, ushort stream, ResponseStatus status, int length)
    {
        BinaryPrimitives.WriteUInt16BigEndian(into, stream);
        BinaryPrimitives.WriteUInt16BigEndian(into[2..], (ushort)status);
        BinaryPrimitives.WriteInt32BigEndian(into[4..], length);
    }

    /// <inheritdoc cref="FrameReader.SwitchToTls"/>
    public void SwitchStream(Stream secure) => _output = secure;

    public Task SendAsync(ushort stream, Reply reply)
    {
        var frame = BeginFrame(stream, reply, reply.Data.Length, out var data);
        reply.Data.Span.CopyTo(data);
        return SendAndReturnAsync(frame);
    }

    /// <summary>Sends pages of a file, each preceded by its checksum.</summary>
    public Task SendPagesAsync(ushort stream, long offset, ReadOnlyMemory<byte> bytes, bool isLast)
    {
        var type = isLast ? StatusType.Final : StatusType.Partial;
        var length = Pages.LengthOf(offset, bytes.Length);
        var status = Pages.StatusOf(stream, RequestCode.PageRead, type, length, offset);
        var frame = BeginFrame(stream, status, length, out var data);
        Pages.Write(data, offset, bytes.Span);
        return SendAndReturnAsync(frame);
    }

    /// <summary>Writes the header and body to a pooled buffer that has space for the trailing data.</summary>
    private static ArraySegment<byte> BeginFrame(ushort stream, Reply reply, int dataLength, out Span<byte> data)
    {
        var start = HeaderLength + reply.Body.Length;
        var bytes = ArrayPool<byte>.Shared.Rent(start + dataLength);
        WriteHeader(bytes, stream, reply.Status, reply.Body.Length);
        reply.Body.CopyTo(bytes.AsMemory(HeaderLength));
        data = bytes.AsSpan(start, dataLength);
        return new ArraySegment<byte>(bytes, 0, start + dataLength);
    }

    private async Task SendAndReturnAsync(ArraySegment<byte> frame)
    {
        await _writeLock.WaitAsync(cancel);
        try
        {
            await _output.WriteAsync(frame, cancel);
        }
        finally
        {
            _writeLock.Release();
            ArrayPool<byte>.Shared.Return(frame.Array!);
        }
    }
}
