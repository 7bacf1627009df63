using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Compares access to entries by <see cref="Authorization"/>, their shares, links and buckets.</summary>
internal sealed class EntryComparison(Caller caller, OperationFacts facts) : AccessComparison<AccessSite, EntryAction>
{
    /// <summary>The name of the widest class of readers, which includes all others.</summary>
    public const string Anyone = "anyone, even without a login";

    private static readonly VirtualIdentity Anonymous = VirtualIdentity.Nobody("", "");

    private static readonly EntryAction[] FileActions = [EntryAction.Inspect, EntryAction.Write.WithoutLocks],
        DirectoryActions = [EntryAction.Enter, EntryAction.List, EntryAction.Create.WithoutLocks];

    private readonly BucketReaders _buckets = new(facts);

    /// <summary>Returns the actions of reading an entry. A policy can open files without their directory.</summary>
    public static EntryAction[] ReadingOf(AccessSite site) =>
        site.File is null
            ? [EntryAction.List, BucketReaders.ReadAllFiles, BucketReaders.ReadSomeFiles]
            : [EntryAction.Inspect];

    public IEnumerable<string> NameGains(AccessSite changed, IReadOnlyList<AccessSite> earlier, EntryAction[] actions)
    {
        var reading = actions.Intersect(ReadingOf(changed));
        if (reading.Any(action => AllowsAnyone(changed, action) && !earlier.Any(site => AllowsAnyone(site, action))))
            return [Anyone];

        var names = FindGains(changed, earlier, actions).Select(NameOf);
        if (LinksOf(changed).Except(earlier.SelectMany(LinksOf)).Any())
            names = names.Prepend("anyone with a link");
        var policies = _buckets
            .FindUncertainPolicies(changed)
            .Except(earlier.SelectMany(_buckets.FindUncertainPolicies));
        return policies.Any() ? names.Append("others whom the bucket policy admits") : names;
    }

    public bool HasNewReaders(AccessSite restored, AccessSite earlier) =>
        NameGains(restored, [earlier], ReadingOf(restored)).Any();

    /// <summary>Checks that nobody gains any kind of access.</summary>
    public bool IsNoWider(AccessSite restored, IReadOnlyList<AccessSite> earlier) =>
        !NameGains(restored, earlier, [.. ActionsOf(restored).Union(ReadingOf(restored))]).Any();

    /// <summary>Checks that whoever may use the new entry has the last permissions of its original.</summary>
    public bool IsWithin(AccessSite restored, ImmutableArray<HistoryLimit> limits) =>
        limits.IsEmpty
        || ProbesOf(FindSubjects([restored], limits))
            .Select(CallerOf)
            .All(probe =>
                ActionsOf(restored)
                    .All(action =>
                        !Allows(restored, probe, action, withChmod: false)
                        || limits.All(limit => Allows(limit, restored, probe, action))
                    )
            );

    /// <summary>
    /// Checks that what was private, itself or by a directory above it, stays closed to future shares and links too.
    /// Directories above both entries close them equally.
    /// </summary>
    public static bool KeepsPrivacy(AccessSite restored, AccessSite earlier) =>
        IsPrivate(restored)
        || (!IsPrivate(earlier) && (!HasOwnPrivateWay(earlier, restored) || HasOwnPrivateWay(restored, earlier)));

    /// <summary>Checks whether an entry was private, or below a private directory that no longer closes it.</summary>
    public static bool WasClosed(AccessSite restored, AccessSite earlier) =>
        IsPrivate(earlier)
        || DirectoriesOf(earlier)
            .Where(IsPrivate)
            .ExceptBy(DirectoriesOf(restored).Where(IsPrivate).Select(IdOf), IdOf)
            .Any();

    private static bool IsPrivate(DirectoryRecord one) => PrivateEntries.IsPrivate(one);

    private static bool IsShared(AccessSite site, Caller probe, EntryAction action) =>
        site.Shares.Any(share =>
            (share.IsWritable || !action.IsChange)
            && share.Kind switch
            {
                ShareKind.User => share.With == probe.Uid,
                ShareKind.Team => probe.IsIn(share.With),
                _ => false,
            }
        );

    /// <summary>Checks whether any record of the entry is private, including its last one.</summary>
    public static bool IsPrivate(AccessSite site) =>
        LimitsOf(site).Any(limit => limit.IsUnknown)
        || (site.File is null && DirectoriesOf(site).Any(one => IdOf(one) == IdOf(site.Directory) && IsPrivate(one)))
        || RecordsOf(site)
            .Files.Concat(LimitsOf(site).Select(limit => limit.File))
            .OfType<FileRecord>()
            .Any(one => PrivateEntries.IsPrivate(site.Directory, one));

