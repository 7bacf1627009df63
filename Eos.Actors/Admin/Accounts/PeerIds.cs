using System.Globalization;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Admin;

/// <summary>
/// The ids of the sites that this one mirrors, or is mirrored by. They are assigned only to the same names here,
/// because mirrored files carry them.
/// <code>
///   key            value
///   tree TREE      the store id of the tree's other site
///   u UID STORE    the user's name and gid; "-" if the user was removed
///   g GID STORE    the name of the team or private group; "-" if it was removed
/// </code>
/// </summary>
internal static class PeerIds
{
    public const string Section = InstanceState.AccountPrefix + "peer";

    /// <summary>The max number of values that a mirror changes at once. It changes the others next.</summary>
    public const int MaxChanges = 200;

    private const string Removed = "-";

    /// <summary>Returns the next changes that record a site's ids, or no values if all are recorded.</summary>
    public static Revision Reserve(InstanceState now, PeerSite site, DirectoryId tree) =>
        site
            .Users.Select(user =>
                (Key: $"u {user.Uid} {site.Store}", Value: user.IsRemoved ? Removed : $"{user.Name} {user.Gid}")
            )
            .Concat(
                site.Groups()
                    .Select(group =>
                        (Key: $"g {group.Gid} {site.Store}", Value: group.IsRemoved ? Removed : group.Name)
                    )
            )
            .Prepend((Key: TreeKey(TreeSettings.KeyOf(tree)), Value: site.Store))
            .Where(row => now[Section, row.Key] != row.Value)
            .Take(MaxChanges)
            .Aggregate(Revision.None, (revision, row) =>
                revision.And(Section, row.Key, row.Value) with
                {
                    Note = $"reserve the ids of site {site.Instance}",
                }
            );

    /// <summary>Returns all uids and gids that another site has ever assigned.</summary>
    public static HashSet<uint> Reserved(InstanceState now) =>
        [.. Rows(now, "u").Concat(Rows(now, "g")).Select(row => row.Id)];

    /// <summary>Returns the ids of the user with this name at another site, or null if there is none.</summary>
    public static Owner? User(InstanceState now, string name) =>
        Rows(now, "u")
            .Where(row => row.Fields[0] == name)
            .Select(row => (Owner?)new Owner(row.Id, Parse(row.Fields[1])))
            .FirstOrDefault();

    /// <summary>Returns the gid of the group with this name at another site, or null if there is none.</summary>
    public static uint? Group(InstanceState now, string name) =>
        Rows(now, "g").Where(row => row.Fields[0] == name).Select(row => (uint?)row.Id).FirstOrDefault();

    /// <summary>Returns the store id of a tree's other site, or null if that is unknown.</summary>
    public static string? SiteOf(InstanceState now, string tree) => now[Section, TreeKey(tree)];

    /// <summary>
    /// Checks whether a mirror follows a site's accounts. That ends as soon as one such mirror is promoted.
    /// </summary>
    public static bool IsFollowed(InstanceState now, string? store)
    {
        var states = now.Section(TreeSettings.Section)
            .Where(tree =>
                store is not null
                && SiteOf(now, tree.Key) == store
                && MirrorSettings.Of(now, TreeSettings.IdOf(tree.Key)) is { FollowsAccounts: true }
            )
            .Select(tree => TreeSettings.Parse(tree.Value).State)
            .ToList();
        return states.Contains(TreeState.Following) && !states.Contains(TreeState.Writable);
    }

    /// <summary>Rejects a change of an account that a mirror would undo. Returns null for other accounts.</summary>
    public static Revision? RejectFollowed(InstanceState now, string name, string? store) =>
        IsFollowed(now, store)
            ? Revision.Refuse(
                Errno.ReadOnly,
                $"{name} is followed from another site; change it there, or promote the mirror first"
            )
            : null;

    private static string TreeKey(string tree) => $"tree {tree}";

    private static uint Parse(string id) => uint.Parse(id, CultureInfo.InvariantCulture);

    private static IEnumerable<(uint Id, string[] Fields)> Rows(InstanceState now, string kind) =>
        from row in now.Section(Section)
        let key = row.Key.Split(' ')
        where key[0] == kind
        select (Parse(key[1]), row.Value.Split(' '));
}
