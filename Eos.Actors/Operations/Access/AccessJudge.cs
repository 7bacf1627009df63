using System.ComponentModel;
using System.Globalization;
using Eos.Identity;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>The result of the access check for a request that is not admitted.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record AccessVerdict
{
    /// <summary>The caller must wait and retry.</summary>
    /// <param name="Why">The error if waiting will not help, otherwise <c>None</c>.</param>
    public sealed record Stall(TimeSpan Pause, string Text, Errno Why = Errno.None) : AccessVerdict;

    public sealed record No(Refusal Why) : AccessVerdict;

    /// <summary>The caller is redirected to another server.</summary>
    public sealed record Away(AccessRedirect To) : AccessVerdict;
}

/// <summary>The properties of a request that the access check uses.</summary>
/// <param name="Running">The number of running requests of this user.</param>
/// <param name="RunningAll">The number of running requests of all users.</param>
/// <param name="Rates">The recent requests per second of this command, for the user and for the group.</param>
/// <param name="Chance">A random number from 0 to 1 that spreads out the retries of stalled callers.</param>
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
    /// <summary>The verified host name of the caller's address, or null if it has none.</summary>
    internal string? HostName { get; init; }
}

/// <summary>
/// Decides whether a request is admitted. The checks run in EOS's order: allow lists, concurrency limits, bans, stalls
/// (all, read, write), rate limits, redirects. Users with a uid up to 3 are exempt unless they use a token.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class AccessJudge
{
    private const uint MaxExemptUid = 3;

    /// <summary>The allowed domain that merges the domain list with that of users, groups and hosts.</summary>
    private const string MergeListsMarker = "-";

    /// <summary>The multiple of a rate limit above which a caller is stalled instead of slowed down.</summary>
    private const double CutOff = 1.33;

    private static readonly TimeSpan BanPause = TimeSpan.FromSeconds(300);
    private static readonly TimeSpan RatePause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(40);
    private static readonly TimeSpan MaxJitter = TimeSpan.FromSeconds(5);

    /// <summary>Returns null if the request is admitted.</summary>
    public static AccessVerdict? Judge(AccessBook book, AccessQuestion q)
    {
        if (book.IsEmpty)
            return null;

        var ofPrincipal =
            q.Who.Principal is { } principal && !IsExempt(principal)
                ? CheckBans(book, q with { Who = principal })
                : null;
        return ofPrincipal
            ?? (IsExempt(q.Who) ? null : CheckAllowLists(book, q) ?? CheckStalls(book, q) ?? CheckRedirects(book, q));
    }

    /// <summary>Returns the redirect for a read that failed with this errno, or null if no rule applies.</summary>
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

    private static bool IsExempt(VirtualIdentity who) => who.Uid <= MaxExemptUid && who.Caller.Token is null;

    private static AccessVerdict? CheckBans(AccessBook book, AccessQuestion q) =>
        book.Banned.Any(row => Matches(row, q))
            ? new AccessVerdict.Stall(
                BanPause + MaxJitter * q.Chance,
                "you are banned from this instance: contact its administrator",
                Errno.NotPermitted
            )
            : null;

    private static AccessVerdict? CheckStalls(AccessBook book, AccessQuestion q)
    {
        if (book.NoStallHosts.Any(IsCaller) || (!book.StallHosts.IsEmpty && !book.StallHosts.Any(IsCaller)))
            return null;
        var user = q.Users.User(q.Who.Uid);
        if (Limit("threads:max") is { } max && (ulong)q.RunningAll > max)
            return Stall(RatePause, "too many concurrent requests");
        if (book.ThreadsOf(user, q.Who.Uid) is { } own && (ulong)q.Running > own)
            return Stall(RatePause, $"too many concurrent requests from {user}");
        if (CheckBans(book, q) is { } ban)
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

        bool IsCaller(string pattern) =>
            Matches(pattern, q.Who.Host) || (q.HostName is { } name && Matches(pattern, name));

        ulong? Limit(string key) => book.Limits.TryGetValue(key, out var limit) ? limit : null;

        AccessVerdict Stall(TimeSpan pause, string text) => new AccessVerdict.Stall(pause + MaxJitter * q.Chance, text);

        AccessVerdict? TooFast(ulong? limit, double rate)
        {
            if (limit is not { } allowed || rate <= allowed)
                return null;
            if (rate > allowed * CutOff)
                return Stall(RatePause, $"more than {allowed} {q.Command} requests per second");
            var delay = TimeSpan.FromSeconds(rate / Math.Max(1, allowed) - 1);
            return new AccessVerdict.Stall(
                delay < MaxDelay ? delay : MaxDelay,
                $"more than {allowed} {q.Command} requests per second"
            );
        }
    }

    private static AccessVerdict? CheckRedirects(AccessBook book, AccessQuestion q) =>
        (book.Redirects.GetValueOrDefault("*") ?? book.Redirects.GetValueOrDefault(q.IsWrite ? "w:*" : "r:*")) is { } to
            ? new AccessVerdict.Away(to)
            : null;

    /// <summary>
    /// Checks the three allow lists, each of which applies only if it is not empty: tokens (for callers that present
    /// one); users, groups, hosts and <c>user@domain</c>; and domains. The domain <c>-</c> merges the last two lists,
    /// so that a match in either is enough.
    /// </summary>
    private static AccessVerdict? CheckAllowLists(AccessBook book, AccessQuestion q)
    {
        var tokens = book.Allowed.Where(row => row.Kind == "token").ToList();
        if (q.Who.Token is not null && IsMissing(tokens))
            return No("the token is not allowed");

        var domains = book.Allowed.Where(row => row.Kind == "domain" && !row.Name.Contains('@')).ToList();
        var callers = book.Allowed.Except(tokens).Except(domains).ToList();
        if (domains.Remove(("domain", MergeListsMarker)))
        {
            callers.AddRange(domains);
            domains.Clear();
        }
        if (IsMissing(callers))
            return No("user access restricted");
        return IsMissing(domains) ? No("domain access restricted") : null;

        bool IsMissing(List<(string, string)> list) => list.Count > 0 && !list.Exists(row => Matches(row, q));

        static AccessVerdict No(string why) =>
            new AccessVerdict.No(
                new Refusal(Errno.AccessDenied, $"give access - {why} - contact your instance administrator")
            );
    }

    /// <summary>Checks whether a ban or allow entry matches the caller.</summary>
    private static bool Matches((string Kind, string Name) row, AccessQuestion q) =>
        Matches(row, q, q.Who.Host) || (q.HostName is { } name && Matches(row, q, name));

    private static bool Matches((string Kind, string Name) row, AccessQuestion q, string host)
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

    /// <summary>Matches a host name against a pattern in which <c>*</c> stands for any characters.</summary>
    private static bool Matches(string pattern, string host)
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
