using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support;

/// <summary>
/// A tree with snapshots in an in-memory instance. It does the worker's steps on request, and tracks the stored data:
/// the size of each file's replicas stands for its contents.
/// </summary>
internal sealed class SnapshotsInMemory
{
    private readonly Dictionary<FileId, ulong> _stored = [];
    private readonly List<FstProtocol.DropReplicas> _drops = [];
    private readonly string _top;

    public SnapshotsInMemory(NamespaceInMemory eos, string top)
    {
        (Eos, _top) = (eos, top);
        eos.HasRoster = true;
        Top = new(Assert.IsType<Status>(eos.Do(head => new Stat(head, top))).Entry.Id);
        eos.Deleting = _drops.Add;
        eos.BeforeMessage = message =>
        {
            if (message is FstProtocol.CommitFile { IsUpdate: false } commit)
                _stored[commit.File] = commit.Size;
        };
    }

    public NamespaceInMemory Eos { get; }

    public DirectoryId Mark => TreeSnapshotTable.Of(Eos.Instance.State).MarkOf(Top);

    public TreeSnapshotSettings Settings => TreeSnapshotTable.Of(Eos.Instance.State).Trees[Mark];

    /// <summary>The files whose replicas have not been deleted.</summary>
    public IEnumerable<FileId> StoredFiles
    {
        get
        {
            DeleteReplicas();
            return _stored.Keys;
        }
    }

    private DirectoryId Top { get; }

    /// <summary>Makes the directory a tree, as <c>tree add</c> and the master would.</summary>
    public void AddTree()
    {
        var top = Top;
        Eos.SetTreeState(top, TreeState.Writable);
        var waiting = new Stack<DirectoryId>([top]);
        while (waiting.TryPop(out var next))
        {
            var steps = new TreeSteps(
                Eos.HeadOfAnother(),
                async one => await one.MarkAsync(new(next, ""), top, false),
                Eos.Facts
            );
            foreach (var child in ((MarkedPage)Assert.IsType<StepDone>(Eos.Do(steps.RunAsync)).Value!).Children)
                waiting.Push(child.Id);
        }
    }

    /// <summary>Enables snapshots without a limit, because the files of most tests exceed the tiny disks.</summary>
    public SnapshotsInMemory Enable()
    {
        AddTree();
        Assert.IsType<Report>(Try($"enable {_top} --limit=0"));
        Assert.Null(InStore(store => store.CreateAsync()));
        var (mark, top) = (Mark, Top);
        Assert.Null(Eos.Do(context => new TreeSnapshotMarker(mark, Eos.Facts, context).MarkTreeAsync(_top, top)));
        Change(_ => TreeSnapshotTable.Set(mark, Settings with { State = TreeSnapshotState.Ready }, ""));
        return this;
    }

    public InstanceProtocol.IReply Change(Func<InstanceState, Revision> revise) =>
        Eos.Instance.Answer(new InstanceProtocol.Change(Eos.HeadOfAnother().Op, revise), Eos.Now);

    public IFinal Try(string command, uint uid = 0) =>
        Eos.Do(LabInMemory.Request(Eos.HeadOfAnother(uid), $"snapshot {command}"));

    /// <summary>Creates a snapshot without a request, so that it can happen between two steps of another one.</summary>
    public void Create(string name)
    {
        Assert.IsType<InstanceProtocol.Changed>(
            Change(now => TreeSnapshotChanges.Create(now, Mark, new(0, 0, name, Eos.Now.Seconds), default))
        );
    }

    public void Remove(string name) => Assert.IsType<Report>(Try($"rm {_top} {name}"));

    public T InStore<T>(Func<TreeSnapshotStore, Task<T>> step)
    {
        var mark = Mark;
        return Eos.Do(context => step(new(mark, Eos.Facts, context)));
    }

    /// <summary>Deletes what no snapshot needs, and counts the rest, as a new master would.</summary>
    /// <param name="rounds">The number of rounds after which the master fails.</param>
    /// <returns>Whether all work is done.</returns>
    public bool Clean(int rounds = 10_000, bool mayDelete = true)
    {
        var cleaner = new TreeSnapshotCleaner(Mark);
        var hasMore = true;
        while (hasMore && rounds-- > 0)
        {
            var writes = 0;
            var commits = Eos.Commits;
            var round = cleaner.RunRoundAsync(Settings, mayDelete, step =>
            {
                var changes = Eos.Do(context => step(Eos.Facts, context));
                writes += changes.Count;
                Eos.Rows.Apply(default, [.. changes]);
                return Task.CompletedTask;
            });
            hasMore = round.GetAwaiter().GetResult() || writes > 0 || Eos.Commits > commits;
        }

        return !hasMore;
    }

    /// <summary>Commits an update in place. Returns false if the directory rejects it.</summary>
    public bool CommitUpdate(Redirect opened, ulong size)
    {
        if (Eos.Commit(opened, size) is not FstProtocol.Committed)
            return false;
        _stored[opened.File] = size;
        return true;
    }

    public void Update(string path, ulong size) =>
        Assert.True(CommitUpdate(Assert.IsType<Redirect>(Eos.Do(head => new OpenUpdate(head, path))), size));

    /// <summary>Opens a file, and returns the size of the replica that the capability leads to.</summary>
    public ulong Read(string path, uint uid = 0)
    {
        DeleteReplicas();
        var answer = Eos.Do(head => new OpenRead(head, path), uid);
        Assert.True(answer is Redirect, $"{path}: {answer}");
        var redirect = (Redirect)answer;
        var file = SignedCapability.Peek(redirect.Capability)!.File;
        Assert.True(redirect.Size == 0 || _stored.ContainsKey(file), $"{path}: the replicas of {file} were deleted");
        return redirect.Size == 0 ? 0 : _stored[file];
    }

    private void DeleteReplicas()
    {
        foreach (var order in _drops.ToList())
        {
            foreach (var file in order.Files)
                _stored.Remove(file);
            Eos.Tell(new FstProtocol.ReplicaDropped(order.Directory, Eos.HeadOfAnother().Op, order.Fs, order.Files));
        }

        _drops.Clear();
    }
}
