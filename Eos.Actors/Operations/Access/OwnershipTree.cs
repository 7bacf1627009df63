using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Changes mode, owner, ACL or attributes in a whole tree, concurrently. A directory is changed after its contents, so
/// that it stays readable until then. Failures are reported and the walk continues. Safe to retry.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class OwnershipTree(
    IOwnershipRequest request,
    OwnershipCommands.Make make,
    IOperationContext context,
    OperationFacts facts,
    Func<Caller> caller
) : ITreeVisitor
{
    private readonly BackgroundTasks _changes = new();
    private readonly TreeReport _report = new(request.Head.Op, context, facts);

    /// <inheritdoc cref="TreeWalk.LearnAsync"/>
    public Func<DirectoryRecord, Task> LearnAsync { get; init; } = _ => Task.CompletedTask;

    /// <inheritdoc cref="TreeWalk.Limit"/>
    public Func<TreeNode, Refusal?> Limit { get; init; } = _ => null;

    /// <summary>Changes a directory and everything below it.</summary>
    public async Task<TreeDone> ChangeAsync(string path, DirectoryId directory)
    {
        var walk = new TreeWalk(context, this, caller, facts) { LearnAsync = LearnAsync, Limit = Limit };
        await walk.RunAsync([new TreeNode(path, 0, directory, null, null)]);
        await _changes.WhenAllAsync();
        await _report.SendAsync();
        return _report.Done;
    }

    /// <summary>Changes a single file.</summary>
    public async Task<TreeDone> ChangeAsync(DirectoryId parent, FileEntry file)
    {
        await ChangeAsync(parent, file.Name, request.Path, null);
        await _report.SendAsync();
        return _report.Done;
    }

    public TreeStep Plan(TreeNode directory) => TreeStep.Descend;

    public void Enter(TreeNode directory) { }

    /// <summary>Changes a file only for chown, and a symbolic link only if the request targets links.</summary>
    public void File(TreeNode directory, FileEntry file)
    {
        if (request is ChangeOwner && (request.OfLink || !file.File.IsLink))
            _changes.Start(ChangeAsync(directory.Id, file.Name, directory.PathOf(file.Name), null));
    }

    public void Leave(TreeNode directory)
    {
        if (Limit(directory) is null)
            _changes.Start(ChangeAsync(directory.Id, "", directory.Path, directory.Entry?.Seed, OwnerFor(directory)));
    }

    public void Fail(TreeNode directory, Refusal why) =>
        _report.Fail(directory.Path, why.Why, $"{directory.Path}: {why.Text}");

    public async Task PauseAsync()
    {
        while (context.OpenQuestions >= facts.Settings.WalkWidth)
            await context.NextAnswerAsync();
        await _report.SendIfDueAsync();
    }

    /// <summary>
    /// Returns the owner on whose behalf a share is edited, or null to act as the caller. Whoever shares a directory
    /// also decides for the subdirectories that others have made in it: to remove rights always, and to grant them
    /// where the caller can read and write.
    /// </summary>
    private uint? OwnerFor(TreeNode directory)
    {
        if (
            request is not EditAcl { OfUser: null } acl
            || caller().IsPrivileged
            || directory.Self is not { Acl.EvaluatesUser: false } self
            || self.Owner.Uid == caller().Uid
            || self.Owner.Uid == 0
        )
            return null;

        var top = directory;
        while (top.Parent is { } parent)
            top = parent;
        if (top.Self is not { } shared || !May(EntryAction.Share, shared))
            return null;

        var users = facts.Users();
        var edit = AclEdit.Parse(AclText.Numbered(acl.Edit, users.Uid, users.Gid), isUser: true).Edit;
        var mayEdit =
            edit is { Added.SaysNothing: true } || (May(EntryAction.List, self) && May(EntryAction.Write, self));
        return mayEdit ? self.Owner.Uid : null;

        bool May(EntryAction action, DirectoryRecord record) =>
            facts.AuthorizeWithoutPath(caller(), action, record) is null;
    }

    /// <param name="name">The file name, or empty for the directory itself.</param>
    /// <param name="seed">The initial record, used if the directory is not initialized yet; null if it is.</param>
    /// <param name="owner">The uid to act as, or null for the caller.</param>
    private async Task ChangeAsync(
        DirectoryId directory,
        string name,
        string path,
        DirectoryRecord? seed,
        uint? owner = null
    )
    {
        var reply = await AskAsync(Change);
        if (reply is DirectoryProtocol.Unborn && seed is not null)
        {
            await AskAsync(call => new DirectoryProtocol.Begin(directory, call, seed));
            reply = await AskAsync(Change);
        }
        if (name.Length == 0)
            facts.Cache.Forget(directory);
        switch (reply)
        {
            case DirectoryProtocol.Done when name.Length == 0:
                _report.Directories++;
                break;
            case DirectoryProtocol.Done:
                _report.Files++;
                break;
            case DirectoryProtocol.Refused { Why: Errno.NoData }:
                break; // The entry does not have the attribute to remove.
            default:
                if (DirectoryClient.FailureOf(reply, path) is { } left)
                    _report.Fail(path, left.Why, left.Text);
                break;
        }

        DirectoryProtocol.ICommand Change(DirectoryProtocol.Call call) =>
            make(directory, owner is { } uid ? call with { Caller = call.Caller with { Uid = uid } } : call, name);
    }

    private Task<DirectoryProtocol.IReply?> AskAsync(Func<DirectoryProtocol.Call, DirectoryProtocol.ICommand> change) =>
        facts.OwnIds.UseAsync(caller(), call => context.AskDirectoryAsync(change(call)));
}
