using System.ComponentModel;
using System.Diagnostics;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Implements <c>rm</c> for one file and its versions, using the recycle bin where it applies. For a file that was
/// already removed, the deletion of its replicas is requested again.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RemoveFileOperation(RemoveFile request, VirtualIdentity who, OperationFacts facts)
    : RecycleOperation(request.Head, who, facts)
{
    /// <summary>Whether the calling code adds the key's delete marker itself.</summary>
    internal bool LeavesNoMarker { get; init; }

    /// <summary>Whether S3 removes the file.</summary>
    internal bool IsOfKey { get; init; }

    /// <summary>The file's lookup with this operation's id, which all steps share, or null.</summary>
    internal (EosPath Path, DirectoryProtocol.Found Found)? Known { private get; set; }

    /// <summary>The key of the removed file in the recycle bin, or empty if it did not go there.</summary>
    internal string RestoreKey { get; private set; } = "";

    protected override bool TakesDetached => true;

    /// <remarks>S3 clients and mounts remove a tree file by file. A mount anchors its requests.</remarks>
    private protected override bool IsOneOfSeries => IsOfKey || !request.Head.Anchors.IsEmpty;

    private protected override string OnlyTag => request.OnlyTag;

    /// <param name="Parent">The directory's record, which is fresh if the file was looked up.</param>
    private readonly record struct Inspection(Removal.OfFile Removal, DirectoryRecord Parent);

    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseFileAsync(request.Path);
        if (Detached is { } removed)
            return await DropAsync(removed.Keeper, removed.File.File.Id);
        if (refused is not null)
            return refused;
        var (home, missing) = await GetCachedDirectoryAsync(path.Parent);
        if (missing is not null)
            return missing;
        if (request.IsForced && !Who.IsRoot)
            return Refuse(Errno.NotPermitted, $"{path}: only root may bypass the recycle bin");

        var real = home.Path.Child(path.Name);
        if (Who.IsRoot && TreeSnapshotIds.IsStore(home.Record.Snapshots, home.Directory))
        {
            var store = new TreeSnapshotStore(home.Record.Snapshots, Facts, Context);
            return OutcomeOf(await store.RemoveLostAsync(home.Directory, real.Name), path);
        }

        var ((removal, parent), end) = await InspectAsync(home, real);
        end ??= await Saves.AnnounceFileAsync(home.Directory, real);
        if (end is not null)
            return end;

        return PlanRemoval(removal) switch
        {
            EntryFate.Rejected rejected => Refuse(rejected.Error, path),
            EntryFate.DeleteMarker => await AddDeleteMarkerAsync(home, real, parent, removal.Entry!),
            EntryFate.Version version => await KeepAsVersionAsync(removal, parent.Id, version),
            EntryFate.Recycle => await RemoveNameAsync(home, real, WorkflowNames.Recycle, () =>
                RecycleAsync(home, path, real)
            ),
            EntryFate.Unlink => await RemoveNameAsync(home, real, WorkflowNames.Delete, () =>
                UnlinkAsync(path, parent)
            ),
            _ => throw new UnreachableException(),
        };
    }

    private async Task<Result<(EosPath Path, DirectoryProtocol.Found Found)>> LookUpAsync(EosPath path)
    {
        if (Known is { } known)
            return known;
        var result = await LookUpInParentAsync(path, Op);
        Known = result.End is null ? result.Value : null;
        return result;
    }

    private bool IsExpected(FileRecord file) =>
        (request.Only ?? file.Id) == file.Id && ContentTags.Matches(OnlyTag, file);

    /// <summary>Gathers the input of the plan. The file is looked up only if its fate can depend on it.</summary>
    private async Task<Result<Inspection>> InspectAsync(KnownPlace home, EosPath real)
    {
        var removal = new Removal.OfFile(real, home.Record)
        {
            IsForced = request.IsForced,
            Bucket = home.Bucket is { } bucket ? BucketRules.Of(bucket, Facts.Now) : null,
            MaxVersions = VersionRules.Wanted(await EffectiveAsync(home.Record)),
        };
        var isInBucket = removal.Bucket is not null;
        var dependsOnFile = isInBucket || removal.MaxVersions > 0 || request.IsTemporary;
        if (request.IsForced || !dependsOnFile)
            return new Inspection(removal, home.Record);

        var ((_, found), end) = await LookUpAsync(real);
        if (isInBucket && (end is not null || found.Earlier is DirectoryProtocol.Done))
            return new(end ?? new Done(Op));
        if (end is not null || found.Entry is not FileEntry { File: var file } entry)
            return new Inspection(removal, home.Record); // The removal itself reports the error.
        if (isInBucket && EntryRoles.OfName(entry.Name).IsObjectHistory())
            return Refuse(Errno.NotPermitted, $"{real}: is an S3 version; remove it through S3 with its version id");

        // A mount of 0.8.0 sets the flag for other names too.
        var isTemporary = request.IsTemporary && TemporaryNames.DatabaseOf(real.Name) is not null;
        removal = removal with
        {
            Entry = entry,
            BackupOf = removal.MaxVersions > 0 ? await FindOriginalAsync(real, found, file) : null,
            IsTemporary = isTemporary && file.Owner.Uid == Who.Uid,
        };
        return new Inspection(removal, found.Self);
    }

    /// <summary>
    /// Finds the file that an editor has saved under the <see cref="FormerName"/> of its backup. Returns null unless
    /// the caller may turn the backup into a version of it.
    /// </summary>
    private async Task<EosPath?> FindOriginalAsync(EosPath real, DirectoryProtocol.Found found, FileRecord backup)
    {
        if (Unwritten is not null || !IsExpected(backup))
            return null;
        if (FormerName.Find(backup, Facts.Now) is not { } name)
            return null;

        var reply = await AskAsync(Lookup(found.Directory, name));
        if (reply is not DirectoryProtocol.Found { Entry: FileEntry successor })
            return null;
        if (successor.File.IsLink || successor.File.Id == backup.Id)
            return null;

        var original = real.Parent.Child(name);
        var denied = Authorize(EntryAction.Delete, real, found.Self, found.Entry)
            ?? Authorize(EntryAction.Replace, original, found.Self, successor);
        return denied is null ? original : null;
    }

    /// <summary>Turns an editor's backup, and the versions that followed it, into versions of the original.</summary>
    private async Task<IFinal> KeepAsVersionAsync(Removal.OfFile backup, DirectoryId parent, EntryFate.Version version)
    {
        var real = backup.Path;
        var mover = new VersionMover(Facts, Context) { KeepsAll = version.MaxVersions == VersionRules.All };
        await mover.MoveAsync(parent, real.Name, parent, backup.BackupOf!);
        var plan = await PrepareVersionAsync(version);
        return await ChangeAtAsync(real.Parent, real, at => new DirectoryProtocol.RemoveFile(at, Call, real.Name)
        {
            Only = backup.Entry!.File.Id,
            OnlyTag = OnlyTag,
            IsAlone = true,
            AsVersion = plan,
        });
    }

    /// <summary>Adds a delete marker above an S3 version, which only a request with its id may remove.</summary>
    private async Task<IFinal> AddDeleteMarkerAsync(
        KnownPlace home,
        EosPath real,
        DirectoryRecord parent,
        FileEntry entry
    )
    {
        if (!IsExpected(entry.File))
            return Refuse(Errno.Stale, $"{real}: the path now refers to a different file");
        if (Authorize(EntryAction.Delete, real, parent, entry) is { } denied)
            return Refuse(denied, real);
        if (FileHolder.Recall(Op, parent.Id, entry, Facts, Context) is { } recalled)
            return recalled;

        var (unshared, failed) = await UnshareAsync(home, entry);
        if (failed is not null)
            return failed;

        var marker = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        var change = new KeyChange(KeyAction.Remove, BucketVersioning.Enabled)
        {
            Expects = unshared ? null : entry.File.Open,
        };
        var key = EntryRoles.VisibleName(entry.Name);
        return await ChangeAtAsync(real.Parent, real, at => new KeyCommands.AlterKey(at, Call, key, change, marker));
    }

    /// <summary>Runs a removal after its workflow event, and keeps earlier S3 versions from reappearing.</summary>
    private async Task<IFinal> RemoveNameAsync(
        KnownPlace home,
        EosPath real,
        string eventName,
        Func<Task<IFinal>> remove
    )
    {
        if (await FireEventAsync(eventName, real, home.Record) is { } failure)
            return failure;

        var answer = await remove();
        if (answer is Done && BucketRulesOf(home) is { IsEnabled: false } && real.Role.HasKey() && !LeavesNoMarker)
            await MarkDeletedAsync(home.Directory, real.Name);
        return answer;
    }

    /// <summary>Fires a workflow event if the file exists and may be removed. Returns the failure, if any.</summary>
    private async Task<IFinal?> FireEventAsync(string name, EosPath real, DirectoryRecord directory)
    {
        var events = WorkflowEvents.For(
            request.Head,
            Who,
            request.SkipsWorkflows ? WorkflowNames.None : null,
            Facts,
            Context
        );
        if (events is null || !await events.HasAsync(name, directory))
            return null;
        var ((_, found), end) = await LookUpAsync(real);
        if (end is not null || found.Entry is not FileEntry file)
            return end;
        var attributes = await events.AttributesOfAsync(directory);
        if (attributes.ContainsKey(WorkflowNames.KeyOf(WorkflowNames.Sync + name, events.Workflow)))
            Known = null; // A synchronous action may take long, and change the file.
        var denied = Authorize(EntryAction.Delete, real, found.Self, file);
        return denied is not null || file.File.IsLink || !IsExpected(file.File)
            ? null
            : await events.FireAsync(name, real, found.Self, file.File);
    }

    /// <summary>Deletes the replicas of a file that no longer has a name.</summary>
    private async Task<IFinal> DropAsync(DirectoryId keeper, FileId file)
    {
        var reply = await AskAsync(new DirectoryProtocol.DropDetached(keeper, Call, file, request.IsForced));
        return reply is DirectoryProtocol.Done ? new Done(Op) : Refuse(RefusalOf(reply, request.Path));
    }

    /// <summary>Removes a file. This takes one message unless it has versions, which a recipient leaves.</summary>
    private async Task<IFinal> UnlinkAsync(EosPath path, DirectoryRecord parent)
    {
        var removed = await ChangeAtAsync(path.Parent, path, CommandTo);
        if (removed is not Refused { Why: Errno.NotEmpty })
            return removed;
        var versions = path.Parent.Child(HiddenNames.VersionsOf(path.Name));
        var purge = new PurgeVersionsOperation(request.Head, versions, 0, Who, Facts);
        var purged = await purge.RunAsync(Context);
        // A resent copy of this request may have removed the versions first.
        return purged is Refused { Why: not Errno.NoEntry }
            ? purged
            : await ChangeAtAsync(path.Parent, path, CommandTo);

        DirectoryProtocol.RemoveFile CommandTo(DirectoryId directory) =>
            new(directory, Call, path.Name)
            {
                IsAlone = !Authorization.IsRecipient(Caller, parent),
                Only = request.Only,
                OnlyTag = OnlyTag,
                Unwritten = Unwritten,
                SkipsWorkflows = request.SkipsWorkflows && Who.IsSudoer,
            };
    }

    private async Task<IFinal> RecycleAsync(KnownPlace home, EosPath path, EosPath real)
    {
        // Most files go to the bin of their home or their remover, so its folder is read at the same time.
        var lookup = LookUpAsync(path);
        if (!lookup.IsCompleted)
            await BinClient.ReadAheadAsync(await Locator.ChooseAsync(real, home.Record, new(Who.Uid, Who.Gid)));
        var ((at, found), end) = await lookup;
        if (end is null && found.Entry is FileEntry { File: { IsHardLink: true } link })
        {
            await Shared.RelocateStrandedAsync(found.Directory, link.Link); // The last link takes the file to the bin.
            ((at, found), end) = await LookUpInParentAsync(path, Op);
        }
        if (end is not null)
            return end;
        if (found.Earlier is DirectoryProtocol.Done)
            return new Done(Op);
        if (found.Entry is ChildEntry)
            return Refuse(Errno.IsADirectory, $"{path}: is a directory");
        if (found.Entry is not FileEntry file)
            return Refuse(Errno.NoEntry, $"{path}: no such file or directory");
        if (!file.File.IsLink && !IsExpected(file.File))
            return Refuse(Errno.Stale, $"{path}: the path now refers to a different file");
        if (Authorize(EntryAction.Delete, at, found.Self, file) is { } denied)
            return Refuse(denied, path); // Checked before the versions are moved.
        if (FileHolder.Recall(Op, found.Directory, file, Facts, Context) is { } recalled)
            return recalled; // The commit may change the id that the next steps rely on.
        if (await IsLastNameInsideAsync(real, found.Self, file))
        {
            var (isCopied, failed) = await UnshareAsync(home, file, isForBin: true);
            if (failed is not null)
                return failed;
            if (isCopied && await LookUpInParentAsync(path, Op) is ((_, { Entry: FileEntry copy }), null))
                file = copy;
        }

        var (versions, refused) = await RecycleVersionsAsync(real, found, file);
        if (refused is Refused)
            return refused;
        RestoreKey = file.File.IsHardLink ? "" : $"{new RecycleKey(file.File.Id.Value, IsTree: false)}";
        return await RecycleFileAsync(real, found, file, Call, versions);
    }

    /// <summary>
    /// Moves a file's versions to the bin as a separate tree. A directory that merely has such a name is kept, unless
    /// the caller may remove its contents.
    /// </summary>
    /// <returns>The key of the versions, or null if there are none.</returns>
    private async Task<Result<RecycleKey?>> RecycleVersionsAsync(
        EosPath path,
        DirectoryProtocol.Found parent,
        FileEntry file
    )
    {
        if (parent.Counts.Directories == 0)
            return new(null, null);

        var name = HiddenNames.VersionsOf(file.Name);
        var reply = await AskAsync(Lookup(parent.Directory, name));
        if (reply is not DirectoryProtocol.Found { Entry: ChildEntry child })
            return new(null, null);
        Learn(parent.Directory, child);
        if (await AskAsync(Lookup(child.Id, "")) is not DirectoryProtocol.Found self)
            return new(null, null);
        var versions = path.Parent.Child(name);
        if (await CheckContentsAsync(versions.ToString(), versions, child.Id) is not null)
            return new(null, null);
        var (key, end) = await WithOwnIdAsync(call =>
            RecycleTreeAsync(versions, parent, child, self, file.File.Owner, call)
        );
        if (end is Refused && await AskAsync(Lookup(parent.Directory, name)) is DirectoryProtocol.Found { Entry: null })
            return new(new RecycleKey(child.Id.Value, IsTree: true), null); // A resent copy of this request moved them.
        return new(end is null ? key : null, end);
    }
}
