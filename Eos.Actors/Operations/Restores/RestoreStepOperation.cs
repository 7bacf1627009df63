using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Implements <c>snapshot apply TARGET SOURCE ACTION PAST LIVE</c>, which carries out one <see cref="RestoreItem"/>. It
/// fails with ESTALE unless both entries are those of the plan, and so does the retry of a step that has replaced one.
/// The response has the entry's inode number.
/// </summary>
internal sealed class RestoreStepOperation(Administer request, VirtualIdentity who, OperationFacts facts)
    : RestoreOperation(request.Head, who, facts)
{
    private sealed record Target(EosPath Path, KnownPlace Parent, DirectoryProtocol.Found Found, EntryState? Live);

    protected override async Task<IFinal> RunStepAsync()
    {
        RequireExactRestores();
        if (
            request.Arguments is not [var targetText, var sourceText, var actionText, var pastId, var liveId]
            || !Enum.TryParse<RestoreAction>(actionText, out var action)
        )
            return Refuse(Errno.Invalid, "snapshot apply: needs a target, a source, an action and two ids");

        var path = Require(await ParseAsync(targetText));
        var (parent, found) = await LookUpAsync(path);
        var target = new Target(path, parent, found, await ReadLiveAsync(path, found));
        Validate(target, action);
        if ($"{target.Live?.Inode ?? 0}" != liveId)
            throw StaleError(path);
        if (
            target.Live is { Entry: { } open }
            && FileHolder.Recall(Op, target.Live.Directory.Id, open, Facts, Context) is { } recalled
        )
            return recalled;
        if (action == RestoreAction.Unlock && target.Live is { } locked)
            return Success(await UpdateAsync(target, Properties.ForExisting(Unlock(locked), locked)));
        if (action is RestoreAction.Remove or RestoreAction.Discard)
        {
            await (action == RestoreAction.Remove ? RemoveAsync(target) : DiscardAsync(target));
            return Success(0);
        }

        var source = Require(await ParseAsync(sourceText));
        var past = await ReadPastAsync(source);
        if ($"{past.Inode}" != pastId || (target.Live ?? past).IsDirectory != past.IsDirectory)
            throw StaleError(path);
        if (!MayRead(source, past))
            return Refuse(Errno.AccessDenied, $"{source}: no permission");
        if (!path.Role.IsListed() && path.Name != source.Name)
            return Refuse(Errno.NotPermitted, $"{path}: the name is reserved");
        return Success(await RestoreAsync(action, target, source, past));
    }

    private static void Validate(Target target, RestoreAction action)
    {
        var (path, parent) = (target.Path, target.Parent.Record);
        var isAllowed =
            action == RestoreAction.Discard
                ? IsStaged(path.Name)
                : path.Role.HasKey() && !TreeRules.IsProc(parent, path.Name);
        if (!isAllowed)
            throw new EosException(Errno.NotPermitted, $"{path}: the name is reserved");

        // A restore to another place uses this step too, for the owner of a symbolic link.
        var directory = target.Live is { IsDirectory: true } ? target.Live.Directory : parent;
        var isLink = action == RestoreAction.Update && target.Live?.File is { IsLink: true };
        if (!isLink && (directory.Snapshots == default || directory.Exclusion.IsActive))
            throw new EosException(Errno.NotPermitted, $"{path}: is not covered by snapshots");
    }

    private static bool IsStaged(string name) => name.StartsWith(RestoreItem.StagedPrefix, StringComparison.Ordinal);

    private static RestoreEntry CommandFor(EntryState live, EntryState wanted, DirectoryProtocol.Call call)
    {
        var changed = NoOptions.AddRange(wanted.Attributes.Except(live.Attributes));
        return new(live.Directory.Id, call, live.StoredName, new(wanted.Owner, wanted.Mode, wanted.Modified, changed))
        {
            SetIds = wanted.SetIds,
            Removed = [.. live.Attributes.Keys.Except(wanted.Attributes.Keys)],
            Holes = wanted.File?.Holes ?? "",
            Contents = live.File is { } file ? RestoreEntry.ContentsOf(file) : "",
        };
    }

    private Report Success(ulong inode) => new(Op, [AdminRecord.Empty.Add("inode", inode)], []);

    private async Task<ulong> RestoreAsync(RestoreAction action, Target target, EosPath source, EntryState past)
    {
        var parent = target.Parent.Record;
        switch (action, target.Live, past.File)
        {
            case (RestoreAction.Update, { } live, var file)
                when file is null || Properties.HasSameContents(file, live.File!):
                return await UpdateAsync(target, Properties.ForExisting(past, live));
            case (RestoreAction.Create, null, null):
                return (
                    await MakeDirectoryAsync(target.Path, parent, Properties.ForNew(past, parent, target.Path.Name))
                ).Value;
            case (RestoreAction.Create, _, { Content.Size: 0 } file):
                return await PublishAsync(target, source, past, await StageAsync(target, file));
            case (RestoreAction.Copy, _, { IsLink: false } file):
                var name = request.Options.GetValueOrDefault("staged", "");
                var staged = await ReadStagedAsync(target, name, request.Options.GetValueOrDefault("file", ""), file);
                return await PublishAsync(target, source, past, staged);
            default:
                throw StaleError(target.Path);
        }
    }

    private async Task<ulong> UpdateAsync(Target target, EntryState wanted)
    {
        var live = target.Live!;
        if (wanted.Quota != live.Quota)
            await SetQuotaAsync(live.Directory.Id, wanted.Quota!);
        if (Properties.Describe(live, wanted).Length == 0 && live.Modified == wanted.Modified)
            return live.Inode;

        Demand(live.IsDirectory ? EntryAction.ChangeDirectory : EntryAction.Touch, target.Path, null);
        await ChangeAsync(target, call => CommandFor(live, wanted, call));
        Facts.Cache.Forget(live.Directory.Id);
        return live.Inode;
    }

    /// <summary>Creates a symbolic link or special file under a hidden name.</summary>
    private async Task<EntryState> StageAsync(Target target, FileRecord past)
    {
        var directory = target.Parent.Directory;
        var space = SpaceAttributes.SpaceOf(target.Parent.Record.Attributes) is { Length: > 0 } named
            ? named
            : Facts.Settings.Usual.Space;
        if (await AskQuotaAsync(target.Parent, space, 0, target.Path.Name, replaces: true) is ({ } exceeded, _))
            throw exceeded.At(target.Path).ToException();

        Demand(EntryAction.Create, target.Path, target.Parent.Record);
        var id = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        var name = $"{RestoreItem.StagedPrefix}{id}";
        await ChangeAsync(target, call =>
            past.IsLink
                ? new DirectoryProtocol.MakeLink(directory, call, name, id, past.Link, Replace: false)
                : new DirectoryProtocol.TouchFile(directory, call, name, id, past.Content.Layout, Truncate: false)
                {
                    NewMode = 0,
                    Special = past.Special,
                }
        );
        return await ReadStagedAsync(target, name, $"{id}", past);
    }

    /// <summary>Returns the staged file, unless another writer of its directory has replaced or changed it.</summary>
    private async Task<EntryState> ReadStagedAsync(Target target, string name, string id, FileRecord past)
    {
        var reply = IsStaged(name) ? await AskAsync(Lookup(target.Parent.Directory, name)) : null;
        if (
            reply is not DirectoryProtocol.Found { Entry: FileEntry { File: var file } } found
            || ($"{file.Id}", file.Link, file.Special) != (id, past.Link, past.Special)
            || file.Owner.Uid != OwnershipRules.OwnerOfNew(Caller, found.Self).Uid
            || file.Content.Generation > (past.Holes.Length > 0 ? 1 : 0)
        )
            throw StaleError(target.Path);

        var (copied, original) = (file.Content.Checksum, past.Content.Checksum);
        var isComparable = copied.Type == original.Type && copied.Hex.Length > 0 && original.Hex.Length > 0;
        if (file.Content.Size != past.Content.Size || (isComparable && copied != original))
            throw new EosException(Errno.InputOutput, $"{target.Path}: the copy differs from the snapshot's file");
        return new(found.Self, file) { StoredName = name };
    }

    private async Task<ulong> PublishAsync(Target target, EosPath source, EntryState past, EntryState staged)
    {
        var (path, parent, file) = (target.Path, target.Parent.Record, staged.File!);
        Demand(EntryAction.Create, path, parent);
        var events = file.IsLink ? null : WorkflowEvents.For(request.Head, Who, null, Facts, Context);
        if (events is not null && await events.FireAsync(WorkflowNames.Create, path, parent, file.Id, null) is { } veto)
            throw ErrorOf(veto);

        var wanted = Properties.MarkAsCopy(Properties.ForNew(past, parent, path.Name), past.File!, file);
        var (replaced, bin) = await PrepareReplacingAsync(target);
        if (replaced?.ShareId is { } share && share == await ReadShareIdAsync(source, past))
            wanted = wanted.WithAttributes(wanted.Attributes.SetItem(AttributeKeys.ShareId, $"{share}"));
        await ChangeAsync(target, call =>
            CommandFor(staged, wanted, call) with
            {
                NewName = path.Name,
                Replaces = replaced?.Id ?? default,
                Displaces = new(null, bin) { Bucket = BucketRulesOf(target.Parent) },
            }
        );

        if (events is not null && await events.FireAsync(WorkflowNames.CloseWrite, path, parent, file) is { } failed)
            throw ErrorOf(failed);
        return file.Inode;
    }

    /// <summary>Returns the file that the commit displaces. A file that it cannot keep is removed now.</summary>
    private async Task<(FileRecord? Replaced, DirectoryProtocol.BinPlan? Bin)> PrepareReplacingAsync(Target target)
    {
        if (target.Found.Entry is FileEntry { File: { IsHardLink: false } file } entry)
        {
            if (BucketRulesOf(target.Parent) is { } bucket && KeyHistory.IsKept(entry, bucket))
                return (file, null);
            if (UsesBin(target.Path, target.Parent.Record))
            {
                var destination = Require(await FindBinDestinationAsync(target.Path, target.Parent.Record, file));
                return (file, new(file.Id, destination, Marks(target.Path)));
            }
        }

        await RemoveAsync(target);
        return default;
    }

    private async Task RemoveAsync(Target target)
    {
        if (target.Found.Entry is not { } entry)
            return;

        var answer = await WithOwnIdAsync(call =>
            entry is FileEntry file
                ? RemoveFileAsync(target, file, call)
                : RemoveTreeAsync(target, (ChildEntry)entry, call)
        );
        if (answer is not Done)
            throw ErrorOf(answer);
    }

    private async Task<IFinal> RemoveFileAsync(Target target, FileEntry file, DirectoryProtocol.Call call)
    {
        var (path, parent) = (target.Path, target.Parent);
        var removal = new Removal.OfFile(path, parent.Record) { Bucket = BucketRulesOf(parent), Entry = file };
        if (PlanRemoval(removal) is EntryFate.Recycle or EntryFate.DeleteMarker)
        {
            Facts.Cache.Forget(parent.Directory); // The removal must see the same settings.
            var head = HeadOf(call) with { Anchors = [new($"{path.Parent}", parent.Directory.Value, IsFile: false)] };
            return await new RemoveFileOperation(new(head, $"{path}") { Only = file.File.Id }, Who, Facts).RunAsync(
                Context
            );
        }

        var answer = UsesBin(path, parent.Record)
            ? await RecycleFileAsync(path, target.Found, file, call, null)
            : await SetAsideAsync(target, call);
        if (answer is Done && removal.Bucket is not null)
            await MarkDeletedAsync(parent.Directory, path.Name);
        return answer;
    }

    private async Task<IFinal> RemoveTreeAsync(Target target, ChildEntry tree, DirectoryProtocol.Call call)
    {
        var (path, parent) = (target.Path, target.Parent.Record);
        if (await AskAsync(Lookup(tree.Id, "")) is not DirectoryProtocol.Found self)
            throw StaleError(path);
        if (target.Parent.Bucket is not null && self.Counts != default)
            throw StaleError(path); // S3 versions must stay in their bucket.

        Demand(EntryAction.RecycleTree, path, parent, tree);
        if (await CheckContentsAsync($"{path}", path, tree.Id) is { } denied)
            return Refuse(denied);
        return UsesBin(path, parent)
            ? (await RecycleTreeAsync(path, target.Found, tree, self, self.Self.Owner, call)).End ?? new Done(Op)
            : await SetAsideAsync(target, call);
    }

    /// <summary>Renames an entry within its directory, where it keeps its permissions and its quota.</summary>
    private Task<IFinal> SetAsideAsync(Target target, DirectoryProtocol.Call call)
    {
        var (path, directory, entry) = (target.Path, target.Parent.Directory, target.Found.Entry!);
        Demand(EntryAction.MoveOutOf(entry), path, target.Parent.Record, entry);
        var prefix = $"{RestoreItem.AsidePrefix}{(entry as FileEntry)?.File.Id.Value ?? target.Live!.Inode}";
        var name = EosPath.CheckName($"{prefix}.{path.Name}") is null ? $"{prefix}.{path.Name}" : prefix;
        return MoveEntryAsync(new(path, directory, path.Name, directory, name, Overwrite: false), call);
    }

    private Task DiscardAsync(Target target) =>
        ChangeAsync(target, call => new DirectoryProtocol.RemoveFile(target.Parent.Directory, call, target.Path.Name));

    private async Task ChangeAsync(Target target, Func<DirectoryProtocol.Call, DirectoryProtocol.ICommand> command)
    {
        var reply = await ChangeWithOwnIdAsync(command);
        if (reply is not DirectoryProtocol.Done)
            throw RefusalOf(reply, $"{target.Path}").ToException();
    }
}
