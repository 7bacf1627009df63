using System.Globalization;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;

namespace Eos.Admin;

/// <summary>
/// Implements <c>vid</c>, which maps clients to identities and controls who may act as another user. The rules are
/// stored in the configuration section <c>vid</c>.
/// </summary>
internal static class VidVerbs
{
    private const string Section = VidBook.Section;

    /// <summary>
    /// The authentication methods that a rule may name. Rules for methods that no endpoint offers yet are stored but
    /// never match.
    /// </summary>
    private static readonly string[] Protocols =
    [
        "krb5",
        "gsi",
        "https",
        "sss",
        "unix",
        "s3",
        "tident",
        "voms",
        "grpc",
        "oauth2",
        "password",
        "ztn",
    ];

    public static readonly AdminVerb[] All =
    [
        new("vid", "ls", AdminRight.Administrator, f => VidListing.List(VidBook.Parse(f.Instance.Section(Section)), f)),
        new("vid", "set", AdminRight.Root, f => f.Word(0) switch
            {
                "membership" => Membership(f),
                "map" => Map(f),
                "geotag" => Geotag(f),
                var other => InvalidArgument($"unknown subcommand 'vid set {other}'; use membership, map or geotag"),
            }),
        new("vid", "rm", AdminRight.Root, Remove),
        new("vid", "enable", AdminRight.Root, f => SetEnabled(f, isOn: true)),
        new("vid", "disable", AdminRight.Root, f => SetEnabled(f, isOn: false)),
        new("vid", "add", AdminRight.Root, f => Gateway(f, isAdded: true)),
        new("vid", "remove", AdminRight.Root, f => Gateway(f, isAdded: false)),
        new("vid", "publicaccesslevel", AdminRight.Root, f =>
            Digits.TryParse(f.Word(0), out uint level) && level <= VidBook.UsualPublicAccessLevel
                ? Set(f, "publicaccesslevel", f.Word(0))
                : InvalidArgument($"'{f.Word(0)}' is not a level from 0 to {VidBook.UsualPublicAccessLevel}")
        ),
        new("vid", "anonymous", AdminRight.Root, f =>
            f.Word(0) is "on" or "off"
                ? Set(f, VidBook.AnonymousKey, f.Word(0))
                : InvalidArgument($"vid anonymous takes on or off, not '{f.Word(0)}'")
        ),
        new("vid", "tokensudo", AdminRight.Root, f =>
            Enum.TryParse<TokenSudo>(f.Word(0), ignoreCase: true, out var sudo) && Enum.IsDefined(sudo)
                ? Set(f, "tokensudo", sudo.ToString().ToLowerInvariant())
                : InvalidArgument($"vid tokensudo takes always, encrypted, strong or never, not '{f.Word(0)}'")
        ),
    ];

    /// <summary>Handles <c>vid set membership uid -uids a,b | -gids a,b | +sudo | -sudo</c>.</summary>
    private static AdminVerdict Membership(AdminFacts f)
    {
        if (f.Users.Uid(f.Word(1)) is not { } uid)
            return InvalidArgument($"no such user: '{f.Word(1)}'");
        switch (f.Word(2))
        {
            case "+sudo":
                return Set(f, $"{uid}:root", "true");
            case "-sudo":
                return Set(f, $"{uid}:root", null);
            case "-uids" or "-gids":
                var ids = f.Word(3)
                    .Split(',', StringSplitOptions.RemoveEmptyEntries)
                    .Select(w => f.Word(2) == "-uids" ? f.Users.Uid(w) : f.Users.Gid(w))
                    .ToList();
                return ids.Count == 0 || ids.Contains(null)
                    ? InvalidArgument($"'{f.Word(3)}' is not a list of known users or groups")
                    : Set(f, $"{uid}:{f.Word(2)[1..]}", string.Join(',', ids));
            default:
                return InvalidArgument("vid set membership USER needs -uids, -gids, +sudo or -sudo");
        }
    }

