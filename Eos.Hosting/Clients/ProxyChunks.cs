using System.Buffers.Binary;
using Eos.Api;

namespace Eos.Hosting;

/// <summary>
/// Carries client messages between members of the application's cluster as byte arrays, which need no serializer and
/// fit into the smallest frame that Akka.Remote allows. Each chunk has a message id, an offset, and a piece of a
/// <see cref="SocketFrames">frame</see>. A message with a missing chunk is dropped, and the client retries it.
/// </summary>
internal sealed class ProxyChunks
{
    private const int HeaderSize = 8,
        MaxPayloadBytes = 30_000;

    private static int _lastMessageId;
    private readonly MemoryStream _frame = new();
    private int _messageId;

    public static IEnumerable<byte[]> Split(object message)
    {
        var frame = SocketFrames.Encode(message);
        var number = Interlocked.Increment(ref _lastMessageId);
        for (var offset = 0; offset < frame.Length; offset += MaxPayloadBytes)
        {
            var chunk = new byte[HeaderSize + Math.Min(MaxPayloadBytes, frame.Length - offset)];
            BinaryPrimitives.WriteInt32LittleEndian(chunk, number);
            BinaryPrimitives.WriteInt32LittleEndian(chunk.AsSpan(4), offset);
            frame.AsSpan(offset, chunk.Length - HeaderSize).CopyTo(chunk.AsSpan(HeaderSize));
            yield return chunk;
        }
    }

    /// <summary>Adds the next chunk from one sender. Returns the message that it completes, or null.</summary>
    public object? Add(byte[] chunk)
    {
        if (chunk.Length <= HeaderSize)
            return null;
        var number = BinaryPrimitives.ReadInt32LittleEndian(chunk);
        var offset = BinaryPrimitives.ReadInt32LittleEndian(chunk.AsSpan(4));
        if (offset == 0)
        {
            _messageId = number;
            _frame.SetLength(0);
        }
        if (number != _messageId || offset != _frame.Length)
            return null;
        _frame.Write(chunk.AsSpan(HeaderSize));
        try
        {
            return Decode(_frame.GetBuffer().AsSpan(0, (int)_frame.Length));
        }
        catch (InvalidDataException)
        {
            _frame.SetLength(0);
            return null;
        }
    }

    private static object? Decode(ReadOnlySpan<byte> frame)
    {
        if (frame.Length < SocketFrames.HeaderSize)
            return null;
        var (length, manifest) = SocketFrames.ReadHeader(frame);
        var rest = frame[SocketFrames.HeaderSize..];
        return rest.Length < length ? null
            : rest.Length == length ? SocketFrames.ReadRest(rest.ToArray(), manifest)
            : throw new InvalidDataException("the frame is longer than its header states");
    }
}
