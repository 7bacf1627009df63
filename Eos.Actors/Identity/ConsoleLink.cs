using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Eos.Fst;

namespace Eos.Identity;

/// <summary>The code in a link of `eos console`. Nothing is stored until it becomes a session.</summary>
/// <param name="Id">Of the session that it begins; so it counts once.</param>
/// <param name="Expires">Seconds since 1970, from when on it logs nobody in.</param>
/// <param name="Ends">When its session ends.</param>
internal sealed record ConsoleLink(string Id, uint Uid, uint Gid, long Expires, long Ends)
{
    public const long LifeSeconds = 600;

    /// <summary>Of who has asked for it. Empty: the format of the instance records none.</summary>
    public string Lineage { get; init; } = "";

    /// <summary>Null: the instance has not signed it.</summary>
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
