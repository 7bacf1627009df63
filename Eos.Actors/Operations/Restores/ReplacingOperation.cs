using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// The base of every step of a restore that takes an entry's name. The entry is kept, in the place that
/// <see cref="RestoreOperation.ChooseKeeping"/> names. If that fails, the step changes nothing.
/// </summary>
internal abstract class ReplacingOperation(Head head, VirtualIdentity who, OperationFacts facts)
    : RestoreOperation(head, who, facts)
{
    private const int MaxCopies = 1000;

    /// <param name="Live">The entry at the path, or null if the name is free.</param>
    protected sealed record Target(EosPath Path, KnownPlace Parent, DirectoryProtocol.Found Found, EntryState? Live);

    internal override bool IsDisplacedByRestore { get; init; } = true;

    protected static RestoreEntry CommandFor(EntryState live, EntryState wanted, DirectoryProtocol.Call call)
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

    protected async Task<Target> ReadTargetAsync(EosPath path)
    {
        var (parent, found) = await LookUpAsync(path);
        return new(path, parent, found, await ReadLiveAsync(path, found));
    }

    /// <summary>Returns the response for a file that a mount must give back first, or else null.</summary>
    protected IFinal? Recall(Target target) =>
        target.Live is { Entry: { } open }
            ? FileHolder.Recall(Op, target.Live.Directory.Id, open, Facts, Context)
            : null;

    /// <summary>Returns a free path for an entry that returns beside the one that has its name.</summary>
    protected async Task<Target> FindCopyTargetAsync(EosPath path, bool isDirectory)
    {
        for (var number = 1; number <= MaxCopies; number++)
        {
            var name = RestoredNames.OfCopy(path.Name, isDirectory, number);
            if (await ReadTargetAsync(path.Parent.Child(name)) is { Live: null } free)
                return free;
        }

        throw new EosException(Errno.Exists, $"{path}: has {MaxCopies} restored copies; delete or rename some");
    }

    /// <summary>Gives a file of the target's directory the target's name, and its final properties.</summary>
    protected async Task<KeptEntry> CommitAsync(Target target, EntryState file, EntryState wanted)
    {
        var (command, kept) = await PlanCommitAsync(target, CommandFor(file, wanted, Call));
        await ChangeAsync(target, call => command with { Call = call, NewName = target.Path.Name });
        if (kept.Where == KeptIn.Version && target.Found.Entry is FileEntry replaced)
            await new VersionMover(Facts, Context).ProtectAsync(target.Parent.Directory, replaced);
        return kept;
    }

    /// <summary>Frees the target's name.</summary>
    protected async Task<KeptEntry> RemoveAsync(Target target)
    {
        if (target.Found.Entry is not { } entry)
            return KeptEntry.None;

        var where = ChooseKeeping(target.Path, target.Parent, entry, isReplaced: false);
        var answer = await WithOwnIdAsync(call =>
            entry is FileEntry file
                ? RemoveFileAsync(target, file, where, call)
                : RemoveTreeAsync(target, (ChildEntry)entry, where, call)
        );
        if (answer is not (Done or TreeDone))
            throw ErrorOf(answer);
        if (where != KeptIn.Directory)
            return new(where);

        await MoveVersionsAsync(target.Parent.Directory, target.Path.Name, AsidePathOf(target));
        return new(where, $"{AsidePathOf(target)}");
    }

    /// <summary>Lets the versions of a file, if it has any, follow it to another name in its directory.</summary>
    protected Task MoveVersionsAsync(DirectoryId directory, string name, EosPath to) =>
        new VersionMover(Facts, Context) { KeepsAll = true }.MoveAsync(directory, name, directory, to);

    protected async Task ChangeAsync(Target target, Func<DirectoryProtocol.Call, DirectoryProtocol.ICommand> command)
    {
        var reply = await ChangeWithOwnIdAsync(command);
        if (reply is not DirectoryProtocol.Done)
            throw RefusalOf(reply, $"{target.Path}").ToException();
    }

    private static EosPath AsidePathOf(Target target)
    {
        var id = (target.Found.Entry as FileEntry)?.File.Id.Value ?? target.Live!.Inode;
        return target.Path.Parent.Child(RestoredNames.OfNewer(target.Path.Name, id));
    }

    /// <summary>Adds the fate of the replaced file to a command. A file that it cannot keep is removed now.</summary>
    private async Task<(RestoreEntry Command, KeptEntry Kept)> PlanCommitAsync(Target target, RestoreEntry command)
    {
        var (path, parent) = (target.Path, target.Parent);
        var displaces = new DirectoryProtocol.Displacement(null, null) { Bucket = BucketRulesOf(parent) };
        command = command with { Displaces = displaces };
        if (target.Found.Entry is not FileEntry { File: { IsHardLink: false } file } entry)
            return (command, await RemoveAsync(target));

        var kept = new KeptEntry(ChooseKeeping(path, parent, entry, isReplaced: true));
        command = command with { Replaces = file.Id };
        switch (kept.Where)
        {
            case KeptIn.Bin:
                var destination = Require(await FindBinDestinationAsync(path, parent.Record, file));
                var bin = new DirectoryProtocol.BinPlan(
                    file.Id,
                    destination,
                    await CreateMarksOfReplacedAsync(path, file)
                );
                return (command with { Displaces = displaces with { Bin = bin } }, kept);
            case KeptIn.Version:
                var versions = await PrepareVersionAsync(new(VersionRules.All));
                return (command with { Displaces = displaces with { Versions = versions } }, kept);
            case KeptIn.Directory:
                var aside = AsidePathOf(target);
                return (command with { AsideName = aside.Name }, kept with { Path = $"{aside}" });
            default:
                return (command with { Discards = true }, kept);
        }
    }

    private async Task<IFinal> RemoveFileAsync(Target target, FileEntry file, KeptIn where, DirectoryProtocol.Call call)
    {
        var (path, parent) = (target.Path, target.Parent);
        var removal = new Removal.OfFile(path, parent.Record) { Bucket = BucketRulesOf(parent), Entry = file };
        if (where == KeptIn.None || PlanRemoval(removal) is EntryFate.Recycle or EntryFate.DeleteMarker)
        {
            Facts.Cache.Forget(parent.Directory); // The removal must see the same settings.
            var request = new RemoveFile(AnchoredHeadOf(target, call), $"{path}")
            {
                Only = file.File.Id,
                IsForced = where == KeptIn.None,
            };
            return await new RemoveFileOperation(request, Who, Facts) { IsDisplacedByRestore = true }.RunAsync(Context);
        }

        var answer =
            where == KeptIn.Directory
                ? await SetAsideAsync(target, call)
                : await RecycleFileAsync(path, target.Found, file, call, null);
        if (answer is Done && removal.Bucket is not null)
            await MarkDeletedAsync(parent.Directory, path.Name);
        return answer;
    }

    private async Task<IFinal> RemoveTreeAsync(
        Target target,
        ChildEntry tree,
        KeptIn where,
        DirectoryProtocol.Call call
    )
    {
        var (path, parent) = (target.Path, target.Parent.Record);
        if (await AskAsync(Lookup(tree.Id, "")) is not DirectoryProtocol.Found self)
            throw StaleError(path);
        if (target.Parent.Bucket is not null && self.Counts != default)
            throw new EosException(Errno.Stale, $"{path}: is not empty, and its S3 versions must stay in the bucket");

        Demand(EntryAction.RecycleTree, path, parent, tree);
        if (await CheckContentsAsync($"{path}", path, tree.Id) is { } denied)
            return Refuse(denied);
        if (where == KeptIn.Directory)
            return await SetAsideAsync(target, call);
        if (where == KeptIn.Bin)
            return (await RecycleTreeAsync(path, target.Found, tree, self, self.Self.Owner, call)).End ?? new Done(Op);

        var request = new RemoveTree(AnchoredHeadOf(target, call), $"{path}") { IsForced = true };
        return await new RemoveTreeOperation(request, Who, Facts).RunAsync(Context);
    }

    private Head AnchoredHeadOf(Target target, DirectoryProtocol.Call call) =>
        HeadOf(call) with
        {
            Anchors = [new($"{target.Path.Parent}", target.Parent.Directory.Value, IsFile: false)],
        };

    /// <summary>Renames an entry within its directory, where it keeps its permissions and its quota.</summary>
    private Task<IFinal> SetAsideAsync(Target target, DirectoryProtocol.Call call)
    {
        var (path, directory, entry) = (target.Path, target.Parent.Directory, target.Found.Entry!);
        Demand(EntryAction.MoveOutOf(entry), path, target.Parent.Record, entry);
        var order = new MoveOrder(path, directory, path.Name, directory, AsidePathOf(target).Name, Overwrite: false);
        return MoveEntryAsync(order, call);
    }
}
