using System.Security.Cryptography;
using System.Text;
using Eos.Identity;
using Eos.Instance;

namespace Eos.Admin;

/// <summary>Chooses the name of a user whom a sign-on creates.</summary>
internal static class SignOnNames
{
    /// <summary>The option of <c>login bind</c> that lists the candidates which no system account has.</summary>
    public const string UnusedOption = "unused-names";

    private const int MaxStemLength = 19,
        ShortSuffix = 6,
        LongSuffix = 12;

    /// <summary>
    /// Returns the names to try in order: the claimed one if it is valid, and then two that end with a digest of the
    /// subject, so that a person always gets the same ones.
    /// </summary>
    public static IEnumerable<string> Candidates(SignOnClaims claims)
    {
        var claimed = claims.UserName.All(char.IsAscii) ? claims.UserName.ToLowerInvariant() : "";
        if (UserVerbs.ValidateName(claimed) is null)
            yield return claimed;

        var stem = StemOf(claims.UserName) ?? StemOf(claims.VerifiedEmail) ?? "user";
        var digest = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(claims.Subject)));
        yield return $"{stem}-{digest[..ShortSuffix]}";
        yield return $"{stem}-{digest[..LongSuffix]}";
    }

    /// <summary>Checks that no account has or had the name: neither here, nor at a mirrored site.</summary>
    public static bool IsFree(string name, AdminFacts f, InstanceState now)
    {
        var users = f.Users.With(AccountTable.Of(now));
        return users.Uid(name) is null
            && users.Gid(name) is null
            && !users.Accounts.WasUsed(name)
            && users.Accounts.UserOfHome(UserVerbs.DefaultHome(f, name)) is null
            && PeerIds.User(now, name) is null
            && PeerIds.Group(now, name) is null;
    }

    /// <summary>Returns the allowed characters before any <c>@</c>, or null if they contain no letter.</summary>
    private static string? StemOf(string text)
    {
        var allowed = text.TakeWhile(c => c != '@')
            .Where(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_')
            .SkipWhile(c => !char.IsAsciiLetter(c))
            .Take(MaxStemLength);
        return string.Concat(allowed).ToLowerInvariant() is { Length: > 0 } stem ? stem : null;
    }
}
