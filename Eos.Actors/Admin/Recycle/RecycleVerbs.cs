using System.Collections.Immutable;
using Eos.Gateway;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Admin.AdminVerdict;

namespace Eos.Admin;

/// <summary>Implements <c>recycle</c>, which lists, restores and purges deleted files and configures the bin.</summary>
internal static class RecycleVerbs
{
    /// <summary>The keys of the settings, each with the name used in the success message.</summary>
    private static readonly ImmutableArray<(string Key, string Says)> Settings =
    [
        ("lifetime", "lifetime"),
        ("ratio", "ratio"),
        ("size", "size"),
        ("inodes", "inodes"),
        (RecyclePolicy.AllowanceKey, "allowance"),
        ("collect-interval", "collect interval"),
        ("remove-interval", "remove interval"),
        ("dry-run", "dry run"),
        ("enforce", "enforcement"),
        ("enable", "switch"),
    ];

    public static readonly AdminVerb[] All =
    [
        new("recycle", "", AdminRight.Everybody, f =>
            Run(facts => new RecycleStatusOperation(f.Request, f.Who, facts))
        ),
        new("recycle", "ls", AdminRight.Everybody, List),
        new("recycle", "purge", AdminRight.Everybody, f => Purge(f, isPreview: false)),
        new("recycle", "purged", AdminRight.Everybody, f =>
            WithSelection(f, (bins, _) => Run(facts => new RecycleLossesOperation(f, bins, facts)))
        ),
        new("recycle", "restore", AdminRight.Everybody, Restore),
        new("recycle", "keep", AdminRight.Everybody, f =>
            f.Who.Caller.Token is null ? Run(facts => new RecycleKeepOperation(f, facts)) : RejectToken()
        ),
        new("recycle", "project", AdminRight.Root, f => Run(facts => new RecycleProjectOperation(f, facts))),
        new("recycle", "config", AdminRight.Root, Configure),
        new("recycle", "clean", AdminRight.Root, f => Run(facts => new RecycleCleanOperation(f, facts))),
    ];

    private static AdminVerdict List(AdminFacts f) =>
        (f.Word(1).Length == 0 ? 0 : Digits.Parse<ulong>(f.Word(1))) is { } limit
            ? WithSelection(f, (bins, date) => Run(facts => new RecycleListOperation(f, bins, date, limit, facts)))
            : Refuse(Errno.Invalid, $"'{f.Word(1)}' is not a valid limit; give the number of entries to list");

    /// <summary>Parses which bins and which dates a command selects.</summary>
    private static AdminVerdict WithSelection(
        AdminFacts f,
        Func<RecycleSelection, ImmutableArray<string>, AdminVerdict> decide
    )
    {
        if (f.Who.Caller.Token is not null)
            return RejectToken();
        var date = f.Word(0).Split('/', StringSplitOptions.RemoveEmptyEntries).ToImmutableArray();
        if (date.Length > 4 || date.Any(part => !part.All(char.IsAsciiDigit)))
            return Refuse(Errno.Invalid, $"'{f.Word(0)}' is not a valid date; use year[/month[/day[/index]]]");
        if (new[] { "all", "rid", "project" }.Count(f.Has) > 1)
            return Refuse(Errno.Invalid, "--all, --rid and --project are mutually exclusive");
        if (new[] { "all", "rid", "project", "team", "home" }.Count(f.Has) > 1)
            return Refuse(Errno.Invalid, "--team and --home cannot be combined with another option that selects a bin");
        if (f.Has("all") && !f.Who.IsRoot && !f.Who.Caller.IsAdmin)
            return Refuse(Errno.NotPermitted, "only root and administrators can use --all");
        if (f.Has("rid") && !ulong.TryParse(f.Option("rid"), out _))
            return Refuse(Errno.Invalid, $"'{f.Option("rid")}' is not a valid project id");

        var selection = new RecycleSelection(
            f.Has("all"),
            f.Has("rid") ? $"rid:{f.Option("rid")}" : "",
            f.Option("project")
        );
        if (f.Has("team"))
            return WithTeam(f, team => decide(selection with { Account = new(BinKind.Team, team.Gid) }, date));
        if (!f.Has("home"))
            return decide(selection, date);
        return f.Users.Accounts.User(f.Option("home")) is { } user
            ? decide(selection with { Account = AccountBin.OfUser(user.Uid) }, date)
            : Refuse(Errno.NoEntry, $"no such user: '{f.Option("home")}'; 'eos user ls' lists the users");
    }

