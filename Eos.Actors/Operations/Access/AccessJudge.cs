using System.ComponentModel;
using System.Globalization;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>What becomes of a request before it is looked at.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record AccessVerdict
{
    /// <summary>The caller waits and asks again.</summary>
    /// <param name="Why">None, or why waiting is of no use.</param>
    public sealed record Stall(TimeSpan Pause, string Text, Errno Why = Errno.None) : AccessVerdict;

    public sealed record No(Refusal Why) : AccessVerdict;

    /// <summary>The caller is to ask elsewhere.</summary>
    public sealed record Away(AccessRedirect To) : AccessVerdict;
}

/// <summary>One request, as far as access depends on it.</summary>
/// <param name="Running">Requests of this user that run now.</param>
/// <param name="RunningAll">Of all users.</param>
/// <param name="Rates">Requests a second of this command, lately: of the user, of the group.</param>
/// <param name="Chance">0 to 1: those that are stalled do not come back all at once.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct AccessQuestion(
    VirtualIdentity Who,
    string Command,
    bool IsWrite,
    int Running,
    int RunningAll,
    (double User, double Group) Rates,
    UserBook Users,
    double Chance
)
{
    /// <summary>The confirmed name of the caller's address; null: it has none.</summary>
    internal string? HostName { get; init; }
}