    private static bool HasOwnPrivateWay(AccessSite site, AccessSite other) =>
        DirectoriesOf(site).Where(IsPrivate).ExceptBy(DirectoriesOf(other).Select(IdOf), IdOf).Any();

    private static ulong IdOf(DirectoryRecord directory) => TreeSnapshotIds.Real(directory.Id).Value;

    private static IEnumerable<DirectoryRecord> DirectoriesOf(AccessSite site) =>
        [
            .. RecordsOf(site).Directories,
            .. site.Way.Select(step => step.Directory),
            .. LimitsOf(site).Select(limit => limit.Directory).OfType<DirectoryRecord>(),
        ];

    private static EntryAction[] ActionsOf(AccessSite site) => site.File is null ? DirectoryActions : FileActions;

    private static IEnumerable<HistoryLimit> LimitsOf(AccessSite site) =>
        [.. site.Directory.InSnapshot?.Limits ?? [], .. site.File?.InSnapshot?.Limits ?? []];

    /// <summary>
    /// Returns the records whose permissions apply to an entry, apart from the snapshot being read-only.
    /// </summary>
    private static (DirectoryRecord[] Directories, FileRecord?[] Files) RecordsOf(AccessSite site) =>
        (
            [
                site.Directory with
                {
                    InSnapshot = null,
                },
                .. site.Directory.InSnapshot?.Directories ?? [],
                .. site.File?.InSnapshot?.Directories ?? [],
            ],
            [site.File is null ? null : site.File with { InSnapshot = null }, .. site.File?.InSnapshot?.Files ?? []]
        );

    /// <summary>Returns an entry's owners and group, and those whom its ACLs name.</summary>
    public static IEnumerable<(AclSubject Kind, uint Id, string Name)> SubjectsOf(
        Owner owner,
        ImmutableSortedDictionary<string, string> attributes
    ) =>
        [
            (AclSubject.User, owner.Uid, ""),
            (AclSubject.User, RecipientEntries.SharerOf(owner, attributes) ?? owner.Uid, ""),
            (AclSubject.Group, owner.Gid, ""),
            .. from key in (string[])[EntryAcl.SysKey, EntryAcl.UserKey, EntryAcl.OwnerKey]
            from rule in AclText.Parse(attributes.GetValueOrDefault(key, ""), key != EntryAcl.SysKey).Rules
            select (rule.Subject, rule.Id, rule.Name),
            .. from entry in PosixAcl.Of(attributes, 0)?.Entries ?? []
            where entry.Id is not null
            select (entry.Tag == 'u' ? AclSubject.User : AclSubject.Group, entry.Id.GetValueOrDefault(), ""),
        ];

    protected override Subjects FindSubjects(AccessSite[] sites) =>
        FindSubjects(sites, [.. sites.SelectMany(LimitsOf)]);

    protected override IEnumerable<TrialUser> WithGroups(uint uid, ImmutableArray<uint> gids)
    {
        var user = Mapping.WithGroups(uid, VirtualIdentity.NobodyId, facts.Users());
        return uid == caller.Uid ? [] : [new(uid, [user.Gid, .. user.Gids], user.Groups)];
    }

    protected override bool Allows(AccessSite site, TrialUser probe, EntryAction action, bool withChmod)
    {
        var (user, own) = (IdentityOf(probe), BucketReaders.OwnActionOf(site, action));
        var isPermitted = IsShared(site, user.Caller, own) || Allows(site, CallerOf(probe), own, withChmod);
        return (isPermitted && !_buckets.IsDenied(site, user, action)) || _buckets.IsGranted(site, user, action);
    }

    private bool AllowsAnyone(AccessSite site, EntryAction action) =>
        _buckets.IsGranted(site, Anonymous, action)
        || (
            !facts.Vid.RefusesAnonymous
            && site.Way.Length < facts.PublicAccessLevel
            && Allows(site, Anonymous.Caller, BucketReaders.OwnActionOf(site, action), withChmod: false)
            && facts.CheckAccount(Anonymous) is null
            && !_buckets.IsDenied(site, Anonymous, action)
        );

    private IEnumerable<Share> LinksOf(AccessSite site) =>
        site.Shares.Where(share =>
            share.Kind == ShareKind.Link && !_buckets.IsDenied(site, Anonymous, BucketReaders.ReadAllFiles)
        );

    /// <summary>A bucket policy knows groups by their names.</summary>
    private VirtualIdentity IdentityOf(TrialUser probe)
    {
        var users = facts.Users();
        var named = probe with { Groups = [.. probe.Groups.Union(probe.Gids.Select(users.Group))] };
        return new(CallerOf(named), users.User(probe.Uid), "", Proof.AccessKey);
    }

