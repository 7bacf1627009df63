using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Limits <see cref="ExactProperties"/> for a default restore. A missing entry gets the permissions of an exact restore
/// if they give nobody more access, or else private ones. <see cref="ReturningRights"/> decides if the name is in use.
/// </summary>
internal sealed class RestorePlanner(Head head, VirtualIdentity who, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head, who, facts, context)
{
    private static readonly Refusal WideningError = new(
        Errno.NotPermitted,
        "the ACL of its directory would give more users access than the snapshot does; restore it elsewhere, or copy it"
    );

    private EntryComparison Comparison => new(Caller, Facts);

    private ExactProperties Properties => new(Caller, Facts);

    /// <summary>Adds the properties of the snapshot's file to the plan of the upload that restores it.</summary>
    public async Task<(DirectoryProtocol.OpenPlan? Plan, Refusal? Error)> PlanFileAsync(
        DirectoryProtocol.OpenPlan plan,
        string sourcePath,
        KnownPlace directory,
        string name
    )
    {
        var (source, end) = await ReadSourceAsync(sourcePath);
        if (source is not { File: { IsLink: false } })
            return (null, (end as Refused)?.Refusal ?? new(Errno.Invalid, $"{sourcePath}: is not a regular file"));
        if (await AskAsync(Lookup(directory.Directory, name)) is not DirectoryProtocol.Found found)
            return (null, new(Errno.NoEntry, "the directory was removed"));

        var existing = (found.Entry as FileEntry)?.File;
        if (existing is { IsHardLink: true })
            return (null, new(Errno.TooManyLinks, "is a hard link; a restore must not change its other names"));
        if (existing is { IsLink: true } || directory.Links > 0)
            return (null, new(Errno.Loop, "a restore does not follow symbolic links"));
        if (
            existing is not null
            && Authorize(EntryAction.Replace, directory.Path.Child(name), found.Self, found.Entry) is { } denied
        )
            return (null, denied);

        var path = directory.Path.Child(name);
        try
        {
            var chosen = existing is null
                ? await ChooseForNewAsync(source, path, found.Self)
                : await ChooseForReturnAsync(source, path, found.Self, existing, keepsBoth: false);
            var attributes = RestoredProperties.Merge(NoOptions, chosen.Attributes, RestoredProperties.IsRestored);
            var restored = new FileImport(chosen.Owner, chosen.Mode | chosen.SetIds, chosen.Times.Modified, attributes);
            return (plan with { Restored = restored, Replaces = existing?.Id }, null);
        }
        catch (EosException error)
        {
            return (null, new(error.Why, error.Message));
        }
    }

    /// <summary>Returns the state of a file from a snapshot whose name is in use.</summary>
    /// <param name="keepsBoth">Whether the file returns beside today's, instead of replacing it.</param>
    /// <exception cref="EosException">The caller cannot read the source, or cannot replace the file safely.</exception>
    public async Task<EntryState> PlanReturnAsync(
        string sourcePath,
        EosPath path,
        DirectoryRecord parent,
        EntryState live,
        bool keepsBoth
    )
    {
        var (source, end) = await ReadSourceAsync(sourcePath);
        if (source?.File is not { } original || original.IsLink != live.File?.IsLink)
            throw (end as Refused)?.Refusal.ToException() ?? new(Errno.Stale, $"{path}: is another kind of entry");
        return original.IsLink
            ? Properties.ForNew(new(source.Directory, original), parent, path.Name)
            : new(parent, await ChooseForReturnAsync(source, path, parent, live.File, keepsBoth));
    }

    public async Task<ReturningRights> ReadRightsAsync(EosPath path, DirectoryRecord parent, FileRecord existing)
    {
        var site = new AccessSite(await ReadWayAsync(path.Parent), parent, existing);
        return new(site.WithShares(Facts).WithBuckets(path), path, Caller, Facts);
    }

