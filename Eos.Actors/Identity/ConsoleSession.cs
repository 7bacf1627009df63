using System.Globalization;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Identity;

/// <summary>
/// A browser login, stored in the configuration section <c>console</c> so that every node accepts it. The browser sends
/// <c>console.ID.SECRET</c> as its login.
/// </summary>
/// <param name="Ends">The expiry time, in Unix seconds.</param>
/// <param name="Digest">The digest of the secret.</param>
internal sealed record ConsoleSession(uint Uid, uint Gid, long Ends, string Digest)
{
    public const string Section = AccountSections.Console;
    public const string Ended = "the login has ended: log in again, or run 'eos console' for a new link";
    public const long LifeSeconds = 12 * 3600;

    internal static readonly Refusal EndedError = new(Errno.AccessDenied, Ended) { Reason = ErrorReason.SessionEnded };

    private const string Prefix = "console.";
    private const string NoDigest = "-";

    public bool IsLoggedOut => Digest == NoDigest;

    /// <summary>Checks for a session login. A password login always has a colon, so it never matches.</summary>
    public static bool IsSessionLogin(string login) =>
        login.StartsWith(Prefix, StringComparison.Ordinal) && !login.Contains(':', StringComparison.Ordinal);

    public static string LoginOf(string id, string secret) => $"{Prefix}{id}.{secret}";

    /// <summary>Returns the session id in a login, or an empty string if it is not a session login.</summary>
    public static string IdOf(string login) => IsSessionLogin(login) && login.Split('.') is [_, var id, _] ? id : "";

    /// <summary>Returns the id of the root session that this one derives from. A family ends together.</summary>
    public static string FamilyOf(string id) => id.Split('-')[0];

    public static string CredentialOf(string id) => CredentialIds.Console + FamilyOf(id);

    /// <param name="ids">The ids of the sessions to return, or null for all.</param>
    public static IEnumerable<(string Id, ConsoleSession Session)> In(
        InstanceState instance,
        IEnumerable<string>? ids = null
    ) =>
        from id in ids ?? instance.Section(Section).Keys
        let session = Parse(instance[Section, id])
        where session is not null
        select (id, session);

    /// <summary>Parses the output of <see cref="Write"/>. Returns null if it is malformed.</summary>
    public static ConsoleSession? Parse(string? text) =>
        text?.Split(' ') is [var user, var group, var end, var digest]
        && uint.TryParse(user, CultureInfo.InvariantCulture, out var uid)
        && uint.TryParse(group, CultureInfo.InvariantCulture, out var gid)
        && long.TryParse(end, CultureInfo.InvariantCulture, out var ends)
            ? new ConsoleSession(uid, gid, ends, digest)
            : null;

    /// <summary>Returns the session of a login, or null if the login is invalid or has expired.</summary>
    public static ConsoleSession? Find(string login, IReadOnlyDictionary<string, string> section, Instant now)
    {
        if (Parse(section.GetValueOrDefault(IdOf(login))) is not { } session || session.Ends <= now.Seconds)
            return null;
        return Passwords.HasDigest(login.Split('.')[^1], session.Digest) ? session : null;
    }

    /// <summary>Ends the session. The row is kept for as long as its link could be replayed.</summary>
    public ConsoleSession LogOut(Instant now) =>
        this with
        {
            Digest = NoDigest,
            Ends = Math.Min(Ends, now.Seconds + ConsoleLink.LifeSeconds),
        };

    public string Write() => $"{Uid} {Gid} {Ends} {Digest}";
}
