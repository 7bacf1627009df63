using System.Globalization;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>
/// A browser that has logged in: a row of the configuration's section `console`, so that every node knows it. The
/// browser shows `console.ID.SECRET` as its login.
/// </summary>
/// <param name="Ends">Seconds since 1970.</param>
/// <param name="Digest">Of the secret.</param>
internal sealed record ConsoleSession(uint Uid, uint Gid, long Ends, string Digest)
{
    public const string Section = "console";
    public const string Ended = "the login has ended: log in again, or run 'eos console' for a new link";
    public const long LifeSeconds = 12 * 3600;

    private const string Prefix = "console.";
    private const string NoDigest = "-";

    public bool IsLoggedOut => Digest == NoDigest;

    /// <summary>The login of a password has a colon, whatever its user is called.</summary>
    public static bool IsOne(string login) =>
        login.StartsWith(Prefix, StringComparison.Ordinal) && !login.Contains(':', StringComparison.Ordinal);

    public static string LoginOf(string id, string secret) => $"{Prefix}{id}.{secret}";

    /// <summary>Empty: it is no login of this form.</summary>
    public static string IdOf(string login) => IsOne(login) && login.Split('.') is [_, var id, _] ? id : "";

    /// <summary>The first of the sessions that have led to this one. They end together.</summary>
    public static string FamilyOf(string id) => id.Split('-')[0];

    public static string CredentialOf(string id) => CredentialIds.Console + FamilyOf(id);

    public static IEnumerable<(string Id, ConsoleSession Session)> In(InstanceState instance) =>
        from pair in instance.Section(Section)
        let session = Parse(pair.Value)
        where session is not null
        select (pair.Key, session);

    /// <summary>Null: it is not as <see cref="Write"/> makes it.</summary>
    public static ConsoleSession? Parse(string? text) =>
        text?.Split(' ') is [var user, var group, var end, var digest]
        && uint.TryParse(user, CultureInfo.InvariantCulture, out var uid)
        && uint.TryParse(group, CultureInfo.InvariantCulture, out var gid)
        && long.TryParse(end, CultureInfo.InvariantCulture, out var ends)
            ? new ConsoleSession(uid, gid, ends, digest)
            : null;

    /// <summary>Null: the login stands for no session that lasts.</summary>
    public static ConsoleSession? Find(string login, IReadOnlyDictionary<string, string> section, Instant now)
    {
        if (Parse(section.GetValueOrDefault(IdOf(login))) is not { } session || session.Ends <= now.Seconds)
            return null;
        return Passwords.HasDigest(login.Split('.')[^1], session.Digest) ? session : null;
    }

    /// <summary>The row stays as long as its link could be shown again.</summary>
    public ConsoleSession LogOut(Instant now) =>
        this with
        {
            Digest = NoDigest,
            Ends = Math.Min(Ends, now.Seconds + ConsoleLink.LifeSeconds),
        };

    public string Write() => $"{Uid} {Gid} {Ends} {Digest}";
}
