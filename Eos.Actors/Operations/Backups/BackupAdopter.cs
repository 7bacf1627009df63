using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>
/// Turns the files that a backup program has restored into the entries that their records describe. A staged entry
/// belongs to root and is private. It gets its name first and its permissions last, and each step can be repeated.
/// </summary>
[Deletion(DeletionKind.Exempt, "Removes only the manifests of a restore that root has requested.")]
internal sealed class BackupAdopter(TreeSteps steps, OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    private static readonly BackupEntry Closed = new("", Modes.DirectoryType)
    {
        Mode = Modes.OwnerBits,
        Attributes = NoOptions.Add(AttributeKeys.Permissions, AttributeKeys.Posix),
    };

    /// <summary>
    /// Returns a staging directory, which is created if necessary. It is in the tree of the directory that will get the
    /// entries, because they are moved there, and its files get that directory's layout.
    /// </summary>
    public async Task<(DirectoryId Id, string Path)> StageAsync(DirectoryId top, DirectoryId near, string name)
    {
        var target = await FindDirectoryAsync(near);
        var parent = target.Tree == default ? top : target.Tree;
        if (await FindAsync(parent, name) is not ChildEntry { Id: var id })
        {
            id = await steps.MakeDirectoryAsync(parent, OriginalOf(Closed with { Name = name }));
            await SetSettingsAsync(
                id,
                target.Attributes.Where(one => one.Key.Contains(".forced.", StringComparison.Ordinal))
            );
        }

        var (staging, path) = (await FindDirectoryAsync(id), await steps.PathOfAsync(new(parent, name)));
        return BackupAccess.IsStaged(staging.Owner, staging.Mode)
            ? (id, path)
            : throw new EosException(Errno.Exists, $"{path}: exists, and is not a private directory of root");
    }

    public async Task<List<BackupOutcome>> AdoptAsync(BackupAdoption adoption)
    {
        var highestId = FindHighestId(adoption.Store);
        var (from, to) = (new DirectoryId(adoption.From), new DirectoryId(adoption.To));
        var (source, target) = (await FindDirectoryAsync(from), await FindDirectoryAsync(to));
        if (target.Tree != default && source.Tree != target.Tree)
            throw new EosException(Errno.CrossDevice, "is in another tree; restore it by itself");

        var outcomes = new List<BackupOutcome>();
        foreach (var move in adoption.Entries)
        {
            var resumable = (move.Entry.Shares ?? [])
                .Where(id =>
                    ShareTable.Of(Facts.Instance()).Find(id) is { } share && share.Entry != SharedEntry.Unrestored
                )
                .ToArray();
            try
            {
                ValidateOwner(move.Entry.Owner, highestId);
                await (move.Entry.IsDirectory ? AdoptDirectoryAsync(from, to, move) : AdoptFileAsync(from, to, move));
                outcomes.Add(new(null, resumable));
            }
            catch (EosException failure) when (failure.Why != Errno.TryAgain)
            {
                outcomes.Add(new(failure.Message, []));
            }
        }

        return outcomes;
    }

    /// <summary>Returns a file's version directory, which is created if necessary. It is in no tree.</summary>
    public async Task<DirectoryId> MakeVersionsAsync(DirectoryId parent, BackupEntry versions)
    {
        if (!HiddenNames.IsVersions(versions.Name))
            throw new EosException(Errno.Invalid, "this is not the name of a version directory");
        return await FindAsync(parent, versions.Name) is ChildEntry existing
            ? existing.Id
            : await steps.MakeDirectoryAsync(parent, OriginalOf(versions));
    }

    /// <summary>Returns the highest uid or gid that means the same here as in a store's backups.</summary>
    private uint FindHighestId(string store) =>
        store == Facts.Roster()?.Store
            ? uint.MaxValue
            : BackupOrigins.HighestIdOf(Facts.Instance(), store)
                ?? throw new EosException(
                    Errno.Invalid,
                    "the backup is of another instance, whose uids mean other users; "
                        + "restore its accounts into a new instance first, with 'eos backup restore-accounts'"
                );

    private void ValidateOwner(Owner owner, uint highestId)
    {
        var assigned = AccountTable.Of(Facts.Instance()).UsedIds;
        if (Array.Exists([owner.Uid, owner.Gid], id => id > highestId && assigned.Contains(id)))
            throw new EosException(Errno.Invalid, "its owner is newer than the accounts that were restored");
    }

    private async Task AdoptFileAsync(DirectoryId from, DirectoryId to, BackupMove move)
    {
        var entry = move.Entry;
        var at = new TreeName(to, entry.Name);
        if (entry.IsStored && await FindAsync(from, move.Source) is FileEntry { File: var staged })
        {
            // A version's name ends with its file id.
            if (entry.IsVersion)
                at = new(to, $"{HiddenNames.SecondsOf(entry.Name)}.{staged.Id}");
            if (at != new TreeName(from, move.Source))
                await steps.MoveAsync(new(from, move.Source), at);
        }
        else if (entry.IsVersion)
            return; // An earlier attempt has moved it.

        var placed = (await steps.Describer.DescribeAsync(Op, [at])).Entries[0].Entry;
        if (placed is null && entry.IsStored)
            throw new EosException(Errno.NoEntry, "was not restored");
        if (entry.Link is { } link && placed is not null)
        {
            await SetCreatorAsync(at, link, entry.Owner);

            // The permissions of a file's home apply to it, so it stays closed until a name there has been restored.
            if (link.IsHome)
                await steps.MoveHomeAsync(at);
            else if (BackupAccess.IsStaged(placed.Properties.Owner!.Value, placed.Properties.Mode))
                entry = BackupAccess.Close(entry);
            else
                return;
        }

        await steps.CopyAsync(to, OriginalOf(entry with { Name = at.Name }, placed?.Key ?? ""));
        await BindSharesAsync(entry, () => MarkSharedAsync(at));
    }

    /// <summary>A link that root has created would open a file in a closed directory.</summary>
    private async Task SetCreatorAsync(TreeName at, BackupLink link, Owner owner)
    {
        var original = OriginalOf(new(at.Name, Modes.FileType) { Owner = owner }) with
        {
            LinkedBy = link.Creator ?? $"{Claim.Nobody.Uid}:{Claim.Nobody.Gid}",
        };
        if (await FindAsync(at.Directory, at.Name) is FileEntry { File.IsHardLink: true })
            await steps.ChangeAsync(call => new TreeProtocol.CopyEntry(at.Directory, call, original, default, default));
    }

    /// <summary>Moves a directory unless it has no source, as when it exists already, and then opens it.</summary>
    private async Task AdoptDirectoryAsync(DirectoryId from, DirectoryId to, BackupMove move)
    {
        var (id, entry) = (new DirectoryId(move.Id), move.Entry);
        if (move.Source.Length > 0)
        {
            var isStaged = await FindAsync(from, move.Source) is ChildEntry child && child.Id == id;
            if (isStaged && (from, move.Source) != (to, entry.Name))
                await steps.MoveAsync(new(from, move.Source), new(to, entry.Name));
        }

        await SetSettingsAsync(id, entry.Attributes ?? NoOptions);
        if (move.Quota is { } limits)
            await steps.Settings.ApplyLimitsAsync(id, PastQuota.Parse(limits));
        await BindSharesAsync(entry, () => Task.FromResult(new SharedEntry(IsFile: false, id.Value)));

        // A directory without a manifest is complete. The removal changes its time, so it comes first.
        if (move.Source.Length > 0 && await FindAsync(id, BackupNames.Manifest) is not null)
            await steps.ChangeAsync(call => new DirectoryProtocol.RemoveFile(id, call, BackupNames.Manifest));
        await steps.CopyAsync(id, OriginalOf(entry with { Name = "" }));
    }

    /// <summary>Replaces the settings that a directory has inherited from the staging directory.</summary>
    private async Task SetSettingsAsync(DirectoryId id, IEnumerable<KeyValuePair<string, string>> attributes)
    {
        var existing = (await FindDirectoryAsync(id)).Attributes;
        var wanted = NoOptions.AddRange(attributes.Where(one => BackupAttributes.IsSetting(one.Key)));
        var changed = NoOptions.AddRange(wanted.Except(existing));
        ImmutableArray<string> removed =
        [
            .. existing
                .Keys.Where(key => BackupAttributes.IsSetting(key) || key == AttributeKeys.Link)
                .Except(wanted.Keys),
        ];
        if (!changed.IsEmpty || !removed.IsEmpty)
            await steps.ChangeAsync(call => new SetAttributes(id, call, "", changed, removed, OnlyNew: false));
    }

    /// <summary>Attaches the shares that were restored with the accounts. Others that have ended stay ended.</summary>
    private async Task BindSharesAsync(BackupEntry entry, Func<Task<SharedEntry>> identify)
    {
        if (!FindUnbound(Facts.Instance()).Any())
            return;

        var shared = await identify();
        var change = new InstanceProtocol.Change(Facts.NewOp(), now =>
            FindUnbound(now)
                .Aggregate(Revision.None, (all, share) =>
                    all.And(ShareTable.Section, share.Id, (share with { Entry = shared }).Write())
                )
                is { Values.IsEmpty: false } bound
                ? bound with
                {
                    Note = "restore shares from a backup",
                }
                : Revision.None
        );
        if (await Context.AskInstanceAsync(change) is not InstanceProtocol.Changed)
            throw new EosException(Errno.TryAgain, "the metadata store does not respond");

        IEnumerable<Share> FindUnbound(InstanceState state) =>
            (entry.Shares ?? [])
                .Select(id => ShareTable.Of(state).Find(id))
                .OfType<Share>()
                .Where(share => share.Entry == SharedEntry.Unrestored);
    }

    /// <summary>Gives a file the id by which shares name it.</summary>
    private async Task<SharedEntry> MarkSharedAsync(TreeName at)
    {
        if (await FindAsync(at.Directory, at.Name) is FileEntry { File: { IsHardLink: true } link })
            at = new((await Shared.FindAsync(at.Directory, link.Link))?.Directory ?? at.Directory, link.Link);
        var id = SaveRules.SurvivesSaves | await Context.NextNumberAsync(IdProtocol.Counter.File);
        var attribute = NoOptions.Add(AttributeKeys.ShareId, $"{id}");
        await steps.ChangeAsync(call => new SetAttributes(at.Directory, call, at.Name, attribute, [], OnlyNew: false));
        return new(IsFile: true, id);
    }

    private async Task<DirectoryEntry?> FindAsync(DirectoryId directory, string name) =>
        await TreeSnapshotReader.LookupLiveAsync(new(directory, name), Facts, Context) is Found found
            ? found.Entry
            : throw Removed();

    private async Task<DirectoryRecord> FindDirectoryAsync(DirectoryId id) =>
        await steps.FindAsync(id) ?? throw Removed();

    private static EosException Removed() => new(Errno.NoEntry, "a directory was removed during the restore");

    /// <param name="key">The key of the file that gets the properties, which keeps it.</param>
    private static TreeEntry OriginalOf(BackupEntry entry, string key = "")
    {
        var attributes = MirroredAttributes.Filter(NoOptions.AddRange(entry.Attributes ?? NoOptions));
        var properties = new FileImport(entry.Owner, entry.Mode, new(entry.Modified), attributes) { MirrorKey = key };
        var isSpecial = entry.Type is not (Modes.FileType or Modes.LinkType or Modes.DirectoryType);
        return new(entry.Name, entry.IsDirectory, 0, properties)
        {
            Size = entry.Size,
            Link = entry.Target ?? "",
            Special = isSpecial ? new(entry.Type, entry.Device) : default,
        };
    }
}
