using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Eos.Fst;

namespace Eos.Identity;

/// <summary>The code in a link from <c>eos console</c>. Nothing is stored until it starts a session.</summary>
/// <param name="Id">The id of the session that the link starts, so that the link works only once.</param>
/// <param name="Expires">The expiry time of the link, in Unix seconds.</param>
/// <param name="Ends">The expiry time of its session.</param>
internal sealed record ConsoleLink(string Id, uint Uid, uint Gid, long Expires, long Ends)
{
    public const long LifeSeconds = 600;

    /// <summary>The lineage of the link's requester, or empty if the instance's format records none.</summary>
    public string Lineage { get; init; } = "";

    /// <summary>Parses a code. Returns null if it is malformed or not signed by this instance.</summary>
    public static ConsoleLink? Open(string code, CapabilityKeys keys)
    {
        if (
            code.Split('.') is not [var id, var user, var group, var expiry, var end, .. { Length: < 2 } origin, _]
            || !origin.All(text => Base64Url.IsValid(text))
            || !uint.TryParse(user, CultureInfo.InvariantCulture, out var uid)
            || !uint.TryParse(group, CultureInfo.InvariantCulture, out var gid)
            || !long.TryParse(expiry, CultureInfo.InvariantCulture, out var expires)
            || !long.TryParse(end, CultureInfo.InvariantCulture, out var ends)
        )
            return null;

        var link = new ConsoleLink(id, uid, gid, expires, ends)
        {
            Lineage = Encoding.UTF8.GetString(Base64Url.DecodeFromChars(origin.FirstOrDefault(""))),
        };
        return IsSignedBy(keys.Current) || (keys.Previous is { } other && IsSignedBy(other)) ? link : null;

        bool IsSignedBy(CapabilityKey key) =>
            CryptographicOperations.FixedTimeEquals(
                Encoding.UTF8.GetBytes(link.Sign(key)),
                Encoding.UTF8.GetBytes(code)
            );
    }

    public string Sign(CapabilityKey key)
    {
        var origin = Base64Url.EncodeToString(Encoding.UTF8.GetBytes(Lineage));
        var body = $"{Id}.{Uid}.{Gid}.{Expires}.{Ends}.{origin}".TrimEnd('.');
        var secret = HMACSHA256.HashData(key.Secret.AsSpan(), "eos console"u8);
        var signature = HMACSHA256.HashData(secret, Encoding.UTF8.GetBytes(body));
        return $"{body}.{Base64Url.EncodeToString(signature.AsSpan(0, 16))}";
    }
}
