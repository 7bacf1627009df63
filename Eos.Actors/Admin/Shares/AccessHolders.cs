using System.Collections.Immutable;
using System.Text.Json;
using Eos.Api;
using Eos.Identity;
using Eos.Namespace;
using Eos.Operations;
using Rights = Eos.Api.MountProtocol.Rights;

namespace Eos.Admin;

/// <summary>Specifies whom a row of <c>permissions who</c> is about. The command prints these names.</summary>
internal enum HolderKind
{
    Anonymous,
    Link,

    /// <summary>Every user who can log in.</summary>
    Users,
    Team,
    Group,

    /// <summary>Whoever presents a key that an ACL names. The key is a secret, so the row has no name.</summary>
    Key,
    User,

    /// <summary>Callers who may have access, but cannot be determined.</summary>
    Others,
}

/// <summary>A row of <c>permissions who</c>.</summary>
internal sealed record AccessHolder(HolderKind Kind, string Name, Rights Rights, string Reason)
{
    /// <summary>The share that gives the access, or null.</summary>
    public Share? Share { get; init; }

    /// <summary>The hard link that gives the access; empty if the caller cannot reach it, and null if none.</summary>
    public string? OtherName { get; init; }

    public static AccessHolder Unknown(string reason) => new(HolderKind.Others, "", Rights.Read | Rights.Write, reason);

    public static AccessHolder Of(Share share, Rights rights, UserBook users) =>
        share.Kind switch
        {
            ShareKind.User => new(HolderKind.User, users.User(share.With), rights, "share") { Share = share },
            ShareKind.Team => new(HolderKind.Team, users.Group(share.With), rights, "share") { Share = share },
            _ => new(HolderKind.Link, "", rights, "link") { Share = share },
        };

    public bool IsUser(string name) => Kind == HolderKind.User && Name == name;

    public bool AddsNothingTo(AccessHolder other) =>
        (Kind, Name) == (other.Kind, other.Name)
        && other.Rights.HasFlag(Rights)
        && (Kind != HolderKind.Link || Share == other.Share);

    /// <summary>Names the holder in a sentence.</summary>
    public override string ToString() =>
        Kind switch
        {
            HolderKind.Anonymous => "anyone",
            HolderKind.Link => "anyone with a link",
            HolderKind.Users => "all users",
            HolderKind.Team => $"team {Name}",
            HolderKind.Group => $"group {Name}",
            HolderKind.Key => "anyone with a key",
            HolderKind.Others => "possibly others",
            _ => Name,
        };
}

