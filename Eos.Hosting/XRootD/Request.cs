using System.Buffers.Binary;
using System.Text;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>Represents an XRootD request: a 24-byte header and the payload that it announces.</summary>
/// <remarks>All numbers are big-endian. Offsets are relative to the start of the header.</remarks>
/// <param name="Payload">The payload. It is empty for requests that carry file data, which is streamed.</param>
internal sealed record Request(ReadOnlyMemory<byte> Header, ReadOnlyMemory<byte> Payload)
{
    public const int HeaderLength = 24;

    private static readonly UTF8Encoding StrictUtf8 = new(false, throwOnInvalidBytes: true);

    /// <summary>The stream id, which the client uses to match the response.</summary>
    public ushort StreamId => UInt16(0);

    public RequestCode Code => (RequestCode)UInt16(2);

    public uint Handle => BinaryPrimitives.ReadUInt32BigEndian(Header.Span[4..]);

    /// <summary>The number of bytes that follow the header.</summary>
    public int PayloadLength => Int32(20);

    /// <summary>The payload as text, without the trailing NUL that some clients send.</summary>
    /// <exception cref="EosException">The payload is not UTF-8 or has an embedded NUL (EINVAL).</exception>
    public string Text => TextOf(Payload.Span);

    public byte Byte(int at) => Header.Span[at];

    public ushort UInt16(int at) => BinaryPrimitives.ReadUInt16BigEndian(Header.Span[at..]);

    public int Int32(int at) => BinaryPrimitives.ReadInt32BigEndian(Header.Span[at..]);

    public long Int64(int at) => BinaryPrimitives.ReadInt64BigEndian(Header.Span[at..]);

    /// <inheritdoc cref="Text"/>
    public static string TextOf(ReadOnlySpan<byte> bytes)
    {
        var text = bytes.TrimEnd((byte)0);
        if (text.Contains((byte)0))
            throw new EosException(Errno.Invalid, "the request text contains a NUL character");
        try
        {
            return StrictUtf8.GetString(text);
        }
        catch (DecoderFallbackException)
        {
            throw new EosException(Errno.Invalid, "the request text is not valid UTF-8");
        }
    }
}
