using System.Globalization;
using Eos.Api;
using Eos.Instance;

namespace Eos.Identity;

/// <summary>The stored form of a password, in the configuration section <c>password</c> under its id.</summary>
/// <param name="Made">The creation time, in Unix seconds.</param>
/// <param name="Label">The name that the user gave the password.</param>
internal sealed record PasswordRow(uint Uid, uint Gid, string Digest, long Made, string Label)
{
    public const string Section = AccountSections.Password;

    /// <summary>Parses the output of <see cref="Write"/>. Returns null if it is malformed.</summary>
    public static PasswordRow? Parse(string text) =>
        text.Split(' ', 5) is [var user, var group, var digest, var time, var label]
        && uint.TryParse(user, CultureInfo.InvariantCulture, out var uid)
        && uint.TryParse(group, CultureInfo.InvariantCulture, out var gid)
        && uint.TryParse(time, CultureInfo.InvariantCulture, out var made)
            ? new PasswordRow(uid, gid, digest, made, label)
            : null;

    /// <summary>Returns the row that matches a login, or null if the user has no such password.</summary>
    /// <param name="login"><c>user:password</c>, where the user is a name or a uid.</param>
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