/// <summary>
/// Finds who can read or write an entry. Owners, ACLs, policies and shares only suggest whom to try; the access of each
/// comes from <see cref="AccessProbe"/>. A user gets a row only if the earlier rows do not describe the user's access.
/// </summary>
/// <param name="entries">The owners and effective attributes of the entry and of the directories on its path.</param>
/// <param name="shares">The shares of the entry and of the directories above it.</param>
internal sealed class AccessHolders(
    AccessProbe probe,
    List<(Owner Owner, ImmutableSortedDictionary<string, string> Attributes)> entries,
    List<Share> shares,
    OperationFacts facts
)
{
    private const uint Stranger = TrialUser.Stranger;

    private readonly List<AccessHolder> _rows = [];

    private UserBook Users => field ??= facts.Users();

    /// <summary>The verdicts on reading and writing.</summary>
    private readonly record struct Trial(Verdict Read, Verdict Write)
    {
        public Rights All => Collect(verdict => verdict.IsAllowed);

        /// <summary>The rights that do not come from a share.</summary>
        public Rights Own => Collect(verdict => verdict is { IsAllowed: true, Rule: not AccessRule.Share });

        private Rights Collect(Func<Verdict, bool> counts) =>
            (counts(Read) ? Rights.Read : default) | (counts(Write) ? Rights.Write : default);
    }

    public static string NameOf(AccessRule rule) => JsonNamingPolicy.KebabCaseLower.ConvertName($"{rule}");

    /// <summary>Returns the rows, with the public and unknown ones first. Call it only once.</summary>
    public async IAsyncEnumerable<AccessHolder> ListAsync()
    {
        var isServed = facts.Vid.AllowsPublicBuckets || probe.CheckAccount(probe.Anonymous) is null;
        if (isServed && await TryClassAsync(HolderKind.Anonymous, "", probe.Anonymous) is { } anonymous)
            yield return anonymous;
        if (probe.Statements.Any(BucketSite.VariesByRequest))
            yield return AccessHolder.Unknown("policy");
        await foreach (var row in ListSharesAsync())
            yield return Add(row);

        var subjects = entries.SelectMany(one => SubjectsOf(one.Owner, one.Attributes)).ToLookup(one => one.Kind);
        var groups = subjects[AclSubject.Group]
            .Select(group => Users.Group(group.Id))
            .Union(subjects[AclSubject.EGroup].Select(group => group.Name))
            .Union(shares.Where(share => share.Kind == ShareKind.Team).Select(share => Users.Group(share.With)))
            .ToList();
        foreach (var (kind, name, member) in ClassesOf(groups, subjects[AclSubject.Key].Select(key => key.Name)))
        {
            if (await TryClassAsync(kind, name, member) is { } row)
                yield return Add(row);
        }

        var named = subjects[AclSubject.User]
            .Select(user => user.Id)
            .Concat(shares.Where(share => share.Kind == ShareKind.User).Select(share => share.With))
            .Concat(facts.Vid.Gids.Keys);
        await foreach (var row in ListUsersAsync([.. named], [.. groups.Select(Users.Gid).OfType<uint>()]))
            yield return row;
    }

    /// <summary>Returns a row for each share, with what its recipient gets through that share alone.</summary>
    public async IAsyncEnumerable<AccessHolder> ListSharesAsync()
    {
        foreach (var share in shares.OrderByDescending(one => one.Kind).ThenBy(one => one.Id, StringComparer.Ordinal))
        {
            var recipient = share.Kind switch
            {
                ShareKind.User => probe.IdentityOf(share.With),
                ShareKind.Team => MemberOf(Users.Group(share.With)),
                _ => probe.Anonymous,
            };
            var trial = await TryAsync(recipient with { Link = share.Id });
            var isOff = share.Kind switch
            {
                ShareKind.Link => !ShareLinks.AreEnabled(facts),
                ShareKind.User => probe.CheckAccount(recipient) is not null,
                _ => false,
            };
            yield return AccessHolder.Of(share, isOff ? default : trial.All, Users);
        }
    }

    private AccessHolder Add(AccessHolder row)
    {
        _rows.Add(row);
        return row;
    }

    /// <summary>Returns a typical member of each class of callers. A user's personal group is not a class.</summary>
    private IEnumerable<(HolderKind, string, VirtualIdentity)> ClassesOf(List<string> groups, IEnumerable<string> keys)
    {
        var stranger = probe.IdentityOf(Stranger);
        yield return (HolderKind.Users, "", stranger);
        foreach (var name in groups.Where(group => Users.Find(group) is not { } user || user.Gid != Users.Gid(group)))
            yield return (Users.Accounts.Team(name) is null ? HolderKind.Group : HolderKind.Team, name, MemberOf(name));
        foreach (var key in keys.Distinct())
            yield return (HolderKind.Key, "", stranger with { Caller = stranger.Caller with { Key = key } });
    }

    private VirtualIdentity MemberOf(string group)
    {
        var user = probe.IdentityOf(Stranger);
        return user with { Caller = user.Caller with { Gids = [Users.Gid(group) ?? Stranger], Groups = [group] } };
    }

    /// <summary>Returns a row if a class of callers has more access than all users have, or else null.</summary>
    private async Task<AccessHolder?> TryClassAsync(HolderKind kind, string name, VirtualIdentity member)
    {
        var trial = await TryAsync(member);
        var gained = trial.Own & ~ListedFor(member, withShares: false);
        if (gained == default)
            return null;
        var isOwningTeam = kind == HolderKind.Team && member.Caller.IsIn(probe.Owner.Gid);
        return new(kind, name, trial.Own, isOwningTeam ? "team" : ReasonOf(trial, gained));
    }

    /// <summary>Tries the named users, and one user for each combination of the named groups and the shares.</summary>
    private async IAsyncEnumerable<AccessHolder> ListUsersAsync(HashSet<uint> named, HashSet<uint> gids)
    {
        var policies = entries.Select(one => one.Attributes.GetValueOrDefault(BucketPolicy.Key, ""));
        if (policies.Any(policy => policy.Contains("aws:user", StringComparison.OrdinalIgnoreCase)))
            named.UnionWith(Users.Uids);

        var members = Users.MembersOf(gids);
        var trials = new Dictionary<string, Trial>();
        foreach (var uid in named.Union(members).Except([0u, VirtualIdentity.NobodyId]).Order())
        {
            var user = probe.IdentityOf(uid);
            if (user.Caller.IsDaemon || probe.CheckAccount(user) is not null)
                continue;

            var received = ShareTable.Of(facts.Instance()).With(user, facts.Now).Where(shares.Contains);
            var traits = user.Gids.Where(gids.Contains).Select(gid => $"{gid}").Concat(received.Select(one => one.Id));
            var key = named.Contains(uid) ? $"user {uid}" : string.Join(' ', traits);
            if (!trials.TryGetValue(key, out var trial))
            {
                trial = await TryAsync(user);
                trials[key] = trial;
            }

            var unlisted = trial.Own & ~ListedFor(user, withShares: false);
            var differing = unlisted | (trial.All ^ ListedFor(user, withShares: true));
            if (uid == probe.Owner.Uid)
                yield return new(HolderKind.User, user.Name, trial.All, "owner");
            else if (differing != default && HasRightsAsSharer(user.Caller, trial))
                yield return new(HolderKind.User, user.Name, trial.All, "share-owner");
            else if (differing != default && unlisted == default && HasLeftShare(uid))
                yield return new(HolderKind.User, user.Name, trial.All, "left");
            else if (differing != default)
                yield return new(HolderKind.User, user.Name, trial.All, ReasonOf(trial, differing));
        }
    }

    private bool HasRightsAsSharer(Caller user, Trial trial) =>
        RecipientEntries.IsSharer(user, probe.Owner, probe.File?.Attributes ?? probe.Directory.Attributes)
            ? trial.All != default
            : trial.All != trial.Own
                && probe.Directory.Attributes.GetValueOrDefault(AttributeKeys.ShareOwner) == $"{user.Uid}";

    private bool HasLeftShare(uint uid) =>
        shares.Exists(share => ShareTable.Of(facts.Instance()).LeftBy[share.Id].Contains(uid));

    /// <summary>Returns the rights that the rows so far promise to a user.</summary>
    private Rights ListedFor(VirtualIdentity user, bool withShares)
    {
        return _rows
            .Where(row => (withShares || row.Share is null) && Includes(row))
            .Aggregate(default(Rights), (all, row) => all | row.Rights);

        bool Includes(AccessHolder row) =>
            row.Kind switch
            {
                HolderKind.Team or HolderKind.Group => user.Caller.Groups.Contains(row.Name),
                HolderKind.User => row.Name == user.Name,
                _ => row.Kind == HolderKind.Users,
            };
    }

    private async Task<Trial> TryAsync(VirtualIdentity user)
    {
        var read = await TryAsync(user, probe.File is null ? ProbedAction.List : ProbedAction.Read);
        var write = await TryAsync(user, probe.File is null ? ProbedAction.Create : ProbedAction.Write);
        return new(read, write);
    }

    /// <summary>Ignores locks, which are temporary. A share does not apply to S3.</summary>
    private async Task<Verdict> TryAsync(VirtualIdentity user, ProbedAction probed)
    {
        var action = probed with { Action = probed.Action.WithoutLocks };
        var verdict =
            user.Link is null && probe.NeedsPublicBucket(user)
                ? new Verdict(AccessRule.Account, probe.CheckAccount(user)!)
                : await probe.DecideAsync(user, action);
        if (user.Link is not null || verdict is { IsAllowed: true, Rule: not AccessRule.Share })
            return verdict;
        return await probe.DecideForS3Async(user, action) is { IsAllowed: true } granted ? granted : verdict;
    }

    private string ReasonOf(Trial trial, Rights rights)
    {
        var hasPosixAcl = (probe.File?.Attributes ?? probe.Directory.Attributes).ContainsKey(PosixAcl.AccessKey);
        var rule = rights.HasFlag(Rights.Read) ? trial.Read.Rule : trial.Write.Rule;
        return rule switch
        {
            AccessRule.None => "parent",
            AccessRule.FileMode or AccessRule.DirectoryMode or AccessRule.HardLink => hasPosixAcl ? "acl" : "mode",
            AccessRule.BucketPolicy => "policy",
            AccessRule.BucketGrant or AccessRule.ObjectGrant => "grant",
            _ => NameOf(rule),
        };
    }

    /// <summary>Returns the users, groups and keys that an entry's permissions name.</summary>
    private IEnumerable<(AclSubject Kind, uint Id, string Name)> SubjectsOf(
        Owner owner,
        ImmutableSortedDictionary<string, string> attributes
    )
    {
        var subjects = EntryComparison.SubjectsOf(owner, attributes).Concat(BucketSite.SubjectsOf(attributes, Users));
        return Users.Uid(attributes.GetValueOrDefault(AttributeKeys.ShareOwner, "")) is { } sharer
            ? subjects.Append((AclSubject.User, sharer, ""))
            : subjects;
    }
}