    /// <summary>Handles <c>vid set map</c>, for example <c>vid set map -sss name vuid:7 vgid:8</c>.</summary>
    private static AdminVerdict Map(AdminFacts f)
    {
        var protocol = f.Word(1).TrimStart('-');
        var pattern = f.Word(2).Trim('"');
        if (!Protocols.Contains(protocol) || pattern.Length == 0 || pattern.Contains('"'))
            return InvalidArgument($"usage: vid set map -{string.Join("|-", Protocols)} PATTERN [vuid:UID] [vgid:GID]");
        var changes = new Dictionary<string, string?>();
        foreach (var arg in f.Request.Arguments.Skip(3))
        {
            var half =
                arg.StartsWith("vuid:", StringComparison.Ordinal) ? "uid"
                : arg.StartsWith("vgid:", StringComparison.Ordinal) ? "gid"
                : "";
            var id =
                half == "uid" ? f.Users.Uid(arg[5..])
                : half == "gid" ? f.Users.Gid(arg[5..])
                : null;
            if (id is null)
                return InvalidArgument($"'{arg}' is neither vuid:<user> nor vgid:<group>");
            changes[$"{protocol}:\"{pattern}\":{half}"] = id.Value.ToString(CultureInfo.InvariantCulture);
        }
        return changes.Count == 0 ? InvalidArgument("vid set map needs vuid:, vgid: or both") : Set(f, changes);
    }

    private static AdminVerdict Geotag(AdminFacts f) =>
        f.Request.Arguments.Length == 3
        && f.Word(1).Length > 0
        && f.Word(2).Split("::").All(t => t.Length is > 0 and <= 8)
            ? Set(f, $"geotag:{f.Word(1)}", f.Word(2))
            : InvalidArgument(
                "usage: vid set geotag ADDRESS-PREFIX TAG, where each ::-separated part of TAG has 1 to 8 characters"
            );

    /// <summary>
    /// Handles <c>vid rm membership uid</c> and <c>vid rm key</c>, with a key as <c>vid ls</c> prints it.
    /// </summary>
    private static AdminVerdict Remove(AdminFacts f)
    {
        var keys =
            f.Word(0) == "membership"
                ? f.Users.Uid(f.Word(1)) is { } uid
                    ? [$"{uid}:uids", $"{uid}:gids", $"{uid}:root"]
                    : []
                : new[] { f.Word(0), f.Word(0).StartsWith("vid:", StringComparison.Ordinal) ? f.Word(0)[4..] : "" };
        return Change(
            now =>
                keys.Where(k => now[Section, k] is not null)
                    .Aggregate(Revision.None, (all, key) => all.And(Section, key, null))
                    is { Values.IsEmpty: false } found
                    ? MappedSessions.EndWith(found, now, f.Now)
                    : Revision.Refuse(Errno.NoEntry, $"no vid rule matches '{f.Word(0)}'"),
            $"success: rm vid [ {f.Word(0)} ]"
        );
    }

    private static AdminVerdict SetEnabled(AdminFacts f, bool isOn)
    {
        var protocol = f.Word(0);
        if (!Protocols.Contains(protocol))
            return InvalidArgument(
                $"unknown authentication method '{protocol}'; use one of {string.Join(' ', Protocols)}"
            );
        var isEnabledByDefault = VidBook.Usual.IsEnabled(protocol);
        var value = isOn
            ? isEnabledByDefault
                ? null
                : "0"
            : isEnabledByDefault
                ? VidBook.NotEnabled.ToString(CultureInfo.InvariantCulture)
                : null;
        return Set(
            f,
            new() { [$"{protocol}:\"{MapRule.ByName}\":uid"] = value, [$"{protocol}:\"{MapRule.ByName}\":gid"] = value }
        );
    }

    /// <summary>
    /// Handles <c>vid add|remove gateway host [prot]</c>. Eos trusts the user identities that such a host sends.
    /// </summary>
    private static AdminVerdict Gateway(AdminFacts f, bool isAdded)
    {
        var host = f.Word(1);
        var protocol = f.Word(2).Length > 0 ? f.Word(2) : "*";
        if (
            f.Word(0) != "gateway"
            || host.Length == 0
            || host.Contains('"')
            || (protocol != "*" && !Protocols.Contains(protocol))
        )
            return InvalidArgument(
                $"usage: vid {(isAdded ? "add" : "remove")} gateway HOST [{string.Join('|', Protocols)}]"
            );
        var value = isAdded ? "0" : null;
        return Set(
            f,
            new() { [$"tident:\"{protocol}@{host}\":uid"] = value, [$"tident:\"{protocol}@{host}\":gid"] = value }
        );
    }

    private static AdminVerdict Set(AdminFacts f, string key, string? value) => Set(f, new() { [key] = value });

    private static AdminVerdict Set(AdminFacts f, Dictionary<string, string?> changes) =>
        Change(
            now =>
                MappedSessions.EndWith(
                    changes.Aggregate(Revision.None, (all, c) => all.And(Section, c.Key, c.Value)),
                    now,
                    f.Now
                ),
            [.. changes.Select(c => $"success: {(c.Value is null ? "removed" : "set")} vid [ {c.Key} ]")]
        );

    private static AdminVerdict InvalidArgument(string text) => Refuse(Errno.Invalid, text);
}
