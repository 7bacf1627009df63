using System.ComponentModel;
using System.Runtime.InteropServices;
using Akka.Actor;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>Processes the entries of a tree. The walk continues when a method returns.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface ITreeVisitor
{
    /// <summary>Whether the walk should stop.</summary>
    bool HasEnough => false;

    /// <summary>Decides how to treat a directory. Called before the directory is read.</summary>
    TreeStep Plan(TreeNode directory);

    /// <summary>Called when a directory's record is available, before its contents are visited.</summary>
    void Enter(TreeNode directory);

    void File(TreeNode directory, FileEntry file);

    /// <summary>Called for each subdirectory entry. <see cref="Plan"/> decides whether it is read.</summary>
    void Child(TreeNode directory, ChildEntry child) { }

    /// <summary>Called after all of a directory's contents were visited.</summary>
    void Leave(TreeNode directory);

    /// <summary>Called instead of <see cref="Leave"/> if a directory is removed while it is being visited.</summary>
    void Lose(TreeNode directory) { }

    /// <summary>Called if a directory cannot be read. <see cref="Leave"/> follows.</summary>
    void Fail(TreeNode directory, Refusal why);

    /// <summary>Called after each step. The walk continues when the task completes.</summary>
    Task PauseAsync();
}

/// <summary>Specifies how a walk treats a directory. New values must be appended.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum TreeStep
{
    /// <summary>Reads the directory and its contents.</summary>
    Descend = 0,

    /// <summary>Reads only the directory's own record.</summary>
    Look = 1,

    /// <summary>Uses the parent's entry without querying the directory.</summary>
    Name = 2,

    /// <summary>Skips the directory.</summary>
    Skip = 3,
}

