using System.ComponentModel;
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

    /// <summary>The key of the removed file in the recycle bin, or empty if it did not go there.</summary>
    internal string RestoreKey { get; private set; } = "";

    protected override bool TakesDetached => true;

    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseFileAsync(request.Path);
        if (Detached is { } removed)
            return await DropAsync(removed.Keeper, removed.File.File.Id);
        if (refused is not null)
            return refused;
        var (home, missing) = await KnowAsync(path.Parent);
        if (missing is not null)
            return missing;
        if (request.IsForced && !Who.IsRoot)
            return Refuse(Errno.NotPermitted, $"{path}: only root may bypass the recycle bin");
        var real = home.Path.Child(path.Name);
        if (Who.IsRoot && TreeSnapshotIds.IsStore(home.Record.Snapshots, home.Directory))
            return OutcomeOf(
                await new TreeSnapshotStore(home.Record.Snapshots, Facts, Context).RemoveLostAsync(
                    home.Directory,
                    real.Name
                ),
                path
            );
        if (!request.IsForced && (await KeepObjectAsync(home, real) ?? await KeepBackupAsync(home, real)) is { } kept)
            return kept;
        var (takes, wrong) =
            request.IsForced || await IsTemporaryAsync(real)
                ? default
                : RecycleBin.Takes(Policy, Bin, real, home.Record);
        if (wrong is not null)
            return Refuse(wrong, path);
        var answer = await FireEventAsync(takes ? WorkflowNames.Recycle : WorkflowNames.Delete, real, home.Record)
            ?? (takes ? await RecycleAsync(home, path, real) : await RemoveAsync(path));
        if (answer is Done && BucketRulesOf(home) is { IsEnabled: false } && real.Role.HasKey() && !LeavesNoMarker)
            await MarkDeletedAsync(home.Directory, real.Name);
        return answer;
    }

    private async Task<bool> IsTemporaryAsync(EosPath real) =>
        request.IsTemporary
        && await LookAtAsync(real) is ((_, { Entry: FileEntry { File: var file } }), null)
        && file.Owner.Uid == Who.Uid
        && TemporaryNames.Matches(real.Name, file.Content.Size == 0);

    /// <summary>
    /// Turns an editor's backup file into a version of its <see cref="FormerName"/>. Returns null for other files.
    /// </summary>
    private async Task<IFinal?> KeepBackupAsync(KnownPlace home, EosPath real)
    {
        if (
            VersionRules.Wanted(await EffectiveAsync(home.Record)) is not (> 0 and var keep)
            || await LookAtAsync(real) is not ((_, { Entry: FileEntry { File: var file } } found), null)
            || FormerName.Find(file, Facts.Now) is not { } name
            || await AskAsync(Lookup(found.Directory, name))
                is not DirectoryProtocol.Found { Entry: FileEntry { File.IsLink: false } successor }
            || successor.File.Id == file.Id
            || (request.Only ?? file.Id) != file.Id
            || Unwritten is not null
            || Authorize(EntryAction.Delete, real, found.Self, found.Entry) is not null
            || Authorize(EntryAction.Replace, real.Parent.Child(name), found.Self, successor) is not null
        )
            return null;

        await new VersionMover(Facts, Context).MoveAsync(
            found.Directory,
            real.Name,
            found.Directory,
            real.Parent.Child(name)
        );
        var plan = new DirectoryProtocol.VersionPlan(
            new(await Context.NextNumberAsync(IdProtocol.Counter.Directory)),
            keep
        );
        return await ChangeAtAsync(real.Parent, real, at => new DirectoryProtocol.RemoveFile(at, Call, real.Name)
        {
            Only = file.Id,
            IsAlone = true,
            AsVersion = plan,
        });
    }

    /// <summary>
    /// Adds a delete marker instead of removing an S3 version, which needs its id. Returns null for other files.
    /// </summary>
    private async Task<IFinal?> KeepObjectAsync(KnownPlace home, EosPath real)
    {
        if (home.Bucket is not { } bucket)
            return null;

        var ((_, found), end) = await LookAtAsync(real, Op);
        if (end is not null || found.Earlier is DirectoryProtocol.Done)
            return end ?? new Done(Op);
        if (found.Entry is not FileEntry entry)
            return null;
        if (EntryRoles.OfName(entry.Name).IsObjectHistory())
            return Refuse(Errno.NotPermitted, $"{real}: is an S3 version; remove it through S3 with its version id");
        if (!KeyHistory.IsKept(entry, BucketRules.Of(bucket, Facts.Now)))
            return null;
        if ((request.Only ?? entry.File.Id) != entry.File.Id)
            return Refuse(Errno.Stale, $"{real}: the path now refers to a different file");
        if (Authorize(EntryAction.Delete, real, found.Self, entry) is { } denied)
            return Refuse(denied, real);
        if (FileHolder.Recall(Op, found.Directory, entry, Facts, Context) is { } recalled)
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

    /// <summary>Fires a workflow event if the file exists and may be removed. Returns null to proceed.</summary>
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
        var ((_, found), end) = await LookAtAsync(real);
        if (end is not null || found.Entry is not FileEntry file)
            return end;
        var denied = Authorize(EntryAction.Delete, real, found.Self, file);
        return denied is not null || file.File.IsLink || (request.Only ?? file.File.Id) != file.File.Id
            ? null
            : await events.FireAsync(name, real, found.Self, file.File);
    }

    /// <summary>Deletes the replicas of a file that no longer has a name.</summary>
    private async Task<IFinal> DropAsync(DirectoryId keeper, FileId file)
    {
        var reply = await AskAsync(new DirectoryProtocol.DropDetached(keeper, Call, file, request.IsForced));
        return reply is DirectoryProtocol.Done ? new Done(Op) : Refuse(RefusalOf(reply, request.Path));
    }

    /// <summary>Removes a file. This takes one message unless the file has versions.</summary>
    private async Task<IFinal> RemoveAsync(EosPath path)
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
                IsAlone = true,
                Only = request.Only,
                Unwritten = Unwritten,
                SkipsWorkflows = request.SkipsWorkflows && Who.IsSudoer,
            };
    }

    private async Task<IFinal> RecycleAsync(KnownPlace home, EosPath path, EosPath real)
    {
        var ((at, found), end) = await LookAtAsync(path, Op);
        if (end is null && found.Entry is FileEntry { File: { IsHardLink: true } link })
        {
            await Shared.RelocateStrandedAsync(found.Directory, link.Link); // The last link takes the file to the bin.
            ((at, found), end) = await LookAtAsync(path, Op);
        }
        if (end is not null)
            return end;
        if (found.Earlier is DirectoryProtocol.Done)
            return new Done(Op);
        if (found.Entry is ChildEntry)
            return Refuse(Errno.IsADirectory, $"{path}: is a directory");
        if (found.Entry is not FileEntry file)
            return Refuse(Errno.NoEntry, $"{path}: no such file or directory");
        if (request.Only is { } only && !file.File.IsLink && only != file.File.Id)
            return Refuse(Errno.Stale, $"{path}: the path now refers to a different file");
        if (Authorize(EntryAction.Delete, at, found.Self, file) is { } denied)
            return Refuse(denied, path); // Checked before the versions are moved.
        if (FileHolder.Recall(Op, found.Directory, file, Facts, Context) is { } recalled)
            return recalled; // The commit may change the id that the next steps rely on.
        if (await IsLastNameInTeamAsync(real, found.Directory, file))
        {
            var (isCopied, failed) = await UnshareAsync(home, file, isForBin: true);
            if (failed is not null)
                return failed;
            if (isCopied && await LookAtAsync(path, Op) is ((_, { Entry: FileEntry copy }), null))
                file = copy;
        }

        var (versions, refused) = await RecycleVersionsAsync(real, found, file);
        if (refused is Refused)
            return refused;
        RestoreKey = file.File.IsHardLink ? "" : $"{new RecycleKey(file.File.Id.Value, IsTree: false)}";
        return await RecycleFileAsync(real, found, file, Call, versions);
    }

    /// <summary>
    /// Checks whether removing a hard link would leave its file only to others, so that the team's bin needs a copy.
    /// </summary>
    private async Task<bool> IsLastNameInTeamAsync(EosPath path, DirectoryId directory, FileEntry link)
    {
        if (
            !link.File.IsHardLink
            || Facts.Format < Levels.TakeoverFormat
            || await Locator.FindBinAsync(path) is not { IsOfTeam: true } bin
        )
            return false;

        await foreach (var other in Shared.FindOtherNamesAsync(directory, link))
            if (
                await Locator.FindBinAsync(other) is { } same
                && (same == bin || same == new AccountBin(BinKind.Team, bin.Id))
            )
                return false;
        return true;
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

/// <summary>Implements <c>rmdir</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RemoveDirectoryOperation(RemoveDirectory request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        if (path.IsRoot)
            return Refuse(Errno.Busy, "/: the root directory can't be removed");
        var ((real, found), end) = await LookAtAsync(path, Op);
        if (end is not null)
            return end;
        if (Authorize(EntryAction.DeleteDirectory, real) is { } denied)
            return Refuse(denied, path);
        if (found.Earlier is DirectoryProtocol.Done)
            return new Done(Op);
        if (found.Entry is FileEntry)
            return Refuse(Errno.NotADirectory, $"{path}: is not a directory");
        if (found.Entry is not ChildEntry child)
            return Refuse(Errno.NoEntry, $"{path}: no such file or directory");
        Learn(found.Directory, child);
        var keeper =
            request.IsRecycled && Facts.Format >= Levels.EntryRolesFormat ? new RecycleBinClient(Facts, Context) : null;
        var recycled =
            keeper is not null
            && RecycleBin
                .Takes(
                    RecycleBin.PolicyOf(Facts.Instance()),
                    RecycleBin.Root(Facts.Settings.Instance),
                    real,
                    found.Self
                )
                .Takes
                ? await AskAsync(Lookup(child.Id, "")) as DirectoryProtocol.Found
                : null;
        var left = await RemoveDirectoryAsync(path.ToString(), found.Self, child, Call);
        if (left is { Why: Errno.NotEmpty } && await RemoveFolderMarkerAsync(child.Id))
            left = await RemoveDirectoryAsync(path.ToString(), found.Self, child, Call);
        if (left is null && recycled is not null)
            await keeper!.RecordRemovedDirectoryAsync(real, recycled.Self, Who);
        return left is null ? new Done(Op) : Refuse(left);
    }

    /// <summary>Removes the S3 folder marker that represents a directory, unless it is a retained version.</summary>
    /// <returns>True if the marker was the only entry and was removed.</returns>
    private async Task<bool> RemoveFolderMarkerAsync(DirectoryId directory) =>
        await AskAsync(new DirectoryProtocol.ReadPage(directory, Facts.NewOp(), "", 2))
            is DirectoryProtocol.Page { Entries: [FileEntry only] }
        && EntryRoles.OfName(only.Name) == EntryRole.FolderMarker
        && only.File.IsNullVersion()
        && await ChangeWithOwnIdAsync(call => new DirectoryProtocol.RemoveFile(directory, call, only.Name))
            is DirectoryProtocol.Done;
}
