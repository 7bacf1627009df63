using System.Buffers.Binary;
using System.Text;
using Eos.Wire;
using Google.Protobuf;

namespace Eos.Remoting;

/// <summary>
/// Encodes an Eos message that bypasses Akka.Remote: a first byte that no Akka frame starts with, the field lengths,
/// the recipient and sender paths, the manifest, and the message.
/// </summary>
internal static class DirectFrame
{
    private const byte Marker = 0x7f;
    private const int HeaderSize = 6;
    private const int MaxPathLength = ushort.MaxValue;

    public static bool IsDirect(ReadOnlySpan<byte> frame) => frame.Length >= HeaderSize && frame[0] == Marker;

    /// <summary>Encodes a message as a frame. Returns null if a path is too long.</summary>
    /// <param name="sender">The sender's path, or empty if there is no sender.</param>
    public static ByteString? Write(byte[] recipient, byte[] sender, Manifest manifest, object message)
    {
        if (recipient.Length > MaxPathLength || sender.Length > MaxPathLength)
            return null;
        var writer = FieldWriterCache.Rent();
        manifest.Write(message, writer);
        var body = writer.Written.Span;
        var frame = new byte[HeaderSize + recipient.Length + sender.Length + manifest.Name.Length + body.Length];
        frame[0] = Marker;
        BinaryPrimitives.WriteUInt16LittleEndian(frame.AsSpan(1), (ushort)recipient.Length);
        BinaryPrimitives.WriteUInt16LittleEndian(frame.AsSpan(3), (ushort)sender.Length);
        frame[5] = (byte)manifest.Name.Length;
        var rest = frame.AsSpan(HeaderSize);
        recipient.CopyTo(rest);
        rest = rest[recipient.Length..];
        sender.CopyTo(rest);
        rest = rest[sender.Length..];
        Encoding.ASCII.GetBytes(manifest.Name, rest);
        body.CopyTo(rest[manifest.Name.Length..]);
        FieldWriterCache.Return(writer);
        return UnsafeByteOperations.UnsafeWrap(frame);
    }

    /// <exception cref="InvalidDataException">The frame is truncated, or its manifest is unknown.</exception>
    public static (ReadOnlyMemory<byte> Recipient, ReadOnlyMemory<byte> Sender, object Message) Read(
        byte[] frame,
        ManifestTable? messages
    )
    {
        var recipientSize = BinaryPrimitives.ReadUInt16LittleEndian(frame.AsSpan(1));
        var senderSize = BinaryPrimitives.ReadUInt16LittleEndian(frame.AsSpan(3));
        var body = HeaderSize + recipientSize + senderSize + frame[5];
        if (body > frame.Length)
            throw new InvalidDataException($"a message of {frame.Length} bytes is shorter than its header");
        var name = Encoding.ASCII.GetString(frame, body - frame[5], frame[5]);
        var manifest = messages?.Named(name) ?? throw new InvalidDataException($"unknown manifest '{name}'");
        return (
            frame.AsMemory(HeaderSize, recipientSize),
            frame.AsMemory(HeaderSize + recipientSize, senderSize),
            manifest.Decode(frame.AsMemory(body))
        );
    }
}