    /// <summary>Returns the record for a directory that the caller restores.</summary>
    public async Task<Result<DirectoryRecord>> PlanDirectoryAsync(
        string sourcePath,
        EosPath target,
        DirectoryRecord parent
    )
    {
        var (source, end) = await ReadSourceAsync(sourcePath);
        if (source is not { File: null, Directory: var original })
            return new(end ?? Refuse(Errno.NotADirectory, $"{sourcePath}: is not a directory"));

        var inherited = AttributeRules.Inherited(parent, target.Name);
        var directory = Properties.ForNew(new(original, null), parent, target.Name).Directory;
        var attributes = RestoredProperties.Merge(directory.Attributes, inherited, StaysInherited);
        directory = directory with { Attributes = attributes, Times = original.Times.ChangedAt(Facts.Now) };
        var closed = directory with
        {
            Mode = directory.Mode & ~Modes.GroupAndOthers,
            Attributes = WithoutAcls(directory.Attributes, inherited),
        };
        var way = (await ReadWayAsync(target.Parent)).Add((parent, null));
        var own = closed with { Owner = OwnershipRules.OwnerOfNew(Caller, parent) };
        DirectoryRecord[] candidates = [directory, closed, own];
        await LearnLinkAsync(directory);
        return candidates.FirstOrDefault(one => IsSafe(new(way, one, null), source)) is { } chosen
            ? chosen
            : Refuse(WideningError, target);

        // Only root restores policies. The copy may be elsewhere, so it takes no share's owner and no quota along.
        bool StaysInherited(string key) =>
            key is AttributeKeys.ShareOwner or QuotaRules.EnforceKey
            || (key == PosixRules.Key && parent.IsPosix())
            || (!Caller.IsRoot && (IsSetByAdministrator(key) || !RestoredProperties.IsRestored(key)));
    }

    /// <summary>Checks whether the directories above a target admit more users than they did at that time.</summary>
    public async Task<bool> HasWiderPathAsync(string sourcePath, EosPath target)
    {
        var (source, _) = await ReadSourceAsync(sourcePath);
        if (source is null)
            return false;
        var way = await ReadWayAsync(target);
        var above = way.Select(step => step.Directory).ToList();
        var shares = AccessSite.SharesOf(above, null, Facts);
        var isPrivate = PrivateEntries.IsPrivate(source.Directory, source.File);
        var restored = source with
        {
            Way = way,
            Shares = isPrivate ? [] : shares,
            Buckets = BucketSite.Find(above, target.Names, source.File is not null),
        };
        return !Comparison.IsNoWider(restored, [source]);
    }

    /// <summary>Returns the record of an exact restore, without the ACLs that the caller may not set.</summary>
    private FileRecord CreateCopy(AccessSite source, EosPath path, DirectoryRecord parent, FileRecord? existing)
    {
        var file = Properties.ForNew(new(source.Directory, source.File), parent, path.Name).File!;
        return file with { Attributes = Allowed(file.Attributes, existing?.Attributes ?? NoOptions), Holes = "" };
    }

    private async Task<FileRecord> ChooseForNewAsync(AccessSite source, EosPath path, DirectoryRecord parent)
    {
        var way = await ReadWayAsync(path.Parent);
        var file = CreateCopy(source, path, parent, null);
        var closed = file with
        {
            Mode = file.Mode & ~Modes.GroupAndOthers,
            SetIds = 0,
            Attributes = WithoutAcls(file.Attributes, NoOptions).SetItem(PosixRules.Key, PosixRules.Posix),
        };
        List<FileRecord> candidates = [file, closed];

        // If the original has been given to another user, its copy gets the old owner, but no permissions.
        if (Comparison.IsNoWider(SiteOf(closed), [source with { File = file }]))
            candidates.Add(closed with { Mode = 0 });
        candidates.Add(closed with { Owner = OwnershipRules.OwnerOfNew(Caller, parent) });
        return candidates.Find(one => IsSafe(SiteOf(one), source)) ?? throw WideningError.ToException();

        AccessSite SiteOf(FileRecord one) => new AccessSite(way, parent, one).WithBuckets(path);
    }

    private async Task<FileRecord> ChooseForReturnAsync(
        AccessSite source,
        EosPath path,
        DirectoryRecord parent,
        FileRecord existing,
        bool keepsBoth
    )
    {
        var rights = await ReadRightsAsync(path, parent, existing);
        var file = CreateCopy(source, path, parent, existing);
        return keepsBoth ? rights.ChooseForCopy(source, file) : rights.ChooseForReplacement(source, file);
    }

