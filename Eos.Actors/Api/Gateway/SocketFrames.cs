using System.Buffers.Binary;
using System.ComponentModel;
using System.Text;
using Eos.Gateway;

namespace Eos.Api;

/// <summary>
/// Encodes the frames on a node's Unix socket, in both directions: the length of the rest (4 bytes, little-endian), the
/// manifest length (1 byte), the manifest and the message. A frame without a manifest carries a ticket
/// (<see cref="GatewayProtocol.Claim.Ticket"/>). The node sends one on connect, before the ticket expires, and in reply
/// to such a frame, which clients send as a ping.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SocketFrames
{
    /// <summary>The max frame size in bytes, the same as for remoting.</summary>
    public const int Most = 4 << 20;

    /// <summary>The size of the frame header, which precedes the manifest, in bytes.</summary>
    public const int HeaderSize = 5;

    /// <summary>The HTTP path at which a node serves the same frames over a WebSocket.</summary>
    internal const string HttpPath = "/client";

    /// <summary>The handshake header with the value for <see cref="GatewayProtocol.Claim.Door"/>.</summary>
    internal const string ProtocolHeader = "X-Eos-Protocol";

    /// <summary>The handshake header with the URL-escaped reason for rejecting the caller's credentials.</summary>
    internal const string RefusalHeader = "X-Eos-Refusal";

    /// <summary>The handshake header that confirms an issuer's token. Earlier releases ignore the token.</summary>
    internal const string TokenHeader = "X-Eos-Token-Accepted";

    /// <summary>The header that directs a client behind a reverse proxy to tunnel data through this node.</summary>
    internal const string TunnelHeader = "X-Eos-Tunnel";

    /// <summary>The query key that turns the WebSocket into a tunnel to the data port <c>HOST:PORT</c>.</summary>
    internal const string TunnelQuery = "data";

    public static byte[] Encode(object message) =>
        ClientMessages.Table.Find(message.GetType()) is { } row
            ? Write(Encoding.ASCII.GetBytes(row.Name), row.Encode(message))
            : throw new ArgumentException(
                $"{message.GetType().Name} is not a client protocol message",
                nameof(message)
            );

    public static byte[] OfTicket(string ticket) => Write([], Encoding.ASCII.GetBytes(ticket));

    /// <summary>Reads the next message or ticket. Returns null if the peer has closed the connection.</summary>
    /// <exception cref="InvalidDataException">The frame is malformed or has an unknown manifest.</exception>
    public static Task<object?> ReadAsync(Stream stream, CancellationToken cancel) => ReadAsync(stream, Most, cancel);

    /// <summary>Reads the next message or ticket, rejecting frames longer than <c>max</c> bytes.</summary>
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
            throw new InvalidDataException($"frame length {length} exceeds the limit of {max} bytes");
        var rest = new byte[length];
        if (
            await stream.ReadAtLeastAsync(rest, length, throwOnEndOfStream: false, cancel).ConfigureAwait(false)
            < length
        )
            return null;
        return ReadRest(rest, manifest);
    }

    /// <summary>Returns the length of the data after the header, and the length of the manifest in it.</summary>
    /// <exception cref="InvalidDataException">The header is invalid.</exception>
    public static (int Length, int Manifest) ReadHeader(ReadOnlySpan<byte> header)
    {
        var length = BinaryPrimitives.ReadInt32LittleEndian(header) - 1;
        var manifest = header[4];
        return length >= manifest && length <= Most
            ? (length, manifest)
            : throw new InvalidDataException($"invalid frame length {length}");
    }

    /// <summary>Decodes the message or ticket that follows a frame header.</summary>
    /// <exception cref="InvalidDataException">The manifest is unknown or the message is malformed.</exception>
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
