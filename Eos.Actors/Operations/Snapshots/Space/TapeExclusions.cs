using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Workflows;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Excludes the directories that have a tape workflow when a tree gets snapshots. Idempotent.</summary>
internal sealed class TapeExclusions(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), TreeSnapshotStore.Keeper, facts, context),
        ITreeVisitor
{
    /// <summary>The directories that may have a tape workflow, parents first.</summary>
    private readonly List<TreeNode> _candidates = [];
    private Refusal? _error;

    bool ITreeVisitor.HasEnough => _error is not null;

    /// <returns>The reason why a directory cannot be excluded, or null.</returns>
    /// <exception cref="EosException">EAGAIN: the step must be repeated.</exception>
    public async Task<Refusal?> ExcludeAsync(string path, DirectoryId top)
    {
        if (Facts.Snapshots.MarkOf(top) == default)
            throw new EosException(Errno.TryAgain, $"{path}: this node does not know its snapshots yet");

        await new TreeWalk(Context, this, () => Caller.Root, Facts).RunAsync([new TreeNode(path, 0, top, null, null)]);
        await FlushAsync();
        return _error;
    }

    TreeStep ITreeVisitor.Plan(TreeNode directory) =>
        directory is { Entry: { } entry, Parent: { Self: { } self } parent }
        && (
            !TreeRules.IsMember(self, entry.Name)
            || (parent.Parent is not null && WorkflowNames.HasTape(self.Attributes))
        )
            ? TreeStep.Skip
            : TreeStep.Descend;

    void ITreeVisitor.Enter(TreeNode directory)
    {
        var attributes = directory.Self!.Attributes;
        if (
            directory.Parent is not null
            && (WorkflowNames.HasTape(attributes) || attributes.ContainsKey(AttributeRules.LinkKey))
        )
            _candidates.Add(directory);
    }

    void ITreeVisitor.File(TreeNode directory, FileEntry file) { }

    void ITreeVisitor.Leave(TreeNode directory) { }

    void ITreeVisitor.Fail(TreeNode directory, Refusal why) => _error = why.At(directory.Path);

    Task ITreeVisitor.PauseAsync() => FlushAsync();

    private async Task FlushAsync()
    {
        List<TreeNode> directories = [.. _candidates];
        _candidates.Clear();
        foreach (var directory in directories)
        {
            if (_error is null && WorkflowNames.HasTape(await EffectiveAsync(directory.Self!)))
                _error = await ExcludeOneAsync(directory);
        }
    }

    private async Task<Refusal?> ExcludeOneAsync(TreeNode directory)
    {
        if (await AscendAsync(directory.Id, []) is not { } path)
            return null;

        // An empty change reads the configuration, which has the exclusions of the directory's ancestors.
        var read = await Context.AskInstanceAsync(new InstanceProtocol.Change(Facts.NewOp(), _ => Revision.None));
        if (read is not InstanceProtocol.Changed { State: var state })
            throw Unavailable();

        var exclusions = new Exclusions(
            new(Facts.NewOp(), 0, Claim.Nobody),
            ExcludedDirectories.Of(state),
            Facts,
            Context
        );
        var (_, failure) = await exclusions.ExcludeForTapeAsync(path, directory.Id);
        return failure is null ? null : (failure as Refused)?.Refusal ?? throw Unavailable();
    }

    private static EosException Unavailable() => new(Errno.TryAgain, "the metadata store does not respond");
}