/// <summary>
/// Whether a request is let in, in EOS's order: whether the caller is among those who are allowed, if anybody is; too
/// many at once; banned; stalled altogether, for reading, for writing; too fast; then redirected. Users up to 3 are
/// never held up, unless they come by a token.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AccessJudge
{
    private const uint LastExempt = 3;

    /// <summary>Among the domains that are allowed: they are one list with users, groups and hosts.</summary>
    private const string OneList = "-";

    /// <summary>So much above its limit a user is stalled, and before that slowed down.</summary>
    private const double CutOff = 1.33;

    private static readonly TimeSpan BanPause = TimeSpan.FromSeconds(300);
    private static readonly TimeSpan RatePause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(40);
    private static readonly TimeSpan Spread = TimeSpan.FromSeconds(5);

    /// <summary>Null: it is let in.</summary>
    public static AccessVerdict? Judge(AccessBook book, AccessQuestion q)
    {
        if (book.IsEmpty)
            return null;

        var ofPrincipal =
            q.Who.Principal is { } principal && !IsExempt(principal) ? Banned(book, q with { Who = principal }) : null;
        return ofPrincipal ?? (IsExempt(q.Who) ? null : Unlisted(book, q) ?? Held(book, q) ?? Sent(book, q));
    }

    /// <summary>Where a refused read is to be asked again, for errnos that have a rule.</summary>
    public static AccessRedirect? After(AccessBook book, VirtualIdentity who, Errno why) =>
        IsExempt(who)
            ? null
            : why switch
            {
                Errno.NoEntry => book.Redirects.GetValueOrDefault("ENOENT:*"),
                Errno.NoNetwork => book.Redirects.GetValueOrDefault("ENONET:*"),
                Errno.NetworkUnreachable => book.Redirects.GetValueOrDefault("ENETUNREACH:*"),
                _ => null,
            };

    private static bool IsExempt(VirtualIdentity who) => who.Uid <= LastExempt && who.Caller.Token is null;

    private static AccessVerdict? Banned(AccessBook book, AccessQuestion q) =>
        book.Banned.Any(row => Fits(row, q))
            ? new AccessVerdict.Stall(
                BanPause + Spread * q.Chance,
                "you are banned from this instance: contact its administrator",
                Errno.NotPermitted
            )
            : null;

    private static AccessVerdict? Held(AccessBook book, AccessQuestion q)
    {
        if (book.NoStallHosts.Any(IsCaller) || (!book.StallHosts.IsEmpty && !book.StallHosts.Any(IsCaller)))
            return null;
        var user = q.Users.User(q.Who.Uid);
        if (Limit("threads:max") is { } max && (ulong)q.RunningAll > max)
            return Stall(RatePause, "too many requests run at once");
        if (book.ThreadsOf(user, q.Who.Uid) is { } own && (ulong)q.Running > own)
            return Stall(RatePause, $"too many requests of {user} run at once");
        if (Banned(book, q) is { } ban)
            return ban;
        foreach (var key in new[] { "*", q.IsWrite ? "w:*" : "r:*" })
            if (book.Stalls.TryGetValue(key, out var pause) && pause > TimeSpan.Zero)
                return Stall(
                    pause,
                    q.IsWrite && key != "*" ? "writing is stalled by a rule" : "requests are stalled by a rule"
                );
        var group = q.Users.Group(q.Who.Gid);
        return TooFast(Limit($"rate:user:{user}:{q.Command}") ?? Limit($"rate:user:*:{q.Command}"), q.Rates.User)
            ?? TooFast(Limit($"rate:group:{group}:{q.Command}") ?? Limit($"rate:group:*:{q.Command}"), q.Rates.Group);

        bool IsCaller(string pattern) => Fits(pattern, q.Who.Host) || (q.HostName is { } name && Fits(pattern, name));

        ulong? Limit(string key) => book.Limits.TryGetValue(key, out var limit) ? limit : null;

        AccessVerdict Stall(TimeSpan pause, string text) => new AccessVerdict.Stall(pause + Spread * q.Chance, text);

        AccessVerdict? TooFast(ulong? limit, double rate)
        {
            if (limit is not { } allowed || rate <= allowed)
                return null;
            if (rate > allowed * CutOff)
                return Stall(RatePause, $"more than {allowed} {q.Command} a second");
            var delay = TimeSpan.FromSeconds(rate / Math.Max(1, allowed) - 1);
            return new AccessVerdict.Stall(
                delay < MaxDelay ? delay : MaxDelay,
                $"more than {allowed} {q.Command} a second"
            );
        }
    }

    private static AccessVerdict? Sent(AccessBook book, AccessQuestion q) =>
        (book.Redirects.GetValueOrDefault("*") ?? book.Redirects.GetValueOrDefault(q.IsWrite ? "w:*" : "r:*")) is { } to
            ? new AccessVerdict.Away(to)
            : null;

    /// <summary>
    /// Three lists, each of which counts if there is something in it. Of tokens: one that is shown must be listed. Of
    /// users, groups, hosts and `user@domain`: the caller must be one of them. Of domains: the caller must come from
    /// one. A domain `-` makes one list of the last two: then it is enough to be in either.
    /// </summary>
    private static AccessVerdict? Unlisted(AccessBook book, AccessQuestion q)
    {
        var tokens = book.Allowed.Where(row => row.Kind == "token").ToList();
        if (q.Who.Token is not null && IsMissing(tokens))
            return No("the token is not allowed");

        var domains = book.Allowed.Where(row => row.Kind == "domain" && !row.Name.Contains('@')).ToList();
        var callers = book.Allowed.Except(tokens).Except(domains).ToList();
        if (domains.Remove(("domain", OneList)))
        {
            callers.AddRange(domains);
            domains.Clear();
        }
        if (IsMissing(callers))
            return No("user access restricted");
        return IsMissing(domains) ? No("domain access restricted") : null;

        bool IsMissing(List<(string, string)> list) => list.Count > 0 && !list.Exists(row => Fits(row, q));

        static AccessVerdict No(string why) =>
            new AccessVerdict.No(
                new Refusal(Errno.AccessDenied, $"give access - {why} - contact your instance administrator")
            );
    }

    /// <summary>Whether a row of those who are banned or allowed means the caller.</summary>
    private static bool Fits((string Kind, string Name) row, AccessQuestion q) =>
        Fits(row, q, q.Who.Host) || (q.HostName is { } name && Fits(row, q, name));

    private static bool Fits((string Kind, string Name) row, AccessQuestion q, string host)
    {
        var who = q.Who;
        var number = who.Uid.ToString(CultureInfo.InvariantCulture);
        var name = q.Users.User(who.Uid);
        var domain = host.IndexOf('.', StringComparison.Ordinal) is var dot and > 0 ? host[(dot + 1)..] : "localdomain";
        return row.Kind switch
        {
            "user" => row.Name == number,
            "group" => who.Gids.Any(g => row.Name == g.ToString(CultureInfo.InvariantCulture)),
            "host" => row.Name.Equals(host, StringComparison.OrdinalIgnoreCase),
            "domain" => row.Name == domain || row.Name == $"{number}@{domain}" || row.Name == $"{name}@{domain}",
            "token" => who.Token?.Voucher == row.Name,
            _ => false,
        };
    }

    /// <summary>`*` stands for any part of a host's name.</summary>
    private static bool Fits(string pattern, string host)
    {
        var at = 0;
        var parts = pattern.Split('*');
        for (var i = 0; i < parts.Length; i++)
        {
            var found =
                i == 0 ? (host.StartsWith(parts[0], StringComparison.Ordinal) ? 0 : -1)
                : i == parts.Length - 1
                    ? (
                        host.Length - at >= parts[i].Length && host.EndsWith(parts[i], StringComparison.Ordinal)
                            ? host.Length - parts[i].Length
                            : -1
                    )
                : host.IndexOf(parts[i], at, StringComparison.Ordinal);
            if (found < at)
                return false;
            at = found + parts[i].Length;
        }
        return parts.Length > 1 || host.Length == pattern.Length;
    }
}
