using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Eos.Host;

/// <summary>A node asks to join.</summary>
/// <param name="Place">`host:port` of its remoting.</param>
/// <param name="Roles">Empty: those that the instance needs.</param>
/// <param name="Attempt">The same in each request of one data folder.</param>
internal sealed record JoinRequest(string Place, ImmutableArray<string> Roles, string Attempt)
{
    public string Geotag { get; init; } = "";
}

/// <summary>What a node needs to be part of the instance.</summary>
/// <param name="Keytab">The text of the key file.</param>
/// <param name="Settings">Those that all nodes must share.</param>
internal sealed record JoinGrant(
    string Keytab,
    ImmutableSortedDictionary<string, string> Settings,
    ImmutableArray<string> Members,
    ImmutableArray<string> Roles
)
{
    /// <summary>The text of the file of the instance's certificate authority. Null: it has none.</summary>
    public string? Authority { get; init; }
}

/// <summary>The key of one token. A message is its id, a nonce, a tag and JSON, encrypted by AES-GCM.</summary>
internal sealed class JoinKey(byte[] bytes)
{
    private const int IdSize = 8,
        NonceSize = 12,
        TagSize = 16,
        HeadSize = IdSize + NonceSize + TagSize;

    public string Id => Convert.ToHexStringLower(SHA256.HashData(bytes), 0, IdSize);

    public byte[] Bytes => bytes;

    /// <summary>Of the key that a message names; null: it is too short.</summary>
    public static string? IdOf(byte[] message) =>
        message.Length < HeadSize ? null : Convert.ToHexStringLower(message, 0, IdSize);

    public byte[] Seal<T>(T content)
    {
        var plain = JsonSerializer.SerializeToUtf8Bytes(content);
        var message = new byte[HeadSize + plain.Length];
        Convert.FromHexString(Id).CopyTo(message, 0);
        RandomNumberGenerator.Fill(Nonce(message));
        using var cipher = new AesGcm(bytes, TagSize);
        cipher.Encrypt(Nonce(message), plain, message.AsSpan(HeadSize), Tag(message), KindOf<T>());
        return message;
    }

    /// <returns>Null: it was not sealed with this key, or as something else.</returns>
    public T? Open<T>(byte[] message)
        where T : class
    {
        if (message.Length < HeadSize)
            return null;
        var plain = new byte[message.Length - HeadSize];
        using var cipher = new AesGcm(bytes, TagSize);
        try
        {
            cipher.Decrypt(Nonce(message), message.AsSpan(HeadSize), Tag(message), plain, KindOf<T>());
            return JsonSerializer.Deserialize<T>(plain);
        }
        catch (Exception e) when (e is CryptographicException or JsonException)
        {
            return null;
        }
    }

    private static Span<byte> Nonce(byte[] message) => message.AsSpan(IdSize, NonceSize);

    private static Span<byte> Tag(byte[] message) => message.AsSpan(IdSize + NonceSize, TagSize);

    private static byte[] KindOf<T>() => Encoding.ASCII.GetBytes(typeof(T).Name);
}
