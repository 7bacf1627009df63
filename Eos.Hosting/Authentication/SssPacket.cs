using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;
using Eos.Kernel;
using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Crypto.Engines;
using Org.BouncyCastle.Crypto.Modes;
using Org.BouncyCastle.Crypto.Parameters;

namespace Eos.Host.Authentication;

/// <summary>The decrypted credentials of an <c>sss</c> client.</summary>
/// <param name="Nonce">Unique to each packet.</param>
/// <param name="Name">The user name that the client states, or empty.</param>
/// <param name="Endorsement">An additional credential, which may be a token.</param>
/// <param name="Hosts">The client's stated addresses (with ports) and host names.</param>
internal sealed record SssPacket(
    SssKey Key,
    ReadOnlyMemory<byte> Nonce,
    string Name,
    string Endorsement,
    IReadOnlyList<string> Hosts
)
{
    /// <summary>How long a packet is valid; the same as in XRootD.</summary>
    public static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(13);

    /// <summary>XRootD's epoch, in Unix seconds.</summary>
    private const long EpochSeconds = 1_222_183_880;
    private const int MaxLength = 20 << 10;
    private const int HeaderLength = 16,
        NonceLength = 32,
        TimeOffset = NonceLength,
        OptionOffset = 39,
        ItemsOffset = 40,
        ChecksumLength = 4;

    /// <exception cref="CredentialException">The packet is invalid or expired, or its key is unknown.</exception>
    public static SssPacket Open(ReadOnlySpan<byte> payload, ILookup<long, SssKey> keys, Instant now)
    {
        const byte blowfish = (byte)'0';
        if (payload.Length is < HeaderLength + ItemsOffset + ChecksumLength or > MaxLength || payload[7] != blowfish)
            throw new CredentialException("the payload does not contain sss credentials");
        var bodyAt = HeaderLength + payload[6]; // Skip the key name; the id identifies the key.
        if (payload.Length < bodyAt + ItemsOffset + ChecksumLength)
            throw new CredentialException("the sss credentials are truncated");
        var body = payload[bodyAt..].ToArray();
        var (key, plain) = keys[BinaryPrimitives.ReadInt64BigEndian(payload[8..])]
            .Select(key => (key, Plain: Decrypt(body, key)))
            .FirstOrDefault(opened => opened.Plain is not null);
        if (plain is null)
            throw new CredentialException("the server does not have this key");
        if (key.IsExpired(now))
            throw new CredentialException("the key has expired");
        CheckTime(BinaryPrimitives.ReadInt32BigEndian(plain.AsSpan(TimeOffset)), now);
        if (plain[OptionOffset] != 0)
            throw new CredentialException("the server does not support sss requests for the login name");
        return ReadItems(key, plain);
    }

    /// <summary>Returns the plaintext, or null if the body was encrypted with another key.</summary>
    private static byte[]? Decrypt(byte[] body, SssKey key)
    {
        var cipher = new BufferedBlockCipher(new CfbBlockCipher(new BlowfishEngine(), 64));
        cipher.Init(forEncryption: false, new ParametersWithIV(new KeyParameter(key.Secret.Span), new byte[8]));
        var plain = cipher.DoFinal(body);
        var sum = BinaryPrimitives.ReadUInt32BigEndian(plain.AsSpan(^ChecksumLength..));
        return Crc32.HashToUInt32(plain.AsSpan(..^ChecksumLength)) == sum ? plain : null;
    }

    private static void CheckTime(int made, Instant now)
    {
        var age = now.Seconds - EpochSeconds - made;
        if (Math.Abs(age) >= (long)Lifetime.TotalSeconds)
            throw new CredentialException(
                $"the sss credentials were created {age} s ago by the server's clock; check the clocks"
            );
    }

    /// <summary>Reads the packet's items, each a type byte, a 2-byte length and NUL-terminated text.</summary>
    private static SssPacket ReadItems(SssKey key, byte[] plain)
    {
        const int headLength = 3;
        const byte name = 1,
            endorsement = 5,
            host = 0x20;
        var packet = new SssPacket(key, plain.AsMemory(..NonceLength), "", "", []);
        var left = plain.AsSpan(ItemsOffset..^ChecksumLength);
        while (!left.IsEmpty)
        {
            var length = left.Length < headLength ? left.Length : BinaryPrimitives.ReadUInt16BigEndian(left[1..]);
            if (left.Length < headLength + length)
                throw new CredentialException("the sss credentials are truncated");
            var text = Encoding.UTF8.GetString(left.Slice(headLength, length).TrimEnd((byte)0));
            packet = left[0] switch
            {
                name => packet with { Name = text },
                endorsement => packet with { Endorsement = text },
                host => packet with { Hosts = [.. packet.Hosts, text] },
                _ => packet,
            };
            left = left[(headLength + length)..];
        }
        return packet;
    }
}
