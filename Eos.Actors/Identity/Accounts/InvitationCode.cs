using System.Buffers.Text;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>The code in an invitation link, <c>UID.SIGNATURE</c>. It is derived, so no secret is stored.</summary>
internal static class InvitationCode
{
    public const long LifeSeconds = 7 * 86_400;

    public static string Of(Account user, CapabilityKey key)
    {
        var text = Encoding.UTF8.GetBytes($"eos invitation {user.Uid} {user.Invitation}");
        return $"{user.Uid}.{Base64Url.EncodeToString(HMACSHA256.HashData(key.Secret.AsSpan(), text).AsSpan(0, 18))}";
    }

    /// <summary>Returns the user that a code names, without verifying the code, or null.</summary>
    public static Account? NamedUser(string code, AccountTable accounts) =>
        uint.TryParse(code.Split('.')[0], CultureInfo.InvariantCulture, out var uid) ? accounts.User(uid) : null;

    /// <summary>Returns the invited user, or null if the code is invalid, used or expired.</summary>
    public static Account? Open(string code, AccountTable accounts, CapabilityKeys keys, Instant now) =>
        NamedUser(code, accounts) is { Invitation.Length: > 0 } user
        && user.InvitationExpires > now.Seconds
        && new[] { keys.Current, keys.Previous }.Any(key =>
            key is not null && Passwords.HasDigest(code, Passwords.DigestOf(Of(user, key)))
        )
            ? user
            : null;
}
