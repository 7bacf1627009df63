using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Gives a directory and its descendants the mark of a tree with snapshots. Idempotent.</summary>
/// <param name="mark">The mark, or 0 to remove the marks.</param>
internal sealed class TreeSnapshotMarker(DirectoryId mark, OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), TreeSnapshotStore.Keeper, facts, context),
        ITreeVisitor
{
    private readonly List<TreeNode> _unmarked = [];
    private readonly List<(DirectoryId Directory, FileEntry Link)> _links = [];
    private bool _hasMarked;
    private Refusal? _error;

    bool ITreeVisitor.HasEnough => _error is not null;

    /// <summary>
    /// Marks an entry that is about to move into a directory, if that is in a tree with snapshots. Returns EXDEV if
    /// another tree's snapshots may show the entry.
    /// </summary>
    public static async Task<Refusal?> PrepareArrivalAsync(
        DirectorySession session,
        DirectoryRecord source,
        DirectoryEntry entry,
        TreeName to
    )
    {
        var trees = session.Facts.Snapshots;
        var own = entry is FileEntry file ? PreservationRules.MarkOf(source, file.File) : source.Snapshots;
        if (trees.Trees.IsEmpty || source.Id == to.Directory || (entry is FileEntry && trees[own] is null))
            return null;

        var destination = await session.AskAsync(session.Lookup(to.Directory, ""));
        if (destination is not DirectoryProtocol.Found { Self: var target } || trees[target.Snapshots] is not { } tree)
            return null;
        if (TreeSnapshotIds.IsStore(target.Snapshots, target.Id) || !TreeRules.IsMember(target, to.Name))
            return null;
        if (own == target.Snapshots && (entry is FileEntry || tree.State == TreeSnapshotState.Ready))
            return null;

        return entry is ChildEntry child
            ? await new TreeSnapshotMarker(target.Snapshots, session.Facts, session.Context).MarkAsync(
                child.Name,
                child.Id
            )
            : OtherTreeError(entry.Name);
    }

    /// <summary>Marks a whole tree, and leaves its tape directories out of the snapshots.</summary>
    /// <inheritdoc cref="MarkAsync" path="/returns"/>
    public async Task<Refusal?> MarkTreeAsync(string path, DirectoryId top) =>
        (mark == default ? null : await new TapeExclusions(Facts, Context).ExcludeAsync(path, top))
        ?? await MarkAsync(path, top);

    /// <summary>
    /// Walks the tree until all directories have the mark, because unmarked ones may get children meanwhile.
    /// </summary>
    /// <returns>The reason why snapshots cannot cover the tree, or null.</returns>
    public async Task<Refusal?> MarkAsync(string path, DirectoryId top)
    {
        do
        {
            _hasMarked = false;
            await new TreeWalk(Context, this, () => Caller.Root, Facts).RunAsync([
                new TreeNode(path, 0, top, null, null),
            ]);
            await FlushAsync();
        } while (_hasMarked && _error is null);
        return _error;
    }

    TreeStep ITreeVisitor.Plan(TreeNode directory) =>
        directory is { Entry: { } entry, Parent.Self: { } parent } && !TreeRules.IsMember(parent, entry.Name)
            ? TreeStep.Skip
            : TreeStep.Descend;

    void ITreeVisitor.Enter(TreeNode directory)
    {
        var own = directory.Self!.Snapshots;
        if (own == mark && (mark != default || !directory.Self.Exclusion.IsActive))
            return;
        if (Facts.Snapshots[own] is null)
            _unmarked.Add(directory);
        else if (mark != default)
            _error = OtherTreeError(directory.Path);
    }

    void ITreeVisitor.File(TreeNode directory, FileEntry file)
    {
        if (mark == default)
            return;
        if (file.File.IsOffline() && !directory.Self!.Exclusion.IsActive)
            _error = new(
                Errno.NoMedium,
                $"{directory.PathOf(file.Name)}: is on tape only, so no snapshot can keep it; "
                    + "stage it, or use 'eos snapshot exclude'"
            );
        else if (
            file.File.Snapshots != mark
            && directory.Self!.Snapshots != mark
            && Facts.Snapshots[file.File.Snapshots] is not null
        )
            _error = OtherTreeError(directory.PathOf(file.Name));
        else if (file.File.IsHardLink && !_hasMarked)
            _links.Add((directory.Id, file));
    }

    void ITreeVisitor.Leave(TreeNode directory) { }

    void ITreeVisitor.Fail(TreeNode directory, Refusal why) => _error = why.At(directory.Path);

    Task ITreeVisitor.PauseAsync() =>
        _unmarked.Count + _links.Count >= Facts.Settings.WalkWidth ? FlushAsync() : Task.CompletedTask;

    private static Refusal OtherTreeError(string path) =>
        new(Errno.CrossDevice, $"{path}: belongs to the snapshots of another tree; copy it instead");

    private async Task FlushAsync()
    {
        if (_error is not null)
            return;

        _hasMarked |= _unmarked.Count > 0;
        await Task.WhenAll(_unmarked.Select(MarkOneAsync));
        _unmarked.Clear();

        // The target of a hard link may be in a directory that went to the recycle bin before the tree was marked.
        foreach (var (directory, link) in _links.Where(_ => !_hasMarked))
        {
            if (await Shared.FindAsync(directory, link.File.Link) is not { } home || home.Directory == directory)
                continue;
            var reply = await AskAsync(Lookup(home.Directory, ""));
            if (reply is DirectoryProtocol.Found found && found.Self.Snapshots != mark)
                await Shared.MoveHomeAsync(directory, link.Name);
        }
        _links.Clear();
    }

    private async Task MarkOneAsync(TreeNode directory)
    {
        if (directory is { Parent: { } parent, Entry: { } entry })
            Learn(parent.Id, entry);
        await ChangeWithOwnIdAsync(call => new TreeSnapshotProtocol.MarkSnapshots(directory.Id, call, mark));
        Facts.Cache.Forget(directory.Id);
        if (directory is { Parent: { } above, Entry: { } named })
            Facts.Cache.Forget(above.Id, named.Name); // The directory may have moved since the walk read its name.
    }
}
