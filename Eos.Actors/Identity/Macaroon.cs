using System.Buffers.Text;
using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Eos.Identity;

/// <summary>The user that a macaroon represents, and the scopes that its caveats allow.</summary>
internal sealed record MacaroonBearer(uint Uid, uint Gid, Scopes Scopes)
{
    public string Lineage { get; init; } = "";
}

/// <summary>
/// A macaroon in libmacaroons format v1. Each caveat is signed with the previous signature as the key, so anyone can
/// add a caveat but nobody can remove one.
/// </summary>
internal sealed record Macaroon(string Location, string Identifier, ImmutableArray<string> Caveats, byte[] Signature)
{
    public const int MaxCaveats = 64;
    public const int MaxText = 16 * 1024;

    /// <summary>The number of hexadecimal digits in a packet's prefix, which holds its total length.</summary>
    private const int LengthDigits = 4;

    public static Macaroon Create(string location, string identifier, byte[] key) =>
        new(location, identifier, [], Sign(key, identifier));

    /// <summary>Checks whether a text starts like a macaroon, with a <c>location</c> packet.</summary>
    public static bool IsMacaroon(string text)
    {
        const int head = 16;
        return text.Length >= head
            && Base64Url.IsValid(text.AsSpan(0, head), out var length)
            && length > LengthDigits
            && Base64Url.DecodeFromChars(text.AsSpan(0, head)).AsSpan(LengthDigits).SequenceEqual("location"u8);
    }

    /// <summary>Parses a macaroon. Returns null if it is malformed, too large or has a third-party caveat.</summary>
    public static Macaroon? Parse(string text)
    {
        if (text.Length > MaxText || !Ascii.IsValid(text) || !Base64Url.IsValid(text))
            return null;
        var packets = ReadPackets(Base64Url.DecodeFromChars(text));
        if (packets is not [("location", var location), ("identifier", var id), .. var caveats, ("signature", var mac)])
            return null;
        return caveats.Count <= MaxCaveats && caveats.All(caveat => caveat.Name == "cid")
            ? new Macaroon(TextOf(location), TextOf(id), [.. caveats.Select(caveat => TextOf(caveat.Value))], mac)
            : null;
    }

    public Macaroon With(string caveat) =>
        this with
        {
            Caveats = Caveats.Add(caveat),
            Signature = Sign(Signature, caveat),
        };

    public bool IsSignedBy(byte[] key) =>
        CryptographicOperations.FixedTimeEquals(Caveats.Aggregate(Sign(key, Identifier), Sign), Signature);

    public string Write()
    {
        byte[] bytes =
        [
            .. Packet("location", Encoding.UTF8.GetBytes(Location)),
            .. Packet("identifier", Encoding.UTF8.GetBytes(Identifier)),
            .. Caveats.SelectMany(caveat => Packet("cid", Encoding.UTF8.GetBytes(caveat))),
            .. Packet("signature", Signature),
        ];
        return Base64Url.EncodeToString(bytes);
    }

    private static byte[] Sign(byte[] key, string text) => HMACSHA256.HashData(key, Encoding.UTF8.GetBytes(text));

    private static string TextOf(byte[] bytes) => Encoding.UTF8.GetString(bytes);

    private static byte[] Packet(string name, byte[] value) =>
        [
            .. Encoding.ASCII.GetBytes($"{LengthDigits + name.Length + value.Length + 2:x4}{name} "),
            .. value,
            (byte)'\n',
        ];

    private static List<(string Name, byte[] Value)>? ReadPackets(ReadOnlySpan<byte> rest)
    {
        var packets = new List<(string, byte[])>();
        while (!rest.IsEmpty)
        {
            if (
                rest.Length < LengthDigits
                || !int.TryParse(rest[..LengthDigits], NumberStyles.AllowHexSpecifier, null, out var length)
                || length <= LengthDigits
                || length > rest.Length
                || rest[length - 1] != '\n'
            )
                return null;
            var packet = rest[LengthDigits..(length - 1)];
            var blank = packet.IndexOf((byte)' ');
            if (blank < 0)
                return null;
            packets.Add((Encoding.ASCII.GetString(packet[..blank]), packet[(blank + 1)..].ToArray()));
            rest = rest[length..];
        }
        return packets;
    }
}
