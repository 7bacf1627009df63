using System.Globalization;
using Eos.Api;

namespace Eos.Identity;

/// <summary>What the configuration keeps of a password, in the section `password` under its id.</summary>
/// <param name="Made">Seconds since 1970.</param>
/// <param name="Label">What its user calls it.</param>
internal sealed record PasswordRow(uint Uid, uint Gid, string Digest, long Made, string Label)
{
    public const string Section = "password";

    /// <summary>Null: it is not as <see cref="Write"/> makes it.</summary>
    public static PasswordRow? Parse(string text) =>
        text.Split(' ', 5) is [var user, var group, var digest, var time, var label]
        && uint.TryParse(user, CultureInfo.InvariantCulture, out var uid)
        && uint.TryParse(group, CultureInfo.InvariantCulture, out var gid)
        && uint.TryParse(time, CultureInfo.InvariantCulture, out var made)
            ? new PasswordRow(uid, gid, digest, made, label)
            : null;

    /// <summary>The row of a login; null: the user has no such password.</summary>
    /// <param name="login">`user:password`, the user by name or number.</param>
    public static PasswordRow? Find(string login, IReadOnlyDictionary<string, string> section, UserBook users)
    {
        if (login.Split(':', 2) is not [var user, var password])
            return null;
        return
            Parse(section.GetValueOrDefault(Passwords.IdOf(password), "")) is { } row
            && Passwords.HasDigest(password, row.Digest)
            && users.Uid(user) == row.Uid
            ? row
            : null;
    }

    public string Write() => $"{Uid} {Gid} {Digest} {Made} {Label}";
}
