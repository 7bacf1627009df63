using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Finds who gains access by a change of an entry's permissions or location. It tries every user and group that the
/// permissions and shares name, and a stranger, through <see cref="Authorization"/>.
/// </summary>
internal sealed class AccessComparison(Caller caller, OperationFacts facts)
{
    /// <summary>An id that no permission names.</summary>
    public const uint Stranger = uint.MaxValue - 1;

    private static readonly EntryAction[] FileActions = [EntryAction.Inspect, EntryAction.Write.WithoutLocks],
        DirectoryActions = [EntryAction.Enter, EntryAction.List, EntryAction.Create.WithoutLocks];

    /// <summary>A caller who stands for a user, or for a class of users.</summary>
    private sealed record Probe(string Name, Caller Caller)
    {
        public bool Includes(Caller other) =>
            Caller.Uid == Stranger
            && Caller.Gids.All(other.IsIn)
            && Caller.Groups.All(other.Groups.Contains)
            && (string.IsNullOrEmpty(Caller.Key) || Caller.Key == other.Key);
    }

    /// <summary>
    /// Names those who may use the changed entry in a way in which they could use none of the earlier ones. The members
    /// of a group that is named are left out.
    /// </summary>
    public IEnumerable<string> FindGains(AccessSite changed, IReadOnlyList<AccessSite> earlier, EntryAction[] actions)
    {
        if (changed.Shares.Except(earlier.SelectMany(site => site.Shares)).Any(share => share.Kind == ShareKind.Link))
            yield return "anyone with a link";

        var named = new List<Probe>();
        foreach (var probe in ProbesOf([changed, .. earlier], [.. earlier.SelectMany(LimitsOf)]))
        {
            if (named.Exists(one => one.Includes(probe.Caller)) || !actions.Any(action => Gains(probe.Caller, action)))
                continue;
            named.Add(probe);
            yield return probe.Name;
        }

        bool Gains(Caller probe, EntryAction action) =>
            (IsShared(changed, probe, action) || Allows(changed, probe, action, withChmod: false))
            && !earlier.Any(site => IsShared(site, probe, action) || Allows(site, probe, action, withChmod: true));
    }

    /// <summary>Checks that nobody gains any kind of access.</summary>
    public bool IsNoWider(AccessSite restored, IReadOnlyList<AccessSite> earlier) =>
        !FindGains(restored, earlier, ActionsOf(restored)).Any();

    /// <summary>Checks that whoever may use the new entry has the last permissions of its original.</summary>
    public bool IsWithin(AccessSite restored, ImmutableArray<HistoryLimit> limits) =>
        limits.IsEmpty
        || ProbesOf([restored], limits)
            .All(probe =>
                ActionsOf(restored)
                    .All(action =>
                        !Allows(restored, probe.Caller, action, withChmod: false)
                        || limits.All(limit => Allows(limit, restored, probe.Caller, action))
                    )
            );

    /// <summary>
    /// Checks that what was private, itself or by a directory above it, stays closed to future shares and links too.
    /// Directories above both entries close them equally.
    /// </summary>
    public static bool KeepsPrivacy(AccessSite restored, AccessSite earlier) =>
        IsPrivate(restored)
        || (!IsPrivate(earlier) && (!HasOwnPrivateWay(earlier, restored) || HasOwnPrivateWay(restored, earlier)));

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
    private static bool IsPrivate(AccessSite site) =>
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

    /// <param name="withChmod">Whether to count what an owner can get by changing the mode.</param>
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

    /// <summary>Returns the wider classes of users before their members.</summary>
    private IEnumerable<Probe> ProbesOf(AccessSite[] sites, ImmutableArray<HistoryLimit> limits)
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
            .Distinct()
            .ToLookup(subject => subject.Kind);
        var stranger = caller.As(new(Stranger, Stranger, [], []));
        var users = facts.Users();
        var inAllGroups = stranger with
        {
            Gids = [.. subjects[AclSubject.Group].Select(group => group.Id)],
            Groups = [.. subjects[AclSubject.EGroup].Select(group => group.Name)],
        };
        return
        [
            new("all users", stranger),
            .. inAllGroups.Gids.Select(gid => new Probe(NameOfGroup(gid), stranger with { Gids = [gid] })),
            .. inAllGroups.Groups.Select(name => new Probe($"group {name}", stranger with { Groups = [name] })),
            .. from key in subjects[AclSubject.Key]
            select new Probe("anyone with a key", stranger with { Key = key.Name }),
            .. from user in subjects[AclSubject.User]
            where user.Id != caller.Uid
            let identity = Mapping.WithGroups(user.Id, VirtualIdentity.NobodyId, users)
            select new Probe(users.User(user.Id), caller.As(identity)),
            new("members of several groups", inAllGroups),
        ];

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
