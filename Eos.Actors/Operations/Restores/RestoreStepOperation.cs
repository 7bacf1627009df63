using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Implements <c>snapshot apply TARGET SOURCE ACTION PAST LIVE</c>, which carries out one <see cref="RestoreItem"/> of
/// an exact restore, and <c>snapshot replace</c>, which does that for a default restore onto an existing file. Both
/// fail with ESTALE unless the entries are those of the plan, and so does the retry of a step that has replaced one.
/// The response has the entry's inode number and the <see cref="KeptEntry"/>.
/// </summary>
internal sealed class RestoreStepOperation(Administer request, VirtualIdentity who, OperationFacts facts)
    : ReplacingOperation(request.Head, who, facts)
{
    private bool IsExact => request.Verb == "apply";

    protected override async Task<IFinal> RunStepAsync()
    {
        RequireLogin();
        ReadWaiver(request);
        if (
            request.Arguments is not [var targetText, var sourceText, var actionText, var pastId, var liveId]
            || !Enum.TryParse<RestoreAction>(actionText, out var action)
            || !(IsExact || action is RestoreAction.Copy or RestoreAction.Create or RestoreAction.Remove)
        )
            return Refuse(Errno.Invalid, $"snapshot {request.Verb}: needs a target, a source, an action and two ids");

        var target = await ReadTargetAsync(Require(await ParseAsync(targetText)));
        var path = target.Path;
        Validate(target, action);
        if (
            $"{target.Live?.Inode ?? 0}" != liveId
            || !(IsExact || action == RestoreAction.Remove || target.Live is { IsDirectory: false })
        )
            throw StaleError(path);
        if (Recall(target) is { } recalled)
            return recalled;
        if (action == RestoreAction.Unlock && target.Live is { } locked)
            return await UpdateAsync(target, Properties.ForExisting(Unlock(locked), locked));
        if (action == RestoreAction.Remove)
            return Success(0, await RemoveAsync(target));
        if (action == RestoreAction.Discard)
            return await DiscardAsync(target);

        var source = Require(await ParseAsync(sourceText));
        var past = await ReadPastAsync(source);
        if ($"{past.Inode}" != pastId || (target.Live ?? past).IsDirectory != past.IsDirectory)
            throw StaleError(path);
        if (!MayRead(source, past))
            return Refuse(Errno.AccessDenied, $"{source}: no permission");
        if (!path.Role.IsListed() && path.Name != source.Name)
            return Refuse(Errno.NotPermitted, $"{path}: the name is reserved");
        return await RestoreAsync(action, target, source, past);
    }

    private static bool IsStaged(string name) => name.StartsWith(RestoreItem.StagedPrefix, StringComparison.Ordinal);

    private void Validate(Target target, RestoreAction action)
    {
        var (path, parent) = (target.Path, target.Parent.Record);
        var isAllowed =
            action == RestoreAction.Discard
                ? IsStaged(path.Name)
                : path.Role.HasKey() && !TreeRules.IsProc(parent, path.Name);
        if (!isAllowed)
            throw new EosException(Errno.NotPermitted, $"{path}: the name is reserved");

        // A restore to another place replaces and discards files too, and sets the owner of a symbolic link.
        var directory = target.Live is { IsDirectory: true } ? target.Live.Directory : parent;
        var isLink = action == RestoreAction.Update && target.Live?.File is { IsLink: true };
        var needsSnapshots = IsExact && !isLink && action != RestoreAction.Discard;
        if (needsSnapshots && (directory.Snapshots == default || directory.Exclusion.IsActive))
            throw new EosException(Errno.NotPermitted, $"{path}: is not covered by snapshots");
    }

    private Report Success(ulong inode, KeptEntry? kept = null) =>
        new(Op, [(kept ?? KeptEntry.None).AddTo(AdminRecord.Empty.Add("inode", inode))], []);

    private async Task<Report> RestoreAsync(RestoreAction action, Target target, EosPath source, EntryState past)
    {
        var parent = target.Parent.Record;
        switch (action, target.Live, past.File)
        {
            case (RestoreAction.Update, { } live, var file)
                when file is null || Properties.HasSameContents(file, live.File!):
                return await UpdateAsync(target, Properties.ForExisting(past, live));
            case (RestoreAction.Create, null, null):
                var directory = Properties.ForNew(past, parent, target.Path.Name);
                return Success((await MakeDirectoryAsync(target.Path, parent, directory)).Value);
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

    private async Task<Report> UpdateAsync(Target target, EntryState wanted)
    {
        var live = target.Live!;
        if (wanted.Quota != live.Quota)
            await SetQuotaAsync(live.Directory.Id, wanted.Quota!);
        if (Properties.Describe(live, wanted).Length == 0 && live.Modified == wanted.Modified)
            return Success(live.Inode);

        Demand(live.IsDirectory ? EntryAction.ChangeDirectory : EntryAction.Touch, target.Path, null);
        await ChangeAsync(target, call => CommandFor(live, wanted, call));
        Facts.Cache.Forget(live.Directory.Id);
        return Success(live.Inode);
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

    private async Task<Report> PublishAsync(Target target, EosPath source, EntryState past, EntryState staged)
    {
        var keepsBoth = !IsExact && request.Options.ContainsKey(RestoreItem.KeepBothOption);
        var wanted = IsExact
            ? Properties.ForReplacement(past, target.Live, target.Parent.Record, target.Path.Name)
            : await Planner.PlanReturnAsync($"{source}", target.Path, target.Parent.Record, target.Live!, keepsBoth);
        if (keepsBoth)
            target = await FindCopyTargetAsync(target.Path, isDirectory: false);

        var (path, parent, file) = (target.Path, target.Parent.Record, staged.File!);
        Demand(EntryAction.Create, path, parent);
        var events = file.IsLink ? null : WorkflowEvents.For(request.Head, Who, null, Facts, Context);
        if (events is not null && await events.FireAsync(WorkflowNames.Create, path, parent, file.Id, null) is { } veto)
            throw ErrorOf(veto);

        var kept = await CommitAsync(target, staged, Properties.MarkAsCopy(wanted, past.File!, file));
        if (events is not null && await events.FireAsync(WorkflowNames.CloseWrite, path, parent, file) is { } failed)
            throw ErrorOf(failed);
        return Success(file.Inode, kept) with { Lines = [$"{path}"] };
    }

    private async Task<Report> DiscardAsync(Target target)
    {
        var (directory, name) = (target.Parent.Directory, target.Path.Name);
        await ChangeAsync(target, call => new DirectoryProtocol.RemoveFile(directory, call, name));
        return Success(0);
    }
}
