using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;
using Rights = Eos.Api.MountProtocol.Rights;

namespace Eos.Cli.Sync;

/// <summary>
/// Compares who can read and write an entry of CERN's EOS and its copy: the owner, the group, everybody whom an ACL of
/// either side names, and all others. It asks the target as each of them.
/// </summary>
internal sealed class TreeAccessCheck(ImportContext context, CancellationToken cancel)
{
    /// <summary>The kind for users other than the owner who can do less than before.</summary>
    private const string LostAccess = "lost access";

    /// <summary>An id that stands for the users and groups that nothing names.</summary>
    private const uint Other = int.MaxValue - 1;

    /// <summary>The uid that can read everything on both sides.</summary>
    private const uint Daemon = 2;

    private static readonly OwnerMap SameIds = OwnerMap.Parse(["user * *", "group * *"]);

    private readonly ConcurrentDictionary<Owner, Task<CheckedUser>> _users = [];

    /// <summary>The owners whose accounts have been checked.</summary>
    private readonly HashSet<uint> _owners = [0];

    /// <summary>Names the shares and links that reach the copy. Its source has none.</summary>
    public async Task CheckSharesAsync(string tree)
    {
        var shares = await context.Client.AdministerAsync("share", "ls", [], [new("all", "")], cancel);
        foreach (var share in shares.Records.Where(one => one["state"] == "active"))
        {
            if (
                share["path"]?.TrimEnd('/') is { } path
                && (RemotePath.IsWithin(path, tree) || RemotePath.IsWithin(tree, path))
            )
                context.Check.AddDifference(CheckReport.Access, path, "is shared, which its source is not");
        }
    }

    /// <summary>Checks a directory. Only one call may run at a time.</summary>
    /// <param name="above">The rights in the directories between the top and this one.</param>
    public async Task CheckDirectoryAsync(
        string path,
        SourceRights source,
        SyncEntry copy,
        ImmutableList<SourceRights> above
    )
    {
        await CompareAsync(path, source, copy, above, []);
        if (source.Uid is not { } owner || !_owners.Add(owner))
            return;

        // A role that root takes does not show the state of the account.
        var verdicts = await context.Client.AdministerAsync(
            "permissions",
            "explain",
            [path],
            [new("user", $"{owner}")],
            cancel
        );
        if (verdicts.Records.FirstOrDefault(one => one["access"] == "deny" && one["rule"] == "account") is { } denial)
            context.Check.AddDifference(CheckReport.OwnerAccess, path, $"its owner is locked out: {denial["reason"]}");
    }

    /// <param name="above">The rights in the directories from the top down to the file's.</param>
    /// <param name="directory">The rights in the directory that protects the source.</param>
    public async Task CheckFileAsync(
        string path,
        SyncEntry file,
        SourceRights directory,
        SyncEntry copy,
        (SyncEntry Source, SyncEntry Copy) parent,
        ImmutableList<SourceRights> above
    )
    {
        var isCopyPosix = PrivateEntries.HasOwnMode(parent.Copy.Attributes, copy.Attributes);
        if (PrivateEntries.HasOwnMode(parent.Source.Attributes, file.Attributes))
        {
            // Only Eos itself has such files, and their modes decide.
            if (isCopyPosix && (copy.Mode & ~file.Mode) == 0)
                context.Check.AddEqual(CheckReport.Access);
            else
                context.Check.AddDifference(CheckReport.Access, path, "its mode lets more users in than in the source");
            return;
        }

        var source = directory.With(file, context.Options.Owners);
        var isLikeDirectory =
            ReferenceEquals(directory, above[^1]) && source.Rules.ToHashSet().SetEquals(directory.Rules);
        if (!isLikeDirectory || isCopyPosix || copy.Attributes.Keys.Any(EosAccessMap.IsAboutAccess))
            await CompareAsync(path, source, copy, above.RemoveAt(above.Count - 1), RolesOf(parent.Copy));
    }

