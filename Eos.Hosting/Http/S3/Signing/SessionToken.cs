using System.Buffers.Text;
using System.Security.Cryptography;

namespace Eos.Host.Http;

/// <summary>The stored key or trust rule from which a session has its rights.</summary>
/// <param name="Name">The id of the key, or the name of the rule.</param>
/// <param name="Subject">The subject of the web identity, or null for a key.</param>
/// <param name="Fingerprint">A digest that changes with the key's secret, the rule, or a revocation.</param>
internal sealed record SessionOrigin(string Name, string? Subject, string Fingerprint);

/// <summary>
/// The whole state of temporary credentials. It is encrypted into the token that clients send with each request, so
/// nothing is stored and every node can read it.
/// </summary>
/// <param name="Expires">The end of the session, in Unix seconds.</param>
/// <param name="Policy">The JSON of the session policy, or empty.</param>
internal sealed record SessionToken(
    string KeyId,
    string Secret,
    string Name,
    long Expires,
    string Policy,
    SessionOrigin Origin
)
{
    public const string Header = "x-amz-security-token";

    /// <summary>A new layout needs a new purpose, so that older nodes reject its tokens.</summary>
    private const string Purpose = "eos s3 session 1";

    /// <summary>Returns null unless the text was sealed with one of the keys.</summary>
    public static SessionToken? Open(string text, IEnumerable<byte[]> keys)
    {
        if (!Base64Url.IsValid(text))
            return null;

        var message = Base64Url.DecodeFromChars(text);
        foreach (var key in keys)
        {
            try
            {
                return Read(new InstanceProtector(() => key, Purpose).Unprotect(message));
            }
            catch (CryptographicException)
            {
                // During a rotation, the other key may have sealed it.
            }
        }

        return null;
    }

    public string Seal(byte[] key)
    {
        using var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        foreach (var text in (string[])[KeyId, Secret, Name, Policy, Origin.Name, Origin.Fingerprint])
            writer.Write(text);
        writer.Write(Expires);
        if (Origin.Subject is { } subject)
            writer.Write(subject);
        return Base64Url.EncodeToString(new InstanceProtector(() => key, Purpose).Protect(bytes.ToArray()));
    }

    private static SessionToken Read(byte[] plaintext)
    {
        using var reader = new BinaryReader(new MemoryStream(plaintext));
        var keyId = reader.ReadString();
        var secret = reader.ReadString();
        var name = reader.ReadString();
        var policy = reader.ReadString();
        var originName = reader.ReadString();
        var fingerprint = reader.ReadString();
        var expires = reader.ReadInt64();
        var subject = reader.BaseStream.Position < plaintext.Length ? reader.ReadString() : null;
        return new(keyId, secret, name, expires, policy, new(originName, subject, fingerprint));
    }
}
