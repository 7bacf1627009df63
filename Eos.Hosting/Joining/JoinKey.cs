using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Eos.Host;

/// <summary>A node's request to join an instance.</summary>
/// <param name="Place">The <c>host:port</c> of the node's remoting endpoint.</param>
/// <param name="Roles">The requested roles, or empty to let the instance choose.</param>
/// <param name="Attempt">An id that is the same in all requests from one data folder.</param>
internal sealed record JoinRequest(string Place, ImmutableArray<string> Roles, string Attempt)
{
    public string Geotag { get; init; } = "";

    /// <summary>The data folder and new disks that are not encrypted, or null if the node does not check.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? UnencryptedPaths { get; init; }

    /// <summary>Whether the node has a TLS certificate, so that the authority need not sign for its name.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool HasOwnCertificate { get; init; }
}

/// <summary>The keys, settings and roles that a joining node receives.</summary>
/// <param name="Keytab">The contents of the key file.</param>
/// <param name="Settings">The settings that all nodes must share.</param>
internal sealed record JoinGrant(
    string Keytab,
    ImmutableSortedDictionary<string, string> Settings,
    ImmutableArray<string> Members,
    ImmutableArray<string> Roles
)
{
    /// <summary>Without this entry in the settings, an authority implies <c>eos.http.ssl.automatic</c>.</summary>
    public const string OptionalTlsKey = "eos.http.ssl.optional";

    /// <summary>The contents of the instance's certificate authority file, or null if there is none.</summary>
    public string? Authority { get; init; }
}

/// <summary>Encrypts join messages with a token's key. Format: key id, nonce, tag, AES-GCM-encrypted JSON.</summary>
internal sealed class JoinKey(byte[] bytes)
{
    private const int IdSize = 8,
        NonceSize = 12,
        TagSize = 16,
        HeaderSize = IdSize + NonceSize + TagSize;

    public string Id => Convert.ToHexStringLower(SHA256.HashData(bytes), 0, IdSize);

    public byte[] Bytes => bytes;

    /// <summary>Returns the key id in a message, or null if the message is too short.</summary>
    public static string? IdOf(byte[] message) =>
        message.Length < HeaderSize ? null : Convert.ToHexStringLower(message, 0, IdSize);

    public byte[] Seal<T>(T content)
    {
        var plain = JsonSerializer.SerializeToUtf8Bytes(content);
        var message = new byte[HeaderSize + plain.Length];
        Convert.FromHexString(Id).CopyTo(message, 0);
        RandomNumberGenerator.Fill(Nonce(message));
        using var cipher = new AesGcm(bytes, TagSize);
        cipher.Encrypt(Nonce(message), plain, message.AsSpan(HeaderSize), Tag(message), KindOf<T>());
        return message;
    }

    /// <summary>Decrypts a message. Returns null if it was encrypted with another key or as another type.</summary>
    public T? Open<T>(byte[] message)
        where T : class
    {
        if (message.Length < HeaderSize)
            return null;
        var plain = new byte[message.Length - HeaderSize];
        using var cipher = new AesGcm(bytes, TagSize);
        try
        {
            cipher.Decrypt(Nonce(message), message.AsSpan(HeaderSize), Tag(message), plain, KindOf<T>());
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
