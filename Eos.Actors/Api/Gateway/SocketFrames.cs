using System.Buffers.Binary;
using System.ComponentModel;
using System.Text;
using Eos.Gateway;

namespace Eos.Api;

/// <summary>
/// What goes through the Unix socket of a node, in both directions: frames of a length (4 bytes, little-endian, of the
/// rest), the length of the manifest (1 byte), the manifest, and the message. A frame without a manifest is a ticket
/// (<see cref="GatewayProtocol.Claim.Ticket"/>), which the node sends when somebody connects, before it expires, and
/// when the client sends such a frame, as it does to learn whether the node lives.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SocketFrames
{
    /// <summary>The largest frame; that of remoting.</summary>
    public const int Most = 4 << 20;

    /// <summary>What stands before the manifest.</summary>
    public const int HeaderSize = 5;

    /// <summary>Where the HTTP ports of a node speak the same in a WebSocket.</summary>
    internal const string HttpPath = "/client";

    /// <summary>Its header: what requests name as their <see cref="GatewayProtocol.Claim.Door"/>.</summary>
    internal const string ProtocolHeader = "X-Eos-Protocol";

    /// <summary>Its header: why the caller's credential is ignored, escaped as in a URL.</summary>
    internal const string RefusalHeader = "X-Eos-Refusal";

    /// <summary>Tells a client behind a reverse proxy to reach the data ports through this node.</summary>
    internal const string TunnelHeader = "X-Eos-Tunnel";

    /// <summary>With this parameter, `HOST:PORT`, the WebSocket carries a connection to that data port.</summary>
    internal const string TunnelQuery = "data";

    public static byte[] Encode(object message) =>
        ClientMessages.Table.Find(message.GetType()) is { } row
            ? Write(Encoding.ASCII.GetBytes(row.Name), row.Encode(message))
            : throw new ArgumentException($"{message.GetType().Name} does not travel", nameof(message));

    public static byte[] OfTicket(string ticket) => Write([], Encoding.ASCII.GetBytes(ticket));

    /// <summary>The next message, or the text of a ticket; null: the other end has closed.</summary>
    /// <exception cref="InvalidDataException">The bytes are no frame, or of no message of ours.</exception>
    public static Task<object?> ReadAsync(Stream stream, CancellationToken cancel) => ReadAsync(stream, Most, cancel);

    /// <summary>The same of a sender whose frames may have so many bytes.</summary>
    internal static async Task<object?> ReadAsync(Stream stream, int max, CancellationToken cancel)
    {
        var header = new byte[HeaderSize];
        if (
            await stream.ReadAtLeastAsync(header, HeaderSize, throwOnEndOfStream: false, cancel).ConfigureAwait(false)
            < HeaderSize
        )
            return null;
        var (length, manifest) = ReadHeader(header);
        if (length > max)
            throw new InvalidDataException($"a frame of {length} bytes");
        var rest = new byte[length];
        if (
            await stream.ReadAtLeastAsync(rest, length, throwOnEndOfStream: false, cancel).ConfigureAwait(false)
            < length
        )
            return null;
        return ReadRest(rest, manifest);
    }

    /// <summary>The length of what follows the header, and of the manifest in it.</summary>
    /// <exception cref="InvalidDataException">No frame begins so.</exception>
    public static (int Length, int Manifest) ReadHeader(ReadOnlySpan<byte> header)
    {
        var length = BinaryPrimitives.ReadInt32LittleEndian(header) - 1;
        var manifest = header[4];
        return length >= manifest && length <= Most
            ? (length, manifest)
            : throw new InvalidDataException($"a frame of {length} bytes");
    }

    /// <summary>The message, or the text of a ticket.</summary>
    /// <exception cref="InvalidDataException">It is no message of ours.</exception>
    public static object ReadRest(byte[] rest, int manifest)
    {
        if (manifest == 0)
            return Encoding.ASCII.GetString(rest);
        var name = Encoding.ASCII.GetString(rest, 0, manifest);
        return ClientMessages.Table.Named(name) is { } row
            ? row.Decode(rest.AsMemory(manifest))
            : throw new InvalidDataException($"unknown manifest '{name}'");
    }

    private static byte[] Write(ReadOnlySpan<byte> manifest, ReadOnlySpan<byte> body)
    {
        var frame = new byte[HeaderSize + manifest.Length + body.Length];
        BinaryPrimitives.WriteInt32LittleEndian(frame, 1 + manifest.Length + body.Length);
        frame[4] = (byte)manifest.Length;
        manifest.CopyTo(frame.AsSpan(HeaderSize));
        body.CopyTo(frame.AsSpan(HeaderSize + manifest.Length));
        return frame;
    }
}