    private bool Allows(AccessSite site, Caller probe, EntryAction action, bool withChmod)
    {
        var (directories, files) = RecordsOf(site);
        return site.Way.All(step => May(probe, EntryAction.Enter, Opened(step.Directory), step.Entry))
            && (site.File?.InSnapshot?.Ancestors ?? []).All(above => May(probe, EntryAction.Enter, Opened(above), null))
            && directories.All(directory =>
                files.All(file => May(probe, action, Opened(directory), EntryOf(directory, file)))
            )
            && LimitsOf(site).All(limit => Allows(limit, site, probe, action));

        DirectoryRecord Opened(DirectoryRecord directory)
        {
            if (directory.InSnapshot is { } item)
                return directory with { InSnapshot = item with { Directories = [.. item.Directories.Select(Opened)] } };
            return withChmod && May(probe, EntryAction.ChangeMode, directory, null)
                ? directory with
                {
                    Mode = directory.Mode | Modes.OwnerBits,
                }
                : directory;
        }

        FileEntry? EntryOf(DirectoryRecord directory, FileRecord? file)
        {
            if (file is null)
                return null;
            var opens = withChmod && May(probe, EntryAction.ChangeMode, directory, new FileEntry("", file));
            return new("", opens ? file with { Mode = file.Mode | Modes.OwnerBits } : file);
        }
    }

    private bool Allows(HistoryLimit limit, AccessSite site, Caller probe, EntryAction action)
    {
        if (probe.Uid == 0 || probe.Uid == limit.Owner || probe.Uid == (site.File?.Owner ?? site.Directory.Owner).Uid)
            return true;

        var directory = (limit.Directory ?? site.Directory) with { InSnapshot = null };
        var entry = (limit.File ?? site.File) is { } file ? new FileEntry("", file with { InSnapshot = null }) : null;
        return !limit.IsUnknown
            && (limit.IsAbove ? May(probe, EntryAction.Enter, directory, null) : May(probe, action, directory, entry));
    }

    private bool May(Caller probe, EntryAction action, DirectoryRecord directory, DirectoryEntry? entry) =>
        facts.AuthorizeWithoutPath(probe, action, directory, entry) is null;

    private Caller CallerOf(TrialUser probe)
    {
        var gid = probe.Uid == TrialUser.Stranger ? TrialUser.Stranger : probe.Gids[0];
        return caller.As(new(probe.Uid, gid, probe.Gids, probe.Groups)) with { Key = probe.Key };
    }

    private Subjects FindSubjects(AccessSite[] sites, ImmutableArray<HistoryLimit> limits)
    {
        var directories = sites
            .SelectMany(site => RecordsOf(site).Directories.Concat(site.Way.Select(step => step.Directory)))
            .Concat(limits.Select(limit => limit.Directory).OfType<DirectoryRecord>());
        var subjects = directories
            .SelectMany(directory => SubjectsOf(directory.Owner, directory.Attributes))
            .Concat(
                sites
                    .SelectMany(site => RecordsOf(site).Files)
                    .Concat(limits.Select(limit => limit.File))
                    .OfType<FileRecord>()
                    .SelectMany(file => SubjectsOf(file.Owner, file.Attributes))
            )
            .Concat(
                from share in sites.SelectMany(site => site.Shares)
                where share.Kind != ShareKind.Link
                select (
                    Kind: share.Kind == ShareKind.User ? AclSubject.User : AclSubject.Group,
                    Id: share.With,
                    Name: ""
                )
            )
            .Concat(sites.SelectMany(_buckets.SubjectsOf))
            .Distinct()
            .ToLookup(subject => subject.Kind);
        return new(
            [.. subjects[AclSubject.User].Select(user => user.Id)],
            [.. subjects[AclSubject.Group].Select(group => group.Id)],
            [.. subjects[AclSubject.EGroup].Select(group => group.Name)],
            [.. subjects[AclSubject.Key].Select(key => key.Name)]
        );
    }

    private string NameOf(TrialUser probe)
    {
        var users = facts.Users();
        return probe switch
        {
            { Uid: not TrialUser.Stranger } => users.User(probe.Uid),
            { Key.Length: > 0 } => "anyone with a key",
            { Gids: [], Groups: [] } => "all users",
            { Gids: [var gid], Groups: [] } => NameOfGroup(gid),
            { Gids: [], Groups: [var name] } => $"group {name}",
            _ => "members of several groups",
        };

        // A user's personal group stands for the user.
        string NameOfGroup(uint gid)
        {
            var name = users.Group(gid);
            return users.Find(name)?.Gid == gid ? name
                : users.Accounts.Team(name) is null ? $"group {name}"
                : $"team {name}";
        }
    }
}