    private bool IsSafe(AccessSite restored, AccessSite source) =>
        EntryComparison.KeepsPrivacy(restored, source) && Comparison.IsNoWider(restored.WithShares(Facts), [source]);

    private static bool IsSetByAdministrator(string key) => key is EntryAcl.SysKey or EntryAcl.EvaluateKey;

    /// <summary>
    /// Takes the ACLs that only an administrator may set from the new location, unless root restores.
    /// </summary>
    private ImmutableSortedDictionary<string, string> Allowed(
        ImmutableSortedDictionary<string, string> attributes,
        ImmutableSortedDictionary<string, string> inherited
    ) => Caller.IsRoot ? attributes : RestoredProperties.Merge(attributes, inherited, IsSetByAdministrator);

    private ImmutableSortedDictionary<string, string> WithoutAcls(
        ImmutableSortedDictionary<string, string> attributes,
        ImmutableSortedDictionary<string, string> inherited
    ) =>
        Allowed(
            attributes.RemoveRange(
                attributes.Keys.Where(key =>
                    RestoredProperties.IsPermission(key) && key is not (PosixRules.Key or RecipientEntries.Key)
                )
            ),
            inherited
        );

    /// <summary>Reads an entry of a snapshot, with the readers that it had.</summary>
    public async Task<Result<AccessSite?>> ReadSourceAsync(string text)
    {
        var (path, end) = await ParseAsync(text);
        (var found, end) = end is null ? await StatEntryAsync(path) : new(end);
        if (end is not null)
            return new(end);

        var file = found as FoundFile;
        var directory = file?.Above ?? ((FoundDirectory)found).Record;
        if (directory.InSnapshot is null)
            return Refuse(Errno.Invalid, $"{path}: is not in a snapshot");
        if (
            Authorize(file is null ? EntryAction.Enter : EntryAction.Read, found.Path, directory, file?.Entry) is
            { } denied
        )
            return Refuse(denied, path);
        var way = await ReadWayAsync(file is null ? found.Path : found.Path.Parent);
        var site = new AccessSite(way, directory, file?.Record);
        var mayBeShared = site.File is not null && !ShareTable.Of(Facts.Instance()).IsEmpty;
        if (mayBeShared && await ReadShareIdAsync(found.Path, directory) is { } id)
            site = site with { File = site.File!.WithShareId(id) };
        return site.WithPastGrants(found.Path, Facts) with { File = file?.Record };
    }

    /// <summary>Returns the id by which shares named a file in a snapshot, or null if it had none.</summary>
    public async Task<ulong?> ReadShareIdAsync(EosPath source, DirectoryRecord shown)
    {
        var reader = OpenSnapshot(source, shown).Reader;
        return (await reader.FindAsync(TreeSnapshotIds.Real(shown.Id), source.Name) as FileEntry)?.File.ShareId;
    }

    public (TreeSnapshot Snapshot, TreeSnapshotReader Reader) OpenSnapshot(EosPath source, DirectoryRecord shown)
    {
        var slot = TreeSnapshotIds.SlotOf(shown.Id.Value);
        return
            shown.InSnapshot is { Mark: var mark }
            && Facts.Snapshots[mark] is { } tree
            && tree.Snapshots.FirstOrDefault(one => one.Slot == slot) is { } snapshot
            ? (snapshot, new(mark, tree, snapshot.Epoch, Facts, Context))
            : throw new EosException(Errno.Invalid, $"{source}: is not in a snapshot");
    }

    /// <summary>Reads the directories above one that the caller has reached.</summary>
    private async Task<ImmutableArray<(DirectoryRecord Directory, DirectoryEntry? Entry)>> ReadWayAsync(EosPath path)
    {
        var way = ImmutableArray<(DirectoryRecord, DirectoryEntry?)>.Empty;
        for (var depth = 0; depth < path.Names.Length; depth++)
        {
            if (await GetCachedDirectoryAsync(path.Above(depth)) is not ({ Record: var record }, null))
                continue;
            var isList = TreeSnapshotIds.SlotOf(record.Id.Value) == TreeSnapshotIds.ListSlot;
            way = way.Add(
                (record, isList ? (await LookUpInParentAsync(path.Above(depth + 1))).Value.Found?.Entry : null)
            );
        }

        return way;
    }
}
