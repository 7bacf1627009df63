using System.Buffers.Binary;

namespace Eos.Host.Authentication;

/// <summary>What a piece of a message of `gsi` is, by XRootD's numbers.</summary>
internal enum GsiPart
{
    CryptoModule = 3000,

    /// <summary>A message within the message.</summary>
    Main = 3001,
    PublicKey = 3004,

    /// <summary>One side's half of the Diffie-Hellman exchange, signed.</summary>
    Exchange = 3005,

    /// <summary>Random text that the other side has to sign.</summary>
    Challenge = 3006,
    SignedChallenge = 3007,
    Version = 3014,
    Certificates = 3022,
    Ciphers = 3025,
    Digests = 3026,
}

/// <summary>`gsi`, NUL, a step, and for each part its number, its length and its bytes; 0 ends them.</summary>
internal sealed record GsiMessage(int Step, IReadOnlyList<(GsiPart Part, ReadOnlyMemory<byte> Bytes)> Parts)
{
    private const int HeadLength = 8,
        PartHeadLength = 8;

    /// <exception cref="CredentialException">The message breaks off, or has not this part.</exception>
    public ReadOnlyMemory<byte> this[GsiPart part] =>
        Parts.Any(one => one.Part == part)
            ? Parts.First(one => one.Part == part).Bytes
            : throw new CredentialException($"the client does not send its {part}");

    /// <exception cref="CredentialException">It is none.</exception>
    public static GsiMessage Parse(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < HeadLength || !bytes.Span.StartsWith("gsi\0"u8))
            throw new CredentialException("this is no message of gsi");
        var parts = new List<(GsiPart, ReadOnlyMemory<byte>)>();
        var left = bytes[HeadLength..];
        while (left.Length >= PartHeadLength && BinaryPrimitives.ReadInt32BigEndian(left.Span) is var part and not 0)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(left.Span[4..]);
            left = left[PartHeadLength..];
            if (length < 0 || length > left.Length)
                throw new CredentialException("the message of gsi breaks off");
            parts.Add(((GsiPart)part, left[..length]));
            left = left[length..];
        }
        return new GsiMessage(BinaryPrimitives.ReadInt32BigEndian(bytes.Span[4..]), parts);
    }

    public byte[] Write()
    {
        var bytes = new MemoryStream();
        bytes.Write("gsi\0"u8);
        WriteNumber(Step);
        foreach (var (part, content) in Parts)
        {
            WriteNumber((int)part);
            WriteNumber(content.Length);
            bytes.Write(content.Span);
        }
        WriteNumber(0);
        return bytes.ToArray();

        void WriteNumber(int number)
        {
            Span<byte> four = stackalloc byte[4];
            BinaryPrimitives.WriteInt32BigEndian(four, number);
            bytes.Write(four);
        }
    }
}
