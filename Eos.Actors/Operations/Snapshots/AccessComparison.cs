using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>A file or directory, with everything on its path that decides on access to it.</summary>
/// <param name="Way">The directories above <paramref name="Directory"/>, each with its entry if that matters.</param>
/// <param name="File">The file in the directory, or null for the directory itself.</param>
internal sealed record AccessSite(
    ImmutableArray<(DirectoryRecord Directory, DirectoryEntry? Entry)> Way,
    DirectoryRecord Directory,
    FileRecord? File
);

/// <summary>
/// Checks that a restored entry gives nobody more access than before. It tries every user and group that the
/// permissions name, and a stranger, through <see cref="Authorization"/>.
/// </summary>
internal sealed class AccessComparison(Caller caller, OperationFacts facts)
{
    /// <summary>An id that no permission names.</summary>
    private const uint Stranger = uint.MaxValue - 1;

    private static readonly EntryAction[] FileActions = [EntryAction.Inspect, EntryAction.Write.WithoutLocks],
        DirectoryActions = [EntryAction.Enter, EntryAction.List, EntryAction.Create.WithoutLocks];

    /// <summary>Checks that whoever may use the new entry could use one of the earlier ones in the same way.</summary>
    public bool IsNoWider(AccessSite restored, IReadOnlyList<AccessSite> earlier) =>
        ProbesOf([restored, .. earlier])
            .All(probe =>
                (restored.File is null ? DirectoryActions : FileActions).All(action =>
                    !Allows(restored, probe, action) || earlier.Any(site => Allows(site, probe, action))
                )
            );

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

    private static IEnumerable<(AclSubject Kind, uint Id, string Name)> SubjectsOf(
        Owner owner,
        ImmutableSortedDictionary<string, string> attributes
    ) =>
        [
            (AclSubject.User, owner.Uid, ""),
            (AclSubject.Group, owner.Gid, ""),
            .. from key in (string[])[EntryAcl.SysKey, EntryAcl.UserKey, EntryAcl.OwnerKey]
            from rule in AclText.Parse(attributes.GetValueOrDefault(key, ""), key != EntryAcl.SysKey).Rules
            select (rule.Subject, rule.Id, rule.Name),
            .. from entry in PosixAcl.Of(attributes, 0)?.Entries ?? []
            where entry.Id is not null
            select (entry.Tag == 'u' ? AclSubject.User : AclSubject.Group, entry.Id.GetValueOrDefault(), ""),
        ];

    private static IEnumerable<HistoryLimit> LimitsOf(AccessSite site) =>
        (site.Directory.InSnapshot?.Limits ?? []).Concat(site.File?.InSnapshot?.Limits ?? []);

    private bool Allows(AccessSite site, Caller probe, EntryAction action)
    {
        // Reading a snapshot also needs the last permissions of entries that were removed or moved.
        var entry = site.File is null ? null : new FileEntry("", site.File);
        var isLimited = !action.IsChange && LimitsOf(site).Any();
        if (isLimited && facts.AuthorizeWithoutPath(probe, action, site.Directory, entry) is not null)
            return false;

        var (directories, files) = RecordsOf(site);
        return site.Way.All(step =>
                facts.AuthorizeWithoutPath(probe, EntryAction.Enter, step.Directory, step.Entry) is null
            )
            && (site.File?.InSnapshot?.Ancestors ?? []).All(above =>
                facts.AuthorizeWithoutPath(probe, EntryAction.Enter, above) is null
            )
            && directories.All(directory =>
                files.All(file =>
                    facts.AuthorizeWithoutPath(probe, action, directory, file is null ? null : new FileEntry("", file))
                        is null
                )
            );
    }

    private IEnumerable<Caller> ProbesOf(AccessSite[] sites)
    {
        var directories = sites.SelectMany(site =>
            RecordsOf(site).Directories.Concat(site.Way.Select(step => step.Directory))
        );
        var limits = sites.SelectMany(LimitsOf).ToList();
        var subjects = directories
            .Concat(limits.Select(limit => limit.Directory).OfType<DirectoryRecord>())
            .SelectMany(directory => SubjectsOf(directory.Owner, directory.Attributes))
            .Concat(
                sites
                    .SelectMany(site => RecordsOf(site).Files)
                    .Concat(limits.Select(limit => limit.File))
                    .OfType<FileRecord>()
                    .SelectMany(file => SubjectsOf(file.Owner, file.Attributes))
            )
            .Distinct()
            .ToLookup(subject => subject.Kind);
        var stranger = caller.As(new(Stranger, Stranger, [], []));
        var users = facts.Users();
        return
        [
            stranger,
            stranger with
            {
                Gids = [.. subjects[AclSubject.Group].Select(group => group.Id)],
                Groups = [.. subjects[AclSubject.EGroup].Select(group => group.Name)],
            },
            .. subjects[AclSubject.Group].Select(group => stranger with { Gids = [group.Id] }),
            .. subjects[AclSubject.EGroup].Select(group => stranger with { Groups = [group.Name] }),
            .. subjects[AclSubject.Key].Select(key => stranger with { Key = key.Name }),
            .. from user in subjects[AclSubject.User]
            where user.Id != caller.Uid
            select caller.As(Mapping.WithGroups(user.Id, VirtualIdentity.NobodyId, users)),
        ];
    }
}
