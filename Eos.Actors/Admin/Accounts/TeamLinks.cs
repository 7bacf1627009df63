using System.Collections.Immutable;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>team link|unlink</c>, and decides how linked teams follow their groups.</summary>
internal static class TeamLinks
{
    /// <summary>Separates groups in one argument. A comma would split the names that LDAP gives to groups.</summary>
    private const char Separator = ';';

    private const int MaxGroups = 100,
        MaxGroupLength = 500;

    public static readonly AdminVerb[] All =
    [
        UserVerbs.ManagementVerb("team", "link", f =>
            WithGroups(f.Request.Arguments.Skip(1), groups =>
                Change(
                    now => WithTeam(f, now, team => Link(now, team, groups)),
                    $"success: members of {Describe(groups)} join {f.Word(0)} at their next sign-on"
                )
            )
        ),
        UserVerbs.ManagementVerb("team", "unlink", f =>
            Change(
                now => WithTeam(f, now, team => Unlink(now, team)),
                $"success: {f.Word(0)} keeps only the members who were added by hand"
            )
        ),
    ];

    /// <summary>Parses the names of groups, which are compared exactly with those that the provider sends.</summary>
    public static AdminVerdict WithGroups(
        IEnumerable<string> arguments,
        Func<ImmutableArray<string>, AdminVerdict> decide
    )
    {
        var groups = arguments
            .SelectMany(list =>
                list.Split(Separator, StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            )
            .Distinct()
            .ToImmutableArray();
        return
            groups.Length is 0 or > MaxGroups
            || groups.Any(group => group.Length > MaxGroupLength || group.Any(char.IsControl))
            ? Refuse(Errno.Invalid, $"specify 1 to {MaxGroups} groups, each of at most {MaxGroupLength} characters")
            : decide(groups);
    }

    public static string Describe(ImmutableArray<string> groups) => string.Join(Separator, groups);

    /// <summary>Returns the linked teams that a user with these groups joins or leaves, after that change.</summary>
    public static IEnumerable<Team> Follow(InstanceState now, uint uid, ImmutableArray<string> groups)
    {
        var table = SignOnTable.Of(now);
        var accounts = AccountTable.Of(now);
        var wanted = groups.SelectMany(group => table.TeamsOfGroup[group]).ToHashSet();
        var current = accounts.TeamsOf(uid);
        var joined = wanted
            .Except(current)
            .Select(gid => accounts.Team(gid)!)
            .Select(team => team with { Members = team.Members.Add(uid) });
        var left = current
            .Except(wanted)
            .Where(gid => table.Links.TryGetValue(gid, out var link) && !link.Pinned.Contains(uid))
            .Select(gid => accounts.Team(gid)!)
            .Select(team => team with { Members = team.Members.Remove(uid) });
        return joined.Concat(left).Where(team => !team.IsRemoved && !PeerIds.IsFollowed(now, team.Peer));
    }

    /// <summary>Adds to a change of a team by hand what it means for the team's link.</summary>
    /// <param name="team">The team after the change.</param>
    /// <param name="added">The users who are added by hand. They may have been members through a group before.</param>
    public static Revision Pin(Revision revision, InstanceState now, Team team, ImmutableArray<uint> added)
    {
        if (!SignOnTable.Of(now).Links.TryGetValue(team.Gid, out var link))
            return revision;

        var changed = link with { Pinned = [.. link.Pinned.Union(added).Intersect(team.Members)] };
        return SignOnTable.Store(revision, team.Gid, team.IsRemoved ? null : changed);
    }

    /// <summary>Adds the team's groups to its record, unless no team is linked.</summary>
    public static AdminRecord AddGroups(AdminFacts f, AdminRecord record, Team team) =>
        SignOnTable.Of(f.Instance).Links is { IsEmpty: false } links
            ? record.Add("groups", Describe(links.GetValueOrDefault(team.Gid)?.Groups ?? []))
            : record;

    private static Revision WithTeam(AdminFacts f, InstanceState now, Func<Team, Revision> change)
    {
        if (AccountTable.Of(now).Team(f.Word(0)) is not { } team)
            return TeamVerbs.NoSuchTeam(f);

        var note = $"team {f.Request.Verb} {string.Join(' ', f.Request.Arguments)}";
        return PeerIds.RejectFollowed(now, team.Name, team.Peer) ?? change(team) with { Note = note };
    }

    /// <summary>Replaces the groups of a linked team, which keeps its members until their next sign-on.</summary>
    private static Revision Link(InstanceState now, Team team, ImmutableArray<string> groups)
    {
        var table = SignOnTable.Of(now);
        if (table.Policy is null)
            return Revision.Refuse(Errno.NotSupported, "teams follow groups only after 'eos sso enable'");

        var pinned = table.Links.GetValueOrDefault(team.Gid)?.Pinned ?? team.Members;
        return SignOnTable.Store(Revision.None, team.Gid, new TeamLink(groups, pinned));
    }

    private static Revision Unlink(InstanceState now, Team team)
    {
        if (!SignOnTable.Of(now).Links.TryGetValue(team.Gid, out var link))
            return Revision.Refuse(Errno.NoEntry, $"{team.Name} is not linked to a group");

        var revision = SignOnTable.Store(Revision.None, team.Gid, link: null);
        return AccountTable.Store(revision, team with { Members = [.. team.Members.Intersect(link.Pinned)] });
    }
}
