using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Implements <c>file rename</c>, which rejects an existing name, and <c>mv</c>, which replaces a file, moves entries
/// into an existing directory, and replaces an empty directory found there. A symbolic link as the last path component
/// is followed only if it is the directory to move into.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RenameOperation(Rename request, VirtualIdentity who, OperationFacts facts)
    : RecycleOperation(request.Head, who, facts)
{
    /// <summary>The destination of a rename.</summary>
    /// <param name="Path">The new path, with symbolic links resolved.</param>
    /// <param name="Directory">The record of the new parent directory.</param>
    /// <param name="Existing">The entry that already has the new name, if any and if relevant.</param>
    private sealed record Target(EosPath Path, DirectoryRecord Directory, DirectoryEntry? Existing);

    private MoveOutCheck MoveOut => field ??= new(Session);

    protected override async Task<IFinal> RunAsync()
    {
        if (request.IsExchange)
            return await new ExchangeOperation(request.Head, request, Who, Facts).RunAsync(Context);

        var (from, refused) = await ParseAsync(request.From);
        if (refused is not null)
            return refused;
        (var to, refused) = await ParseAsync(request.To);
        if (refused is not null)
            return refused;
        if (from.IsRoot || (to.IsRoot && (!request.Overwrite || request.IsExact)))
            return Refuse(Errno.Busy, "/: the root directory can't be renamed");

        var ((source, found), missing) = await LookUpInParentAsync(from, Op);
        if (missing is not null)
            return missing;
        if (found.Earlier is DirectoryProtocol.Done)
            return await FinishEarlierAsync(from, to, source, found);
        if (found.Entry is not { } moved)
            return Refuse(Errno.NoEntry, $"{from}: no such file or directory");
        if (moved is FileEntry && from.MustBeDirectory)
            return Refuse(Errno.NotADirectory, $"{from}: is not a directory");
        var denied = Authorize(EntryAction.MoveOutOf(moved), source, found.Self, moved)
            ?? EntryMover.CheckTreeTop(Facts, moved);
        if (denied is not null)
            return Refuse(denied, from);

        var (target, end) = OnlyChangesName(from, to, moved)
            ? new Target(source.Parent.Child(to.Name), found.Self, Existing: null)
            : await FindTargetAsync(from, to, moved);
        if (end is not null)
            return end;
        await LearnLinkAsync(target.Directory);
        if (CheckTarget(source, found, to, target) is { } invalid)
            return Refuse(invalid);
        if (moved is ChildEntry && await CheckTreeMoveAsync(from, source, found.Self, moved, target) is { } immovable)
            return Refuse(immovable);
        if (
            !Caller.Shares.IsEmpty
            && (moved is ChildEntry || found.Directory != target.Directory.Id)
            && await new RecipientChecks(request.Head, Who, Facts, Context).CheckMoveAsync(source, target.Path)
                is { } notShared
        )
            return Refuse(notShared);
        if (await MoveOut.RunAsync(source, found, target.Path) is { } unreadable)
            return Refuse(unreadable);
        if (request.IsTrial)
            return new Done(Op);

        var readers = new NewReaders(request.Head, Caller, Facts, Context);
        return await readers.GuardMoveAsync(request.NewReaders, source, target.Path, RunMoveAsync);

        Task<IFinal> RunMoveAsync() => MoveAsync(from, source, found, target);
    }

    private Refusal? CheckTarget(EosPath source, DirectoryProtocol.Found found, EosPath to, Target target)
    {
        var moveIn = found.Entry is ChildEntry ? EntryAction.MoveTreeIn : EntryAction.MoveIn;
        var isIntoUpload = target.Path.Parent.Role.IsUnfinished();
        return Authorize(moveIn with { From = source }, target.Path, target.Directory)?.At(to)
            ?? ReservedNames.CheckRename(source, target.Path, found.Entry!)
            ?? RecipientChecks.CheckBoundary(Session, source, found, target.Directory)
            ?? (isIntoUpload ? null : CheckTreeBoundary(source, found.Self, target.Directory));
    }

    private async Task<Refusal?> CheckTreeMoveAsync(
        EosPath from,
        EosPath source,
        DirectoryRecord parent,
        DirectoryEntry moved,
        Target target
    )
    {
        var isPosixReparent = parent.IsPosix() && target.Directory.Id != parent.Id;
        if (isPosixReparent && await CheckReparentPermissionAsync(source) is { } denied)
            return denied.At(from);
        if (await new MovedTree(Facts, Context).CheckObjectLockAsync(source) is { } locked)
            return locked;
        if (!Who.IsRoot && await new ExclusionBorder(moved, Facts, Context).CheckUserRenameAsync() is { } excluded)
            return excluded.At(from);
        if (!request.IsTrial && target.Existing is not ChildEntry)
            return null;

        // The move checks the rest too, but a trial makes no move, and an existing target is removed before it.
        var (tree, _) = await GetCachedDirectoryAsync(source);
        if (tree is { Record.IsQuotaNode: true })
            return new(Errno.AccessDenied, $"{from}: is a quota node and can't be renamed");
        if (!request.IsTrial && target.Path.Parent.Names.AsSpan().StartsWith(source.Names.AsSpan()))
            return new(Errno.Invalid, $"{from}: can't be moved into itself");
        return null;
    }

    private async Task<IFinal> MoveAsync(EosPath from, EosPath source, DirectoryProtocol.Found found, Target target)
    {
        var name = target.Path.Name;
        var order = new MoveOrder(from, found.Directory, from.Name, target.Directory.Id, name, request.Overwrite)
        {
            Seen = found,
            IsMoveOut = MoveOut.IsMoveOut,
        };
        var answer = found.Entry is ChildEntry tree
            ? await MoveTreeAsync(order, source, tree, target)
            : await MoveFileAsync(order, source, (FileEntry)found.Entry!, target);
        return answer is Done done
            ? await FinishAsync(done, source, target.Path, found.Self, target.Directory)
            : answer;
    }

    /// <summary>Completes a rename that an earlier attempt has committed. The directories finish the move.</summary>
    private async Task<IFinal> FinishEarlierAsync(EosPath from, EosPath to, EosPath source, DirectoryProtocol.Found old)
    {
        EosPath[] targets = request is { Overwrite: true, IsExact: false } ? [to.Child(from.Name), to] : [to];
        if (old.Entry is ChildEntry && await MoveOut.CheckRetryAsync(source, old, targets) is { } undone)
            return Refuse(undone);

        var done = new Done(Op);
        if (!TeamDirectory.Is(old.Self) && !await IsForTeamAsync(to))
            return done;
        foreach (var candidate in targets.Where(one => !one.IsRoot))
        {
            var ((path, found), end) = await LookUpInParentAsync(candidate);
            if (end is null && found.Entry is not null)
                return await FinishAsync(done, from, path, old.Self, found.Self);
        }
        return done;
    }

    private async Task<bool> IsForTeamAsync(EosPath to)
    {
        if (Facts.Users().Accounts.TeamOfDirectory($"{to}") is not null)
            return true;
        if (to.IsRoot)
            return false;
        var (parent, end) = await GetCachedDirectoryAsync(to.Parent);
        return end is null && TeamDirectory.Is(parent.Record);
    }

    private async Task<Done> FinishAsync(Done done, EosPath old, EosPath path, DirectoryRecord from, DirectoryRecord to)
    {
        await new TeamMoves(Locator, Who, Facts).LogAsync(old, path);
        var warning = await new TreeOpener(request.Head, Who, Facts, Context).AfterMoveAsync(path, from, to);
        return warning is null ? done : done with { Warning = warning };
    }

    /// <summary>Checks the POSIX rule that reparenting a directory needs ownership or write permission.</summary>
    private async Task<Refusal?> CheckReparentPermissionAsync(EosPath directory) =>
        (await GetCachedDirectoryAsync(directory)).Value is { Record: var record } && record.Owner.Uid != Caller.Uid
            ? Authorize(EntryAction.MoveTreeIn, directory, record)
            : null;

    private async Task<IFinal> MoveTreeAsync(MoveOrder order, EosPath source, ChildEntry tree, Target target)
    {
        if (request.Overwrite && target.Existing is ChildEntry empty && empty.Id != tree.Id)
        {
            if (await Saves.AnnounceAsync(order.Target, target.Path, empty) is { } unannounced)
                return unannounced;
            var left = await WithOwnIdAsync(call =>
                RemoveDirectoryAsync($"{target.Path}", target.Directory, empty, call)
            );
            if (left is not null)
                return Refuse(left);
        }

        if (await Saves.PrepareTreeMoveAsync(order, tree) is { } failed)
            return failed;
        var done = await MoveEntryAsync(order, Call);
        if (done is not Done)
            return done;
        if (await MoveOut.ConfirmAsync(order, source, target.Path) is { } undone)
            return Refuse(undone);

        var parent = order.Seen!.Self;
        await new MovedTree(Facts, Context).AdaptAsync(target.Path, tree.Id, parent, target.Directory, Caller.Uid);
        return done;
    }

    private async Task<IFinal> MoveFileAsync(MoveOrder order, EosPath source, FileEntry file, Target target)
    {
        if (order.Source == order.Target && order.Name == order.NewName)
            return await MoveEntryAsync(order, Call);

        var (from, end) = await GetCachedDirectoryAsync(source.Parent);
        if (end is not null)
            return end;
        (var to, end) = await GetEffectiveDirectoryAsync(target.Path.Parent);
        if (end is not null)
            return end;
        var (displacement, refused) = await PlanDisplacementAsync(file.File, to, target);
        refused ??= await Saves.AnnounceAsync(order.Source, source, file);
        refused ??= await Saves.AnnounceAsync(order.Target, target.Path, target.Existing as FileEntry);
        if (refused is not null)
            return refused;

        if (BucketRulesOf(to) is { } bucket)
        {
            if (file.File.IsHardLink && order.Source != order.Target)
                return Refuse(Errno.CrossDevice, $"{target.Path}: a file in a versioned bucket cannot have hard links");
            if (request.Overwrite && (await UnshareAsync(to, target.Existing)).End is { } failed)
                return failed;
            displacement = (displacement ?? new(null, null)) with { Bucket = bucket };
        }

        var isUpload = source.Role.IsUnfinished() && !target.Path.Role.IsUnfinished() && !file.File.IsLink;
        var events = file.File.IsLink ? null : WorkflowEvents.For(request.Head, Who, null, Facts, Context);
        if (isUpload && await AdmitUploadAsync(file.File, target.Path, to, events) is { } rejected)
            return rejected;
        if (await KeepSourceVersionAsync(from, file, to, target) is { } failure)
            return failure;

        order = Saves.PlanFileMove(order with { Displaces = displacement }, source, file.File);
        var done = await MoveEntryAsync(order, Call);
        if (done is not Done)
            return done;

        await Saves.FinishFileMoveAsync(order);
        if (BucketRulesOf(from) is not null)
            await MarkDeletedAsync(order.Source, order.Name);
        var mover = new VersionMover(Facts, Context) { KeepsAll = Authorization.IsRecipient(Caller, to.Record) };
        if (await MoveOut.MayTakeVersionsAsync(source, order.Seen!))
            await mover.MoveAsync(order.Source, order.Name, order.Target, target.Path);

        if (events is null)
            return new Done(Op);
        var isNew = isUpload || await events.IsNewToTapeAsync(file.File, from.Record, to.Record);
        var error = isNew ? await events.FireAsync(WorkflowNames.CloseWrite, target.Path, to.Record, file.File) : null;
        return new Done(Op) { Warning = error?.Text ?? "" };
    }

    /// <summary>Applies the size rules and the create workflow to a staged upload. Returns the error, if any.</summary>
    private async Task<Refused?> AdmitUploadAsync(FileRecord file, EosPath path, KnownPlace to, WorkflowEvents? events)
    {
        if (SizeRules.Against(to.Record.Attributes, file.Content.Size) is { } wrongSize)
            return Refuse(wrongSize, path);
        return events is null ? null : await events.FireAsync(WorkflowNames.Create, path, to.Record, file.Id, null);
    }

    /// <summary>
    /// Leaves a copy of the file behind as an S3 version of its old key. No copy is made for a file written under a
    /// temporary name: one that S3 did not store, has no other versions, and stays in its bucket.
    /// </summary>
    /// <returns>The failure, if any.</returns>
    private async Task<IFinal?> KeepSourceVersionAsync(KnownPlace from, FileEntry file, KnownPlace to, Target target)
    {
        if (BucketRulesOf(from) is not { } bucket || !KeyHistory.IsKept(file, bucket))
            return null;
        if (file.File.IsLink || RewriteRules.IsPlaceholder(file.File))
            return null;

        var key = EntryRoles.VisibleName(file.Name);
        var versions = await AskAsync(
            new KeyCommands.ReadKeys(from.Directory, Facts.NewOp(), new(key, "", 2, WithVersions: true))
        );
        var hasHistory = versions is KeyCommands.KeyPage { Rows: [_, var second] } && second.Key == key;
        if (!hasHistory && !file.File.Attributes.ContainsKey(ObjectAttributes.ETag) && from.Bucket!.Id == to.Bucket?.Id)
            return null;

        if (await AskAsync(Lookup(to.Directory, target.Path.Name, Op)) is DirectoryProtocol.Found { Entry: { } there })
        {
            if (!request.Overwrite)
                return Refuse(Errno.Exists, $"{target.Path}: file exists");
            if (Authorize(EntryAction.Replace, target.Path, target.Directory, there) is { } denied)
                return Refuse(denied, target.Path);
        }

        var (copy, end) = await CopyVersionOperation.CopyAsync(from, from.Directory, file, Op, Facts, Context);
        if (end is not null)
            return end;

        var change = new KeyChange(KeyAction.Preserve, BucketVersioning.Enabled) { Expects = file.File.Open };
        var reply = await AsKeeperAsync(call =>
            AskAsync(new KeyCommands.AlterKey(from.Directory, call, key, change, copy!.Value))
        );
        return reply is DirectoryProtocol.Done ? null : Refuse(reply, from.Path.Child(file.Name));
    }

    /// <summary>Checks for a plain name change. It needs no lookup, as the directory rejects a taken name.</summary>
    private bool OnlyChangesName(EosPath from, EosPath to, DirectoryEntry moved) =>
        moved is FileEntry
        && !request.Overwrite
        && !to.MustBeDirectory
        && from.Parent.Names.AsSpan().SequenceEqual(to.Parent.Names.AsSpan());

    /// <summary>Resolves the destination: the given path, or the old name inside it if it is a directory.</summary>
    private async Task<Result<Target>> FindTargetAsync(EosPath from, EosPath to, DirectoryEntry moved)
    {
        var named = default(Target);
        if (!to.IsRoot)
        {
            var ((path, found), end) = await LookUpInParentAsync(to, Op);
            if (end is not null)
                return new(end);
            named = new Target(path, found.Self, found.Entry);
            if (request.IsTrial)
                return named;

            var isFile = found.Entry is FileEntry { File: var file } && (!file.IsLink || request.IsExact);
            if (isFile && (to.MustBeDirectory || moved is ChildEntry))
                return Refuse(Errno.NotADirectory, $"{to}: is not a directory");
            if (found.Entry is null && to.MustBeDirectory && moved is FileEntry)
                return Refuse(Errno.NoEntry, $"{to}: no such directory");
            if (request.IsExact && found.Entry is ChildEntry && moved is FileEntry)
                return Refuse(Errno.IsADirectory, $"{to}: is a directory");
            if (!request.Overwrite || request.IsExact || found.Entry is null || isFile)
                return named;
        }

        // The target is a directory, or a link that may point to one.
        var inside = to.Child(from.Name);
        var ((at, there), missing) = await LookUpInParentAsync(inside, Op);
        if (missing is Refused { Why: not Errno.AccessDenied } && named is { Existing: FileEntry })
            return named; // The link itself is replaced.
        if (missing is not null)
            return new(missing);
        if (there.Entry is ChildEntry && moved is FileEntry)
            return Refuse(Errno.IsADirectory, $"{inside}: is a directory");
        if (there.Entry is FileEntry && moved is ChildEntry)
            return Refuse(Errno.NotADirectory, $"{inside}: is not a directory");
        return new Target(at, there.Self, there.Entry);
    }

    /// <summary>
    /// Plans whether a file that has, or is about to get, the new name becomes a version or goes to the recycle bin.
    /// </summary>
    /// <returns>The plan, or null if the file is simply removed.</returns>
    private async Task<Result<DirectoryProtocol.Displacement?>> PlanDisplacementAsync(
        FileRecord moved,
        KnownPlace to,
        Target target
    )
    {
        var directory = target.Directory with { Attributes = await EffectiveAsync(target.Directory) };
        var fate = PlanRemoval(new Removal.ByRename(target.Path, directory, request.Overwrite));
        var isKept = request.Overwrite && fate is EntryFate.Version or EntryFate.Recycle;
        if (isKept && BucketRulesOf(to) is null && await NeedsCopyAsync(moved, target))
        {
            var (isCopied, failed) = await UnshareAsync(to, target.Existing, isForBin: true);
            if (failed is not null)
                return new(failed);
            if (isCopied && await LookUpInParentAsync(target.Path, Op) is ((_, { Entry: FileEntry copy }), null))
                target = target with { Existing = copy };
        }

        return fate switch
        {
            EntryFate.Rejected rejected => Refuse(rejected.Error, target.Path),
            EntryFate.Version version => new DirectoryProtocol.Displacement(await PrepareVersionAsync(version), null),
            EntryFate.Recycle => await PrepareRecyclingAsync(target),
            _ => new(Value: null, End: null),
        };
    }

    private async Task<bool> NeedsCopyAsync(FileRecord moved, Target target) =>
        target.Existing is FileEntry { File.IsHardLink: true } link
        && link.File.Link != moved.Link
        && Authorize(EntryAction.Replace, target.Path, target.Directory, link) is null
        && await IsLastNameInsideAsync(target.Path, target.Directory, link);

    private async Task<Result<DirectoryProtocol.Displacement?>> PrepareRecyclingAsync(Target target)
    {
        var none = ImmutableSortedDictionary<string, string>.Empty;
        if (target.Existing is not FileEntry { File: var file } existing)
            return new DirectoryProtocol.Displacement(null, new DirectoryProtocol.BinPlan(default, null, none));
        if (FileHolder.Recall(Op, target.Directory.Id, existing, Facts, Context) is { } recalled)
            return new(recalled); // The commit may change the id that the plan relies on.

        var (destination, end) = await FindBinDestinationAsync(target.Path, target.Directory, file);
        if (end is not null)
            return new(end);
        return new(new(null, new(file.Id, destination, await CreateMarksOfReplacedAsync(target.Path, file))), null);
    }
}
