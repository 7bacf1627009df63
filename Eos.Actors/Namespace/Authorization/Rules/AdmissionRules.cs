using System.Globalization;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Operations.AccessBook;

namespace Eos.Namespace;

/// <summary>
/// Decides whether a request is admitted. The checks run in EOS's order: allow lists, concurrency limits, bans, stalls
/// (all, read, write), rate limits, redirects. Users with a uid up to 3 are exempt unless they use a token.
/// </summary>
internal static class AdmissionRules
{
    /// <summary>The allowed domain that merges the domain list with that of users, groups and hosts.</summary>
    private const string MergeListsMarker = "-";

    /// <summary>The multiple of a rate limit above which a caller is stalled instead of slowed down.</summary>
    private const double CutOff = 1.33;

    private static readonly TimeSpan BanPause = TimeSpan.FromSeconds(300);
    private static readonly TimeSpan RatePause = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(40);
    private static readonly TimeSpan MaxJitter = TimeSpan.FromSeconds(5);

    /// <summary>Returns null if the request is admitted.</summary>
    public static AccessVerdict? Check(AccessBook book, AccessQuestion q)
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
