using System.Collections.Immutable;
using System.ComponentModel;
using System.Globalization;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>The target of a redirect. Callers wait for <paramref name="Delay"/> before they follow it.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AccessRedirect(string Host, int Port, TimeSpan Delay)
{
    /// <summary>The port for HTTP clients, or 0 if they are not redirected.</summary>
    internal int HttpPort { get; init; }
}

/// <summary>
/// The access rules and rate limits in the configuration's <c>access</c> section. Example keys: <c>ban:user:7</c>,
/// <c>allow:host:…</c>, <c>redirect:*</c>, <c>stall:w:*</c>, <c>limit:rate:user:*:Stat</c>, <c>stallhosts:stall:…</c>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record AccessBook
{
    public const string Section = "access";

    /// <summary>The kinds of subject that can be banned or allowed, in listing order.</summary>
    public static readonly string[] Kinds = ["user", "group", "host", "domain", "token"];

    public static readonly AccessBook Empty = new();

    public ImmutableSortedSet<(string Kind, string Name)> Banned { get; init; } = [];
    public ImmutableSortedSet<(string Kind, string Name)> Allowed { get; init; } = [];

    /// <summary>The redirect rules, keyed by <c>*</c>, <c>r:*</c>, <c>w:*</c> or an errno name.</summary>
    public ImmutableSortedDictionary<string, AccessRedirect> Redirects { get; init; } =
        ImmutableSortedDictionary.Create<string, AccessRedirect>(StringComparer.Ordinal);

    public ImmutableSortedDictionary<string, TimeSpan> Stalls { get; init; } =
        ImmutableSortedDictionary.Create<string, TimeSpan>(StringComparer.Ordinal);

    /// <summary>The limits, keyed by <c>threads:…</c> or <c>rate:user|group:name:counter</c>.</summary>
    public ImmutableSortedDictionary<string, ulong> Limits { get; init; } =
        ImmutableSortedDictionary.Create<string, ulong>(StringComparer.Ordinal);

    /// <summary>The only hosts that are stalled, unless the set is empty.</summary>
    public ImmutableSortedSet<string> StallHosts { get; init; } = [];

    /// <summary>The hosts that are never stalled.</summary>
    public ImmutableSortedSet<string> NoStallHosts { get; init; } = [];

    public bool IsEmpty => Banned.IsEmpty && Allowed.IsEmpty && Redirects.IsEmpty && Stalls.IsEmpty && Limits.IsEmpty;

    /// <summary>Whether requests have to be counted.</summary>
    public bool HasLimits => !Limits.IsEmpty;

    /// <summary>Whether any rule depends on the caller's host name.</summary>
    internal bool UsesHostNames =>
        !IsEmpty
        && (
            !StallHosts.IsEmpty
            || !NoStallHosts.IsEmpty
            || Banned.Concat(Allowed).Any(row => row.Kind is "host" or "domain")
        );

    /// <summary>Returns the max number of concurrent requests of a user, or null if no rule applies.</summary>
    public ulong? ThreadsOf(string name, uint uid)
    {
        foreach (
            var key in new[] { $"threads:{name}", $"threads:{uid.ToString(CultureInfo.InvariantCulture)}", "threads:*" }
        )
            if (Limits.TryGetValue(key, out var limit))
                return limit;
        return null;
    }

    /// <summary>Checks for root, or uid 2 or 3 with its role. No rule applies to them without a token.</summary>
    internal static bool IsExempt(VirtualIdentity who) =>
        who.Caller is { Uid: 0, Token: null } or { IsDaemon: true } or { Uid: Caller.AdminUser, IsAdmin: true };

    /// <summary>Returns the redirect for a read that failed with this errno, or null if no rule applies.</summary>
    internal AccessRedirect? RedirectAfter(VirtualIdentity who, Errno why) =>
        IsExempt(who)
            ? null
            : why switch
            {
                Errno.NoEntry => Redirects.GetValueOrDefault("ENOENT:*"),
                Errno.NoNetwork => Redirects.GetValueOrDefault("ENONET:*"),
                Errno.NetworkUnreachable => Redirects.GetValueOrDefault("ENETUNREACH:*"),
                _ => null,
            };

    public static AccessBook Parse(InstanceState instance)
    {
        var book = Empty;
        foreach (var (key, value) in instance.Section(Section))
            book = book.With(key, value);
        return book;
    }

    /// <summary>Parses <c>host[:port[:ms[:http-port]]]</c>. Returns null if the text is invalid.</summary>
    public static AccessRedirect? ParseRedirect(string text)
    {
        const int defaultPort = 1094;
        var parts = text.Split(':');
        if (parts.Length is 0 or > 4 || parts[0].Length == 0 || parts[0].Any(char.IsWhiteSpace))
            return null;
        var (port, httpPort) = (PortAt(1, defaultPort), PortAt(3, 0));
        var delay = parts.Length > 2 ? Digits.Parse<int>(parts[2]) : 0;
        return port is null || httpPort is null || delay is null
            ? null
            : new(parts[0], port.Value, TimeSpan.FromMilliseconds(delay.Value)) { HttpPort = httpPort.Value };

        int? PortAt(int index, int absent) =>
            parts.Length <= index ? absent
            : Digits.TryParse(parts[index], out ushort number) && number > 0 ? number
            : null;
    }

    private AccessBook With(string key, string value)
    {
        var (list, rest) = key.Split(':', 2) is [var first, var second] ? (first, second) : (key, "");
        return list switch
        {
            "ban" when Split(rest) is { } who => this with { Banned = Banned.Add(who) },
            "allow" when Split(rest) is { } who => this with { Allowed = Allowed.Add(who) },
            "redirect" when ParseRedirect(value) is { } to => this with { Redirects = Redirects.SetItem(rest, to) },
            "stall" when Digits.TryParse(value, out int seconds) => this with
            {
                Stalls = Stalls.SetItem(rest, TimeSpan.FromSeconds(seconds)),
            },
            "limit" when Digits.TryParse(value, out ulong limit) => this with { Limits = Limits.SetItem(rest, limit) },
            "stallhosts" when Split(rest) is { Kind: "stall" } host => this with
            {
                StallHosts = StallHosts.Add(host.Name),
            },
            "stallhosts" when Split(rest) is { Kind: "nostall" } host => this with
            {
                NoStallHosts = NoStallHosts.Add(host.Name),
            },
            _ => this,
        };
    }

    private static (string Kind, string Name)? Split(string text) =>
        text.Split(':', 2) is [var kind, var name] ? (kind, name) : null;
}
