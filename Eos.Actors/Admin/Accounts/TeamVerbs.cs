using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>team add|ls|join|leave|rm</c>. A team is a user group that the instance stores.</summary>
internal static class TeamVerbs
{
    public static readonly AdminVerb[] All =
    [
        UserVerbs.ManagementVerb("team", "add", f =>
            UserVerbs.ValidateName(f.Word(0)) ?? UserVerbs.ValidateGid(f) ?? WithMembers(f, members => Add(f, members))
        ),
        UserVerbs.ManagementVerb("team", "join", f => WithMembers(f, members => Join(f, members))),
        UserVerbs.ManagementVerb("team", "leave", f =>
            WithMembers(f, members =>
                AffectedKeys.OfLeavers(
                    f,
                    members,
                    Update(f, team => team with { Members = team.Members.RemoveRange(members) })
                )
            )
        ),
        UserVerbs.ManagementVerb("team", "rm", f =>
            FormerAccount.RemoveTeam(
                f,
                AffectedKeys.OfRemovedTeam(f, Update(f, team => team with { Members = [], IsRemoved = true }))
            )
        ),
        UserVerbs.ReadOnlyVerb("team", "ls", f =>
            ReportPage.List(
                f.Request,
                f.Users.Accounts.TeamsFrom(f.Request.Cursor),
                team => team.Name,
                team => TeamLinks.AddGroups(f, RecordOf(f, team), team),
                "name",
                "members"
            )
        ),
    ];

    public static Revision NoSuchTeam(AdminFacts f) =>
        Revision.Refuse(Errno.NoEntry, $"no such team: '{f.Word(0)}'; 'eos team ls' lists the teams");

    private static AdminVerdict WithMembers(AdminFacts f, Func<ImmutableArray<uint>, AdminVerdict> decide)
    {
        var names = f
            .Request.Arguments.Skip(1)
            .SelectMany(list => list.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries))
            .ToList();
        return names.Find(name => f.Users.Uid(name) is null or VirtualIdentity.NobodyId) is { } unknown
            ? Refuse(Errno.NoEntry, $"no such user: '{unknown}'")
            : decide([.. names.Select(name => f.Users.Uid(name)!.Value).Distinct()]);
    }

    private static AdminVerdict Join(AdminFacts f, ImmutableArray<uint> members)
    {
        var change = (Alter)Update(f, team => team with { Members = [.. team.Members.Union(members)] }, members);
        return Run(facts => new AccountOperation(f, facts)
        {
            Revise = (now, _) => change.Revise(now),
            Describe = (_, lines) => new Report(f.Request.Head.Op, [], [.. change.Lines, .. lines]),
        });
    }

    private static AdminVerdict Add(AdminFacts f, ImmutableArray<uint> members)
    {
        var name = f.Word(0);
        return Run(facts => new AccountOperation(f, facts)
        {
            Directory = f.Has("directory") ? f.Option("directory") : $"/eos/{f.Settings.Instance}/teams/{name}",
            OwnerIn = now =>
                (AccountTable.Of(now).Team(name)?.Gid ?? WantedGid(f, now)) is { } gid ? new Owner(0, gid) : null,
            Exists = f.Users.Accounts.Team(name) is not null,
            Revise = (now, path) => Create(f, now, members, path),
            Describe = (now, lines) =>
                new Report(f.Request.Head.Op, [RecordOf(f, AccountTable.Of(now).Team(name)!)], lines),
        });
    }

    /// <summary>
    /// Returns the gid from <c>--gid</c>. Without that option, returns the gid of a peer site's team of the same name
    /// if it is unused here, so that the new team owns its mirrored files.
    /// </summary>
    private static uint? WantedGid(AdminFacts f, InstanceState now) =>
        f.Users.Gid(f.Option("gid"))
        ?? (
            PeerIds.Group(now, f.Word(0)) is { } gid
            && UserVerbs.IsValidGid(gid)
            && AccountTable.Of(now).Team(gid) is null
            && HolderOf(f, AccountTable.Of(now), gid) is null
                ? gid
                : null
        );

    /// <summary>Returns the name of the group with a gid, or of a user with that primary group, or null.</summary>
    private static string? HolderOf(AdminFacts f, AccountTable book, uint gid) =>
        f.Users.With(book).Group(gid) is var name && name != $"{gid}"
            ? name
            : book.Users.FirstOrDefault(user => user.Gid == gid)?.Name;

    private static Revision Create(AdminFacts f, InstanceState now, ImmutableArray<uint> members, string directory)
    {
        var (name, book) = (f.Word(0), AccountTable.Of(now));
        if (book.Team(name) is not null)
            return Revision.None;
        if (book.User(name) is not null || f.Users.Gid(name) is not null)
            return Revision.Refuse(Errno.Exists, $"{name} is already the name of a user or system group");
        if (UserVerbs.RejectUsedName(f, book) is { } used)
            return used;
        if (book.TeamCount >= AccountTable.MaxTeams)
            return Revision.Refuse(Errno.QuotaExceeded, $"an instance can have at most {AccountTable.MaxTeams} teams");
        var gid = WantedGid(f, now) ?? UserVerbs.NewId(f, now);
        if (HolderOf(f, book, gid) is { } holder)
            return Revision.Refuse(Errno.Exists, $"gid {gid} belongs to {holder}");
        var team = new Team(name, gid, members) { Directory = directory };
        return AccountTable.Store(Revision.None with { Note = $"add team {name}, gid {team.Gid}" }, team);
    }

    /// <param name="added">The users whom the change adds, also if they are members already.</param>
    private static AdminVerdict Update(AdminFacts f, Func<Team, Team> change, params ImmutableArray<uint> added)
    {
        var note = $"team {f.Request.Verb} {string.Join(' ', f.Request.Arguments)}";
        return Change(
            now =>
                AccountTable.Of(now).Team(f.Word(0)) is { } team
                    ? PeerIds.RejectFollowed(now, team.Name, team.Peer) ?? Store(now, change(team))
                    : NoSuchTeam(f),
            $"success: {note}"
        );

        Revision Store(InstanceState now, Team team) =>
            TeamLinks.Pin(AccountTable.Store(Revision.None with { Note = note }, team), now, team, added);
    }

    private static AdminRecord RecordOf(AdminFacts f, Team team) =>
        AdminRecord
            .Empty.Add("name", team.Name)
            .Add("gid", team.Gid)
            .Add("members", string.Join(',', team.Members.Select(f.Users.User)))
            .Add("directory", team.Directory);
}
