using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Implements <c>rm -r</c>. Entries are removed concurrently, each directory after its contents. An entry that cannot
/// be removed is reported and kept with its ancestors. Only the top removal uses the request's operation id; the others
/// are idempotent. If the recycle bin applies, the tree moves there as a whole. S3 versions are removed only with their
/// whole bucket; within one, files are removed as by <c>rm</c> and keep their history.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RemoveTreeOperation(RemoveTree request, VirtualIdentity who, OperationFacts facts)
    : RecycleOperation(request.Head, who, facts),
        ITreeVisitor
{
    private readonly BackgroundTasks _removals = new();
    private readonly Queue<TreeNode> _toRecycle = new();

    /// <summary>Files whose removal may trigger a workflow action. Actions run sequentially.</summary>
    private readonly Queue<(TreeNode Directory, FileEntry File)> _pendingEvents = new();

    /// <summary>Files that need the full <c>rm</c> operation, which also runs sequentially.</summary>
    private readonly Queue<(TreeNode Directory, FileEntry File)> _sequentialRemovals = new();
    private bool _keepsHistory;
    private WorkflowEvents? _events;
    private TreeReport _report = null!;
    private DirectoryRecord _topParent = null!;
    private ChildEntry _top = null!;

    /// <summary>The top directory's path as requested, and with symbolic links resolved.</summary>
    private (string Shown, EosPath Real) _names = ("", EosPath.Root);

    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        if (path.Names.Length < 3)
            return Refuse(Errno.NotPermitted, $"{path}: too close to the root to be removed recursively");
        _report = new TreeReport(Op, Context, Facts);
        var ((real, found), end) = await LookUpInParentAsync(path, Op);
        if (end is not null)
            return end;
        if (found.Earlier is DirectoryProtocol.Done)
            return _report.Done;
        if (request.IsTrial && found.Entry is { } entry)
            return await CheckRemovalAsync(real, found.Self, entry, request.KeepsHistory) is { } why
                ? Refuse(why)
                : _report.Done;
        Aside = RenamedAside.From(real, request.OriginalName);
        if (found.Entry is FileEntry)
            return await RemoveFileAsync(path);
        if (found.Entry is not ChildEntry child)
            return Refuse(Errno.NoEntry, $"{path}: no such file or directory");
        if (await CheckRightsAsync(path, real, found.Self, child) is { } denied)
            return denied;
        if (real.Role == EntryRole.VersionDirectory)
            await ResolveDirectoryIdAsync(real); // Loads the caller's rights on these versions.

        var (above, missing) = await GetCachedDirectoryAsync(request.KeepsHistory ? real : real.Parent);
        if (missing is not null)
            return missing;
        if (request.IsForced && !Who.IsRoot)
            return Refuse(Errno.NotPermitted, $"{real}: only root may bypass the recycle bin");
        _keepsHistory = above.Bucket is not null && !request.IsForced;
        end = await Saves.AnnounceAsync(found.Directory, real, child);
        return end ?? await RemoveTopAsync(path, real, found, child);
    }

    private async Task<IFinal> RemoveTopAsync(EosPath path, EosPath real, DirectoryProtocol.Found above, ChildEntry top)
    {
        Learn(above.Directory, top);
        if (await AskAsync(Lookup(top.Id, "")) is not DirectoryProtocol.Found self)
            return await RemoveTreeAsync(path, real, above.Self, top);

        var removal = new Removal.OfTree(real, self.Self, request.IsForced, _keepsHistory) { Parent = above.Self };
        return PlanRemoval(removal) switch
        {
            EntryFate.Rejected rejected => Refuse(rejected.Error, real),
            EntryFate.Recycle => await RecycleAsync(real, above, top, self),
            _ => await RemoveTreeAsync(path, real, above.Self, top),
        };
    }

    private async Task<IFinal> RemoveFileAsync(EosPath path)
    {
        var removal = RemovalOf(request.Head, path);
        var removed = await removal.RunAsync(Context);
        _report.Files++;
        return removed is Done ? _report.Done with { RestoreKey = removal.RestoreKey } : removed;
    }

    private RemoveFileOperation RemovalOf(Head head, EosPath path)
    {
        var file = new RemoveFile(head, path.ToString())
        {
            IsForced = request.IsForced,
            SkipsWorkflows = request.SkipsWorkflows,
        };
        return new RemoveFileOperation(file, Who, Facts) { Aside = Aside };
    }

    private async Task<IFinal> RemoveTreeAsync(EosPath path, EosPath real, DirectoryRecord above, ChildEntry top)
    {
        _topParent = above;
        _top = top;
        _events = WorkflowEvents.For(
            request.Head,
            Who,
            request.SkipsWorkflows ? WorkflowNames.None : null,
            Facts,
            Context
        );
        _names = (path.ToString(), real);
        var walk = new TreeWalk(Context, this, () => Caller, Facts)
        {
            LearnAsync = LearnLinkAsync,
            Limit = LimitBelow(path, real, EntryAction.DeleteTree),
        };
        await walk.RunAsync([new TreeNode(path.ToString(), 0, top.Id, null, null)]);
        await FireEventsAsync();
        await RemoveSequentiallyAsync();
        await _removals.WhenAllAsync();
        await _report.SendAsync();
        return _report.Done;
    }

    /// <summary>
    /// Checks that the caller may remove the top directory; otherwise nothing in it is removed. The error names an
    /// entry inside that cannot be removed, if there is one.
    /// </summary>
    private async Task<Refused?> CheckRightsAsync(EosPath path, EosPath real, DirectoryRecord above, ChildEntry child)
    {
        if (Authorize(EntryAction.List, real) is { } unlisted)
            return Refuse(unlisted, path);
        if (Authorize(EntryAction.DeleteTree, real, above, child) is not { } denied)
            return null;
        return await CheckTreeAsync(path.ToString(), real, child.Id) is { } inside
            ? Refuse(inside)
            : Refuse(denied, path);
    }

    /// <summary>Checks that all of a tree's contents may be removed, so that it can move to the bin.</summary>
    private async Task<Refusal?> CheckTreeAsync(string path, EosPath real, DirectoryId directory) =>
        Authorize(EntryAction.RecycleTree, real)?.At(path) ?? await CheckContentsAsync(path, real, directory);

    private async Task<IFinal> RecycleAsync(
        EosPath path,
        DirectoryProtocol.Found parent,
        ChildEntry child,
        DirectoryProtocol.Found self
    )
    {
        if (await CheckTreeAsync(path.ToString(), path, child.Id) is { } denied)
            return Refuse(denied);
        var (key, end) = await RecycleTreeAsync(path, parent, child, self, self.Self.Owner, Call);
        return end ?? new TreeDone(Op, 0, 1, 0, Errno.None) { RestoreKey = key.ToString() };
    }

    private bool KeepsHistory(TreeNode? directory)
    {
        for (var at = directory; request.KeepsHistory && at is not null; at = at.Parent)
        {
            if (at.Self?.Attributes.ContainsKey(ObjectAttributes.Versioning) == true)
                return true;
        }
        return _keepsHistory;
    }

    /// <summary>Skips version directories where history is kept, as <c>rm</c> handles a file's versions.</summary>
    TreeStep ITreeVisitor.Plan(TreeNode directory) =>
        EntryRoles.OfName(directory.Entry?.Name ?? "") == EntryRole.VersionDirectory && KeepsHistory(directory.Parent)
            ? TreeStep.Skip
            : TreeStep.Descend;

    /// <summary>
    /// Queues a subdirectory that has its own recycle setting, to move it to the bin as a separate tree.
    /// </summary>
    void ITreeVisitor.Enter(TreeNode directory)
    {
        directory.Pending = 1; // Counts the walk itself.
        if (directory.Parent is not { } parent)
            return;
        parent.Pending++;

        var real = RealPathOf(directory);
        var fate = PlanRemoval(new Removal.OfTree(real, directory.Self!, request.IsForced, KeepsHistory(directory)));
        directory.IsClosed = fate is not EntryFate.Unlink;
        if (fate is EntryFate.Recycle)
            _toRecycle.Enqueue(directory);
        if (fate is EntryFate.Rejected rejected)
        {
            Fail(directory, rejected.Error.At(directory.Path));
            FinishIn(parent, hasFailed: true);
        }
    }

    void ITreeVisitor.File(TreeNode directory, FileEntry file)
    {
        var role = EntryRoles.OfName(file.Name);
        if (role.IsObjectHistory() && KeepsHistory(directory))
            return;
        directory.Pending++;
        if (role == EntryRole.HardLinkTarget)
            _removals.Start(RemoveFileAsync(directory, file.Name)); // The last link removes it and fires the event.
        else if (KeepsHistory(directory) || (_events is not null && file.File.IsHardLink))
            _sequentialRemovals.Enqueue((directory, file));
        else if (_events is null || file.File.IsLink)
            _removals.Start(RemoveFileAsync(directory, file.Name));
        else
            _pendingEvents.Enqueue((directory, file));
    }

    void ITreeVisitor.Leave(TreeNode directory)
    {
        if (!directory.IsClosed)
            FinishIn(directory, hasFailed: false);
    }

    void ITreeVisitor.Lose(TreeNode directory) => FinishIn(directory, hasFailed: false);

    void ITreeVisitor.Fail(TreeNode directory, Refusal why) =>
        Fail(directory, why with { Text = $"{directory.Path}: {why.Text}" });

    async Task ITreeVisitor.PauseAsync()
    {
        await FireEventsAsync();
        await RemoveSequentiallyAsync();
        if (_toRecycle.Count > 0)
            await RecycleBelowAsync();
        while (Context.OpenQuestions >= Facts.Settings.WalkWidth)
            await Context.NextAnswerAsync();
        await _report.SendIfDueAsync();
    }

    private async Task FireEventsAsync()
    {
        while (_pendingEvents.TryDequeue(out var next))
        {
            var (directory, file) = next;
            var path = RealPathOf(directory).Child(file.Name);
            var denied = Authorize(EntryAction.Delete, path)
                ?? Facts.AuthorizeWithoutPath(directory.CallerIn(Caller), EntryAction.Delete, directory.Self!, file);
            var failure = denied is null
                ? await _events!.FireAsync(WorkflowNames.Delete, path, directory.Self!, file.File)
                : null;
            if (failure is null)
            {
                _removals.Start(RemoveFileAsync(directory, file.Name));
                continue;
            }
            Fail(directory, failure.Refusal);
            FinishIn(directory, hasFailed: true);
        }
    }

    private async Task RemoveSequentiallyAsync()
    {
        while (_sequentialRemovals.TryDequeue(out var next))
        {
            var (directory, file) = next;
            var path = RealPathOf(directory).Child(file.Name);
            var removed = await WithOwnIdAsync(call => RemovalOf(HeadOf(call), path).RunAsync(Context));
            var left = removed is Refused { Why: Errno.NoEntry } ? null : JobResult.Of(removed).Failure;
            if (left is not null)
                Fail(directory, left);
            else if (removed is Done)
                _report.Files++;
            FinishIn(directory, hasFailed: left is not null);
        }
    }

    /// <summary>Moves the queued subtrees to the bin one at a time, after all pending queries have completed.</summary>
    private async Task RecycleBelowAsync()
    {
        while (Context.OpenQuestions > 0)
            await Context.NextAnswerAsync();
        while (_toRecycle.TryDequeue(out var directory))
        {
            var left = await RecycleBelowAsync(directory, directory.Parent!, directory.Entry!);
            if (left is null)
                _report.Directories++;
            else
                Fail(directory, left);
            FinishIn(directory.Parent!, hasFailed: left is not null);
        }
    }

    /// <returns>An error, or null if the tree was moved to the bin.</returns>
    private async Task<Refusal?> RecycleBelowAsync(TreeNode directory, TreeNode above, ChildEntry entry)
    {
        var real = RealPathOf(directory);
        if (!Caller.Shares.IsEmpty)
            await LookUpInParentAsync(real); // Finds the shares that apply there.
        if (await CheckTreeAsync(directory.Path, real, directory.Id) is { } denied)
            return denied;
        Learn(above.Id, entry);
        var parent = new DirectoryProtocol.Found(above.Id, default, above.Self!, default, entry, null);
        var self = new DirectoryProtocol.Found(directory.Id, default, directory.Self!, directory.Counts, null, null)
        {
            Tree = directory.Tree,
        };
        var (_, end) = await WithOwnIdAsync(call =>
            RecycleTreeAsync(real, parent, entry, self, directory.Self!.Owner, call)
        );
        return end switch
        {
            null => null,
            Refused refused => refused.Refusal,
            _ => new Refusal(Errno.TryAgain, $"{directory.Path}: the recycle bin does not respond"),
        };
    }

    private EosPath RealPathOf(TreeNode directory) =>
        directory
            .Path[_names.Shown.Length..]
            .Split('/', StringSplitOptions.RemoveEmptyEntries)
            .Aggregate(_names.Real, (path, name) => path.Child(name));

    private async Task RemoveFileAsync(TreeNode directory, string name)
    {
        var caller = directory.CallerIn(Caller);
        if (directory is { IsVersionDirectory: true, Parent.Self: { } above, Entry: { } versions } && !caller.IsRoot)
        {
            var current =
                await AskAsync(Lookup(above.Id, EntryRoles.VisibleName(versions.Name))) as DirectoryProtocol.Found;
            var file = current?.Entry as FileEntry;
            var access = Authorization.ForVersions(directory.Parent.CallerIn(Caller), above, versions, file);
            caller = caller with { Versions = access };
        }

        var skips = request.SkipsWorkflows && Who.IsSudoer;
        var reply = await Facts.OwnIds.UseAsync(caller, call =>
            AskAsync(new DirectoryProtocol.RemoveFile(directory.Id, call, name) { SkipsWorkflows = skips })
        );
        var left = FailureOf(reply, name, directory.PathOf(name));
        if (reply is DirectoryProtocol.Done)
            _report.Files++;
        else if (left is not null)
            Fail(directory, left);
        FinishIn(directory, hasFailed: left is not null);
    }

    /// <summary>
    /// Records that an entry of a directory, or its walk, has finished. After the last one, removes the directory
    /// unless something failed.
    /// </summary>
    private void FinishIn(TreeNode directory, bool hasFailed)
    {
        for (var at = directory; at is not null; at = at.Parent)
        {
            at.HasFailed |= hasFailed;
            if (--at.Pending > 0)
                return;
            if (!at.HasFailed)
            {
                _removals.Start(RemoveDirectoryAsync(at));
                return;
            }
            hasFailed = true;
        }
    }

    private async Task RemoveDirectoryAsync(TreeNode directory)
    {
        var left = directory is { Parent.Self: { } above, Entry: { } child }
            ? await Facts.OwnIds.UseAsync(directory.Parent.CallerIn(Caller), call =>
                RemoveDirectoryAsync(directory.Path, above, child, call)
            )
            : await RemoveDirectoryAsync(directory.Path, _topParent, _top, Call);
        if (left is null)
            _report.Directories++;
        else if (left.Why == Errno.NotEmpty && KeepsHistory(directory))
        {
            var text = $"{left.Text}; S3 versions remain until they are removed by their ids";
            Fail(directory, left with { Text = text });
        }
        else if (left.Why != Errno.NoEntry)
            Fail(directory, left);
        if (directory.Parent is { } parent)
            FinishIn(parent, directory.HasFailed);
    }

    private void Fail(TreeNode directory, Refusal refusal)
    {
        directory.HasFailed = true;
        _report.Fail(directory.Path, refusal);
    }
}
