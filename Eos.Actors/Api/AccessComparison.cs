using System.Collections.Immutable;

namespace Eos.Api;

/// <summary>A user, or with <see cref="Stranger"/> as its uid, everybody who has its groups and key.</summary>
/// <param name="Gids">The groups, of which the first is a user's primary one.</param>
/// <param name="Groups">The group names for <c>egroup:</c> rules.</param>
internal sealed record TrialUser(uint Uid, ImmutableArray<uint> Gids, ImmutableArray<string> Groups, string Key = "")
{
    /// <summary>An id that no permission names.</summary>
    public const uint Stranger = uint.MaxValue - 1;

    public bool Includes(TrialUser other) =>
        Uid == Stranger
        && Gids.All(other.Gids.Contains)
        && Groups.All(other.Groups.Contains)
        && (Key.Length == 0 || Key == other.Key);
}

/// <summary>
/// Finds who gains access by a change of an entry's permissions or location. It tries every user and group that the
/// permissions name, and a stranger. A subclass evaluates one kind of permissions.
/// </summary>
internal abstract class AccessComparison<TSite, TAction>
{
    protected sealed record Subjects(uint[] Uids, ImmutableArray<uint> Gids, string[] Groups, string[] Keys);

    /// <summary>
    /// Returns those who may use the changed entry in a way in which they could use none of the earlier ones. The
    /// members of a group that is returned are left out.
    /// </summary>
    public IEnumerable<TrialUser> FindGains(TSite changed, IReadOnlyList<TSite> earlier, TAction[] actions)
    {
        var found = new List<TrialUser>();
        foreach (var probe in ProbesOf(FindSubjects([changed, .. earlier])))
        {
            if (found.Exists(one => one.Includes(probe)) || !actions.Any(action => Gains(probe, action)))
                continue;
            found.Add(probe);
            yield return probe;
        }

        bool Gains(TrialUser probe, TAction action) =>
            Allows(changed, probe, action, withChmod: false)
            && !earlier.Any(site => Allows(site, probe, action, withChmod: true));
    }

    /// <summary>Returns the wider classes of users before their members.</summary>
    protected IEnumerable<TrialUser> ProbesOf(Subjects subjects)
    {
        var stranger = new TrialUser(TrialUser.Stranger, [], []);
        return
        [
            stranger,
            .. subjects.Gids.Select(gid => stranger with { Gids = [gid] }),
            .. subjects.Groups.Select(name => stranger with { Groups = [name] }),
            .. subjects.Keys.Select(key => stranger with { Key = key }),
            .. subjects.Uids.SelectMany(uid => WithGroups(uid, subjects.Gids)),
            stranger with
            {
                Gids = subjects.Gids,
                Groups = [.. subjects.Groups],
            },
        ];
    }

    protected abstract Subjects FindSubjects(TSite[] sites);

    /// <summary>Returns a user once for each set of groups that the user may be in.</summary>
    /// <param name="gids">The groups that the permissions name.</param>
    protected abstract IEnumerable<TrialUser> WithGroups(uint uid, ImmutableArray<uint> gids);

    /// <param name="withChmod">Whether to count what an owner can get by changing the mode.</param>
    protected abstract bool Allows(TSite site, TrialUser probe, TAction action, bool withChmod);
}
