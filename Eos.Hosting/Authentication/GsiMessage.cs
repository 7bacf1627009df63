using System.Buffers.Binary;

namespace Eos.Host.Authentication;

/// <summary>The type of a part of a <c>gsi</c> message, with XRootD's numeric codes.</summary>
internal enum GsiPart
{
    CryptoModule = 3000,

    /// <summary>A nested message.</summary>
    Main = 3001,
    PublicKey = 3004,

    /// <summary>One side's signed Diffie-Hellman public key.</summary>
    Exchange = 3005,

    /// <summary>Random data that the other side must sign.</summary>
    Challenge = 3006,
    SignedChallenge = 3007,
    Version = 3014,
    Certificates = 3022,
    Ciphers = 3025,
    Digests = 3026,
}

/// <summary>A GSI message: "gsi", NUL, the step, the type, length and data of each part, and a final 0.</summary>
internal sealed record GsiMessage(int Step, IReadOnlyList<(GsiPart Part, ReadOnlyMemory<byte> Bytes)> Parts)
{
    private const int HeaderLength = 8,
        PartHeaderLength = 8;

    /// <exception cref="CredentialException">The message does not contain the part.</exception>
    public ReadOnlyMemory<byte> this[GsiPart part] =>
        Parts.Any(one => one.Part == part)
            ? Parts.First(one => one.Part == part).Bytes
            : throw new CredentialException($"the client's gsi message has no {part} part");

    /// <exception cref="CredentialException">The data is not a valid <c>gsi</c> message.</exception>
    public static GsiMessage Parse(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.Length < HeaderLength || !bytes.Span.StartsWith("gsi\0"u8))
            throw new CredentialException("the data is not a gsi message");
        var parts = new List<(GsiPart, ReadOnlyMemory<byte>)>();
        var left = bytes[HeaderLength..];
        while (left.Length >= PartHeaderLength && BinaryPrimitives.ReadInt32BigEndian(left.Span) is var part and not 0)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(left.Span[4..]);
            left = left[PartHeaderLength..];
            if (length < 0 || length > left.Length)
                throw new CredentialException("the gsi message is truncated");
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