    private static AdminVerdict WithTeam(AdminFacts f, Func<Team, AdminVerdict> decide)
    {
        if (f.Users.Accounts.Team(f.Option("team")) is not { } team)
            return Refuse(Errno.NoEntry, $"no such team: '{f.Option("team")}'; 'eos team ls' lists the teams");
        return f.Who.IsRoot || f.Who.Caller.IsAdmin || RecycleAccess.IsMember(f.Who.Caller, f.Users.Accounts, team.Gid)
            ? decide(team)
            : Refuse(Errno.NotPermitted, $"only members of {team.Name} can access its recycle bin");
    }

    public static AdminVerdict Purge(AdminFacts f, bool isPreview)
    {
        if (f.Has("key") && RecycleKey.Parse(f.Option("key")) is null)
            return Refuse(Errno.Invalid, $"'{f.Option("key")}' is not a valid restore key");
        return WithSelection(f, (bins, date) =>
            Run(facts => new RecyclePurgeOperation(
                f,
                bins,
                date,
                f.Has("key") ? RecycleKey.Parse(f.Option("key")) : null,
                facts
            )
            {
                IsPreview = isPreview,
            })
        );
    }

    /// <summary>Rejects token callers, because a bin holds files from outside the token's paths.</summary>
    private static AdminVerdict RejectToken() =>
        Refuse(Errno.AccessDenied, "the recycle bin cannot be accessed with a token");

    public static AdminVerdict Restore(AdminFacts f)
    {
        if (f.Who.Caller.Token is not null)
            return RejectToken();
        if (new[] { "force", "replace", "keep-both" }.Count(f.Has) > 1)
            return Refuse(Errno.Invalid, "--force, --replace and --keep-both are mutually exclusive");
        return RecycleKey.Parse(f.Word(0)) is { } key
            ? Run(facts => new RecycleRestoreOperation(
                f.Request,
                key,
                f.Has("force"),
                f.Has("parents"),
                versions: true,
                f.Who,
                facts
            ))
            : Refuse(Errno.Invalid, $"'{f.Word(0)}' is not a valid restore key; use fxid:… or pxid:…");
    }

    private static AdminVerdict Configure(AdminFacts f)
    {
        if (f.Has("dump"))
        {
            var policy = RecycleBin.PolicyOf(f.Instance).Dump();
            return Rows(
                [
                    policy.Aggregate(GatewayProtocol.AdminRecord.Empty, (record, pair) =>
                        record.Add(pair.Key, pair.Value)
                    ),
                ],
                policy.Select(p => $"{p.Key}={p.Value}")
            );
        }
        var wanted = Settings.Where(s => f.Has(s.Key)).ToImmutableArray();
        if (wanted.IsEmpty)
            return Refuse(Errno.Invalid, "recycle config needs a setting, or --dump");
        foreach (var (key, _) in wanted)
            if (RecyclePolicy.Usual.With(key, f.Option(key)).Refusal is { } bad)
                return Refuse(bad.Why, bad.Text);
        return Change(
            _ =>
                wanted.Aggregate(Revision.None, (revision, setting) =>
                    revision.And(RecycleBin.Section, setting.Key, f.Option(setting.Key))
                ),
            wanted.Select(s => $"success: recycle bin {s.Says} configured!")
        );
    }
}

/// <summary>The recycle bins that a command applies to.</summary>
/// <param name="All">Whether all bins are selected.</param>
/// <param name="Bin">The name of one bin, or empty.</param>
/// <param name="Project">A path that selects its project's bin, or empty.</param>
internal sealed record RecycleSelection(bool All, string Bin, string Project)
{
    /// <summary>The team or user whose directory the entries were removed from, or null if none is selected.</summary>
    public AccountBin? Account { get; init; }
}