/// <summary>
/// Walks a tree in name order, each directory before its contents. To hide latency, it prefetches the pages of upcoming
/// directories concurrently, a few per node. For other directories it keeps only a name, so memory use is a few pages
/// regardless of the tree's size.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class TreeWalk(IOperationContext context, ITreeVisitor visitor, Func<Caller> caller, OperationFacts facts)
{
    /// <summary>The max number of buffered or requested pages, as a multiple of the walk width.</summary>
    private const int PagesPerWidth = 4;

    private readonly List<TreeNode> _nodes = [];
    private readonly Dictionary<DirectoryId, Task<DirectoryProtocol.IReply?>> _reads = [];
    private readonly Dictionary<Address, int> _pendingReadsByNode = [];

    /// <summary>A callback that loads the data needed to check who may read a directory.</summary>
    public Func<DirectoryRecord, Task> LearnAsync { get; init; } = _ => Task.CompletedTask;

    /// <summary>Returns an error if the caller may not list a directory, whatever its permissions.</summary>
    public Func<TreeNode, Refusal?> Limit { get; init; } = _ => null;

    /// <summary>Whether running uploads are visited too, as the files that they will store.</summary>
    internal bool IncludesUploads { get; init; }

    /// <summary>The number of pages that are buffered or requested.</summary>
    public int Held => _reads.Count + _nodes.Count(n => n.HasPage);

    private TreeNode Top => _nodes[^1];

    private bool MayAskMore => context.OpenQuestions < facts.Settings.WalkWidth;

    /// <summary>Walks the contents of the last given directory, then the remaining contents of its ancestors.</summary>
    public async Task RunAsync(IEnumerable<TreeNode> way)
    {
        _nodes.AddRange(way);
        while (_nodes.Count > 0 && !visitor.HasEnough)
        {
            var node = Top;
            if (!node.HasPage)
                await ReadAsync(node);
            else if (node.Next() is { } entry)
                Visit(node, entry);
            else if (node.HasMore)
                node.Release();
            else
            {
                _nodes.RemoveAt(_nodes.Count - 1);
                visitor.Leave(node);
            }
            await visitor.PauseAsync();
        }
    }

    private void Visit(TreeNode node, DirectoryEntry entry)
    {
        if (entry is FileEntry file)
            visitor.File(node, file);
        else if (entry is ChildEntry child)
        {
            node.Reach(child.Id);
            visitor.Child(node, child);
            var below = new TreeNode(node.PathOf(child.Name), node.Depth + 1, child.Id, node, child);
            switch (visitor.Plan(below))
            {
                case TreeStep.Skip:
                    break;
                case TreeStep.Name:
                    below.Self = child.Seed;
                    visitor.Enter(below);
                    break;
                default:
                    _nodes.Add(below);
                    if (_nodes.Count > facts.Settings.WalkWidth)
                        Forget(_nodes[^(facts.Settings.WalkWidth + 1)]);
                    break;
            }
        }
    }

    /// <summary>Releases the pages of a distant ancestor, keeping only its cursor.</summary>
    private void Forget(TreeNode node)
    {
        foreach (var child in node.RequestedChildren)
            _reads.Remove(child.Id);
        node.Release();
    }

    /// <summary>Reads a directory's next page, and prefetches the pages of the directories that follow.</summary>
    private async Task ReadAsync(TreeNode node)
    {
        var plan = visitor.Plan(node);
        if (!_reads.ContainsKey(node.Id))
        {
            while (!MayAskMore || CountPendingReads(node.Id) >= facts.Settings.WalkWidthPerNode)
                await context.NextAnswerAsync();
            StartReading(node.Id, node.Cursor, plan);
        }
        ReadAhead();
        var reply = await _reads[node.Id];
        _reads.Remove(node.Id);
        context.NoteProgress();
        if (reply is DirectoryProtocol.Page { Self: var record })
            await LearnAsync(record);
        if (node.Entry is { Seed: { InSnapshot: not null } seed })
            await LearnAsync(seed);
        switch (reply)
        {
            case DirectoryProtocol.Page page:
                Enter(node, page.Self, page, plan);
                break;
            case DirectoryProtocol.Unborn when node.Entry is { } entry:
                Enter(node, entry.Seed, null, plan);
                break;
            default:
                _nodes.RemoveAt(_nodes.Count - 1);
                if (node.Self is not null)
                    visitor.Lose(node);
                break;
        }
        ReadAhead();
    }

    private void Enter(TreeNode node, DirectoryRecord self, DirectoryProtocol.Page? page, TreeStep plan)
    {
        var isFirst = node.Self is null;
        var governing = node.IsVersionDirectory ? node.Parent! : node;
        node.Self = self;
        node.Counts = page?.Counts ?? default;
        node.Tree = page?.Tree ?? default;
        if (isFirst && !node.WasReported)
            visitor.Enter(node);
        if (plan == TreeStep.Look || node.IsClosed)
        {
            node.SetEmptyPage();
            return;
        }

        var denied = Limit(node)
            ?? CheckSnapshotEntry(node)
            ?? facts.AuthorizeWithoutPath(governing.CallerIn(caller()), EntryAction.List, governing.Self!);
        if (denied is not null)
        {
            node.SetEmptyPage();
            visitor.Fail(node, denied);
        }
        else if (page is null)
            node.SetEmptyPage();
        else
        {
            node.SetPage(page);
            foreach (var upload in page.Uploads)
                Visit(node, upload);
        }
    }

    /// <summary>Checks the entry of a snapshot, which carries the permissions of the directories above it.</summary>
    private Refusal? CheckSnapshotEntry(TreeNode node) =>
        node is { Entry: { Seed.InSnapshot: not null } entry, Parent: { Self: { } above } parent }
            ? facts.AuthorizeWithoutPath(parent.CallerIn(caller()), EntryAction.Enter, above, entry)
            : null;

    /// <summary>Requests the first pages of upcoming directories, in the order in which they will be needed.</summary>
    private void ReadAhead()
    {
        _pendingReadsByNode.Clear();
        foreach (var (directory, read) in _reads)
            if (!read.IsCompleted)
                Count(directory);
        var max = PagesPerWidth * facts.Settings.WalkWidth;
        var candidates = max;
        for (var i = _nodes.Count - 1; i >= 0; i--)
        {
            var node = _nodes[i];
            for (var c = 0; c < node.UnrequestedChildren.Count; c++)
            {
                if (!MayAskMore || candidates-- == 0)
                    return;
                var child = node.UnrequestedChildren[c];
                if (_pendingReadsByNode.GetValueOrDefault(NodeOf(child.Id)) >= facts.Settings.WalkWidthPerNode)
                    continue;
                if (_reads.Count >= max && !TryEvictPage(node))
                    return;
                node.UnrequestedChildren.RemoveAt(c--);
                var plan = visitor.Plan(new TreeNode(node.PathOf(child.Name), node.Depth + 1, child.Id, node, child));
                if (plan is TreeStep.Name or TreeStep.Skip)
                    continue;
                node.RequestedChildren.Add(child);
                Count(child.Id);
                StartReading(child.Id, "", plan);
            }
        }
    }

    private void Count(DirectoryId directory) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_pendingReadsByNode, NodeOf(directory), out _)++;

    private Address NodeOf(DirectoryId directory) => facts.Locations.NodeOf(directory) ?? Address.AllSystems;

    /// <summary>Returns the number of pending page reads on the node that hosts a directory.</summary>
    private int CountPendingReads(DirectoryId directory) =>
        _reads.Count(r => !r.Value.IsCompleted && NodeOf(r.Key) == NodeOf(directory));

    /// <summary>
    /// Evicts a page that is needed later than those of the given directory's children. It is read again later.
    /// </summary>
    private bool TryEvictPage(TreeNode forNode)
    {
        foreach (var node in _nodes)
        {
            if (node == forNode)
                return false;
            if (node.RequestedChildren.FindLastIndex(c => _reads[c.Id].IsCompleted) is var at and >= 0)
            {
                _reads.Remove(node.RequestedChildren[at].Id);
                node.UnrequestedChildren.Insert(0, node.RequestedChildren[at]);
                node.RequestedChildren.RemoveAt(at);
                return true;
            }
        }
        return false;
    }

    private void StartReading(DirectoryId directory, string after, TreeStep plan)
    {
        var limit = plan == TreeStep.Look ? 1u : EntryPages.MaxEntries;
        var message = new DirectoryProtocol.Peek(directory, facts.NewOp(), after, limit)
        {
            IncludesUploads = IncludesUploads,
        };
        _reads.Add(directory, context.AskDirectoryAsync(message));
    }
}
