using System.Buffers.Binary;
using System.IO.Hashing;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Eos.Kernel;
using Org.BouncyCastle.Crypto;
using Org.BouncyCastle.Crypto.Engines;
using Org.BouncyCastle.Crypto.Modes;
using Org.BouncyCastle.Crypto.Parameters;

namespace Eos.Tests.Support;

/// <summary>Creates <c>sss</c> credentials as XRootD clients do.</summary>
internal sealed record SssClient(long Number, string Secret)
{
    /// <summary>Formats the key as a keytab line.</summary>
    public string Line(string name, string user, long expires = 0) =>
        $"0 u:{user} g:anygroup n:{name} N:{Number} c:1700000000 e:{expires} f:0 k:{Secret}";

    /// <param name="items">Pairs of type and text. Type 1 is the name, 5 an endorsement, and 32 a host.</param>
    public byte[] CreateCredentials(Instant now, params (byte Type, string Text)[] items)
    {
        const long firstSecond = 1_222_183_880;
        var plain = new List<byte>(RandomNumberGenerator.GetBytes(32));
        plain.AddRange(BigEndian(4, now.Seconds - firstSecond));
        plain.AddRange(new byte[4]);
        foreach (var (type, text) in items)
            plain.AddRange([type, .. BigEndian(2, text.Length + 1), .. Encoding.ASCII.GetBytes(text), 0]);
        plain.AddRange(BigEndian(4, Crc32.HashToUInt32([.. plain])));

        var cipher = new BufferedBlockCipher(new CfbBlockCipher(new BlowfishEngine(), 64));
        cipher.Init(true, new ParametersWithIV(new KeyParameter(Convert.FromHexString(Secret)), new byte[8]));
        return [.. "sss\0\0\0\0"u8, (byte)'0', .. BigEndian(8, Number), .. cipher.DoFinal(plain.ToArray())];
    }

    /// <summary>Writes a keytab, by default accessible only to its owner.</summary>
    public static void WriteKeytab(
        string path,
        string text,
        Encoding? encoding = null,
        UnixFileMode mode = UnixFileMode.UserRead | UnixFileMode.UserWrite
    )
    {
        File.WriteAllText(path, text, encoding ?? new UTF8Encoding(false));
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(path, mode);
    }

    /// <summary>Returns the host item for a client address, in the format of XRootD clients.</summary>
    public static (byte, string) At(IPEndPoint place) => (32, $"[::ffff:{place.Address.MapToIPv4()}]:{place.Port}");

    private static byte[] BigEndian(int length, long number)
    {
        var bytes = new byte[8];
        BinaryPrimitives.WriteInt64BigEndian(bytes, number);
        return bytes[^length..];
    }
}
