using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Gives a successor the entries that a user owned, or that a team could read. The top of a tree changes last, so its
/// owner shows whether the transfer is complete. Modes and ACLs are not changed.
/// </summary>
internal sealed class OwnershipTransfer(
    FormerAccount former,
    Account successor,
    OperationFacts facts,
    IOperationContext context
) : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context), ITreeVisitor
{
    private readonly List<(TreeNode Directory, FileEntry File)> _files = [];
    private readonly List<TreeNode> _directories = [];
    private Refusal? _error;

    bool ITreeVisitor.HasEnough => _error is not null;

    /// <summary>Transfers a file, or a directory with its contents. Returns an error, or null.</summary>
    public async Task<Refusal?> TransferAsync(string path, DirectoryRecord parent, DirectoryEntry entry)
    {
        // The successor also takes over what the recipients of the user's shares have created.
        _error =
            entry is ChildEntry top && !former.IsTeam
                ? await new MovedTree(Facts, Context).ReplaceShareOwnerAsync(
                    EosPath.ParseUnchecked(path),
                    top.Id,
                    $"{former.Bin.Id}",
                    $"{successor.Uid}"
                )
                : null;
        var above = new TreeNode($"{EosPath.ParseUnchecked(path).Parent}", 0, parent.Id, null, null) { Self = parent };
        if (entry is ChildEntry tree)
            await new TreeWalk(Context, this, () => Caller, Facts) { LearnAsync = LearnLinkAsync }.RunAsync([
                new TreeNode(path, 1, tree.Id, above, tree),
            ]);
        else if (entry is FileEntry file && IsTransferred(OpenCopyOf(parent), file))
            _files.Add((above, file));
        await ApplyAsync();
        return _error;
    }

    TreeStep ITreeVisitor.Plan(TreeNode directory) => TreeStep.Descend;

    void ITreeVisitor.Enter(TreeNode directory) =>
        directory.IsClosed = former.IsTeam && !IsTransferred(directory.Self!, null);

    void ITreeVisitor.File(TreeNode directory, FileEntry file)
    {
        if (IsTransferred(directory.Self!, file))
            _files.Add((directory, file));
    }

    void ITreeVisitor.Leave(TreeNode directory)
    {
        if (IsTransferred(directory.Self!, null))
            _directories.Add(directory);
    }

    void ITreeVisitor.Fail(TreeNode directory, Refusal why) => _error ??= why.At(directory.Path);

    Task ITreeVisitor.PauseAsync() =>
        _directories.Count > 0 || _files.Count >= EntryPages.MaxEntries ? ApplyAsync() : Task.CompletedTask;

    /// <summary>Returns a stand-in for a directory of the bin, in which only a file's own permissions count.</summary>
    private DirectoryRecord OpenCopyOf(DirectoryRecord parent) =>
        parent with
        {
            Owner = new(successor.Uid, successor.Gid),
        };

    /// <param name="file">A file in the directory, or null for the directory itself.</param>
    private bool IsTransferred(DirectoryRecord directory, FileEntry? file)
    {
        var owner = file?.File.Owner ?? directory.Owner;
        if (!former.IsTeam)
            return former.Owns(owner)
                || RecipientEntries.SharerOf(owner, file?.File.Attributes ?? directory.Attributes) == former.Bin.Id;
        var member = Caller.As(new(successor.Uid, successor.Gid, [former.Bin.Id], [former.Name]));
        return Facts.AuthorizeWithoutPath(
            member,
            file is null ? EntryAction.List : EntryAction.Inspect,
            directory,
            file
        )
            is null;
    }

    /// <summary>Replaces the group only with a private one, because the members of another would gain access.</summary>
    private uint? GroupFor(Owner owner) => owner.Gid == former.OwnGroup && successor.HasOwnGroup ? successor.Gid : null;

    private async Task ApplyAsync()
    {
        Context.NoteProgress();
        var replies = await ChangeEachAsync(_files, (one, call) =>
            new DirectoryProtocol.ChangeOwner(
                one.Directory.Id,
                call,
                one.File.Name,
                successor.Uid,
                GroupFor(one.File.File.Owner)
            )
        );
        foreach (var ((directory, file), reply) in _files.Zip(replies))
            _error ??= FailureOf(reply, directory.PathOf(file.Name));

        foreach (var directory in _directories.TakeWhile(_ => _error is null))
        {
            Learn(directory.Parent!.Id, directory.Entry!);
            var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.ChangeOwner(
                directory.Id,
                call,
                "",
                successor.Uid,
                GroupFor(directory.Self!.Owner)
            ));
            Facts.Cache.Forget(directory.Id);
            _error = FailureOf(reply, directory.Path);
        }

        _files.Clear();
        _directories.Clear();
    }
}