    private static IEnumerable<Owner> RolesOf(IEnumerable<MappedRule> rules) =>
        rules
            .Where(rule => rule.Kind != 'z')
            .Select(rule => rule.Kind == 'u' ? new Owner(rule.Id, Other) : new(Other, rule.Id));

    private static IEnumerable<Owner> RolesOf(SyncEntry copy) =>
        [
            copy.Owner,
            new(Other, copy.Owner.Gid),
            .. RolesOf(
                EosAccessMap.AclKeys.SelectMany(key =>
                    SourceRights.Parse(copy.Attributes.GetValueOrDefault(key, ""), SameIds)
                )
            ),
        ];

    private static string NameOf(Owner role) =>
        role switch
        {
            { Uid: not Other } => $"uid {role.Uid}",
            { Gid: not Other } => $"the group {role.Gid}",
            _ => "other users",
        };

    private async Task CompareAsync(
        string path,
        SourceRights source,
        SyncEntry copy,
        ImmutableList<SourceRights> above,
        IEnumerable<Owner> moreRoles
    )
    {
        Owner[] roles =
        [
            new(source.Uid ?? Other, source.Gid ?? Other),
            new(Other, Other),
            new(Other, source.Gid ?? Other),
            .. RolesOf(source.Rules),
            .. RolesOf(copy),
            .. moreRoles,
        ];

        // The default owner stands in for one whom the map lacks, which the import has reported.
        var standIn = source.Uid is null ? context.DefaultOwner.Uid : 0;
        var differences = new Dictionary<string, string>();
        foreach (var role in roles.Distinct().Where(role => role.Uid is not (0 or Daemon) && role.Uid != standIn))
        {
            var user = await _users.GetOrAdd(role, FindUserAsync);
            var (reads, writes) = (
                source.MayRead(user),
                copy.IsDirectory ? source.MayCreate(user) : source.MayUpdate(user)
            );

            // CERN's EOS ignores the directories above, but those whom they keep out were not meant to have access.
            var isExpected = source.Names(user) || above.All(one => one.MayEnter(user));
            Note(
                "read",
                reads,
                await MayAsync(role, path, copy.IsDirectory ? Rights.Read | Rights.Enter : Rights.Read)
            );
            Note("write", writes, await MayAsync(role, path, Rights.Write));

            void Note(string verb, bool before, bool now)
            {
                if (now && !before)
                    differences.TryAdd(CheckReport.Access, $"{NameOf(role)} can {verb} the copy, but not the source");
                else if (before && !now && isExpected)
                    differences.TryAdd(
                        role.Uid == source.Uid ? CheckReport.OwnerAccess : LostAccess,
                        $"{NameOf(role)} can {verb} the source, but not the copy"
                    );
            }
        }

        foreach (var (kind, text) in differences)
            context.Check.AddDifference(kind, path, text);
        if (differences.Count == 0)
            context.Check.AddEqual(CheckReport.Access);
    }

    /// <summary>The source does not reveal who is in a group, so the target's members count on both sides.</summary>
    private async Task<CheckedUser> FindUserAsync(Owner role)
    {
        var gids = new HashSet<uint> { role.Gid };
        try
        {
            var who = await context.Client.ActAs(role).AdministerAsync("whoami", "", [], cancel: cancel);
            gids.UnionWith(
                who.Records[0]["gids"]!
                    .Split(',', StringSplitOptions.RemoveEmptyEntries)
                    .Select(gid => uint.Parse(gid, CultureInfo.InvariantCulture))
            );
        }
        catch (EosException refusal) when (refusal.Why is Errno.AccessDenied or Errno.NotPermitted)
        {
            // The user is banned or disabled, which her other requests show too.
        }

        return new(role.Uid, gids);
    }

    private async Task<bool> MayAsync(Owner role, string path, Rights needs)
    {
        try
        {
            await context
                .Client.ActAs(role)
                .AskAsync<IFinal>(head => new MountProtocol.Look(head, path, needs), cancel);
            return true;
        }
        catch (EosException refusal) when (refusal.Why is Errno.AccessDenied or Errno.NotPermitted)
        {
            return false;
        }
    }
}
