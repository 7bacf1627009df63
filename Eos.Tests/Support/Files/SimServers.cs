using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using Eos.Tests.Support.Raft;
using Eos.Transfers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support.Files;

/// <summary>
/// An instance on simulated disks and links. Gateway operations, directory rules, handles, transfers, the rules of
/// filesystems and their disk code are the real ones.
/// </summary>
internal sealed class SimServers
{
    private static readonly TimeSpan DirectoryTick = TimeSpan.FromSeconds(15);

    private int _sessions;
    private TaskCompletionSource? _busyJob;

    public SimServers(Chances chances, int nodes, bool hasServices = false)
    {
        HasServices = hasServices;
        Chances = chances;
        Loop = new SimLoop(Eos, chances);
        Eos.View = global::Eos.Views.ViewState.Empty;
        Eos.Deleting = hasServices ? order => Loop.After(TimeSpan.Zero, () => Order(order)) : Order;
        Nodes = [.. Enumerable.Range(1, nodes).Select(number => new SimNode(this, (uint)number))];
        foreach (var node in Nodes)
            node.Process.Start();
        Loop.After(DirectoryTick, TickDirectories);
    }

    /// <summary>A directory has accepted the bytes of an open.</summary>
    public event Action<FstProtocol.CommitFile, DirectoryProtocol.OpenRecord>? Committed;

    /// <summary>A handle, named by its capability, has got an open for its changes.</summary>
    public event Action<string, OpenId>? Reopened;

    /// <summary>Before a directory takes a message of a job or a filesystem.</summary>
    public event Action<IForDirectory>? Deciding;

    /// <summary>After that.</summary>
    public event Action<IForDirectory>? Decided;

    public bool HasServices { get; }

    /// <summary>Replicas and stripes up to this size are items of packs.</summary>
    public int ItemBytes { get; init; }

    /// <summary>Changes what jobs order and directories are told, to take a guard away.</summary>
    public Func<object, object> Tamper { get; init; } = message => message;

    public NamespaceInMemory Eos { get; } = new();

    public Chances Chances { get; }

    public SimLoop Loop { get; }

    public IReadOnlyList<SimNode> Nodes { get; }

    /// <summary>What has happened, for whoever looks into a failure.</summary>
    public List<string> Story { get; } = [];

    /// <summary>The kinds of work that services have done.</summary>
    public HashSet<string> Work { get; } = [];

    /// <summary>The chance of each message, and of each piece of a transfer, to be lost.</summary>
    public double Losing { get; set; }

    /// <summary>The chance of a change of places to be so late that clients and later masters come first.</summary>
    public double Overtaking { get; set; }

    /// <summary>What the loss looks like to a transfer.</summary>
    public Errno Loss { get; set; } = Errno.Communication;

    public SimNode this[FsId fs] => Nodes[(int)fs.Value - 1];

    public Guid NewSession() => new(++_sessions, 0, 0, new byte[8]);

    public void Note(string line)
    {
        Story.Add($"{Eos.Now.Nanoseconds / 1_000_000 % 100_000_000, 8} {line}");
        Assert.True(Story.Count < 5000, "something goes on without end");
    }

    public void NoteWork(string kind, string what)
    {
        Work.Add(kind);
        Note($"{kind}: {what}");
    }

    /// <summary>A job begins to read, write or remove a file.</summary>
    public void NoteBusyJob()
    {
        if (_busyJob is { } awaited)
            Loop.After(TimeSpan.Zero, awaited.SetResult);
        _busyJob = null;
    }

    public Task WhenJobIsBusyAsync() => (_busyJob ??= new()).Task;

    public ImmutableArray<KvRow> ReadRows(string index, byte[] prefix) =>
        Eos.Do(context => context.ReadRowsAsync(index, prefix, default, 1000))!.Rows;

    /// <summary>Asks the gateway, whose orders go to the filesystems.</summary>
    public IFinal Ask(Func<Head, IRequest> request, uint uid = 0)
    {
        var answer = Eos.Do(request, uid);
        var orders = Eos.Ordered.ToList();
        Eos.Ordered.Clear();
        Eos.Told.Clear();
        orders.ForEach(Order);
        return answer;
    }

    /// <summary>Null: there is no such file.</summary>
    public FileRecord? Find(string path) => (Ask(h => new Inform(h, path)) as FileInformation)?.File;

    public string Reopen(Reopening ask)
    {
        var holder = SignedCapability.Peek(ask.Capability)!.Grant.Uid;
        IRequest Request(Head h) =>
            new HandleProtocol.Reopen(h, ask.Capability, ask.File, ask.Modified, ask.NewSize)
            {
                GoneSince = ask.GoneSince,
            };
        switch (Ask(Request, holder))
        {
            case Redirect redirect:
                if (ask.Modified is not null)
                    Reopened?.Invoke(ask.Capability, redirect.Open);
                return redirect.Capability;
            case Refused refused:
                Note($"reopen of file {ask.File}: {refused.Why}, {refused.Text}");
                throw new EosException(refused.Why, refused.Text);
            default:
                throw new EosException(Errno.NoNetwork, "no gateway answered in time");
        }
    }

    /// <summary>A message that lags, and may be lost.</summary>
    public void Send(Action arrive) =>
        Loop.Start(async () =>
        {
            await Loop.LagAsync();
            if (!Chances.Of(Losing))
                arrive();
        });

    public void TellDirectory(IForDirectory message, Action<object> answered)
    {
        var mayBeLate =
            message
            is FstProtocol.AttachReplica
                or FstProtocol.ReplicaDropped
                or DirectoryProtocol.DropReplica
                or DirectoryProtocol.RemoveFile;
        if (HasServices && mayBeLate && Chances.Of(Overtaking))
            Loop.After(Chances.Between(0, 6000), () => Deliver(message, answered));
        else
            Deliver(message, answered);
    }

    public void Order(FstProtocol.IOrder order)
    {
        var gate = this[order.Fs].Process.Gate;
        Send(() => gate.Handle(order));
    }

    private void Deliver(IForDirectory message, Action<object> answered) =>
        Send(() =>
        {
            var commit = message as FstProtocol.CommitFile;
            var open = commit is null ? null : Eos.State(message.Directory).Opens.GetValueOrDefault(commit.Open);
            Deciding?.Invoke(message);
            var answer = Eos.Tell((IForDirectory)Tamper(message))!;
            if (message is FstProtocol.AttachReplica made)
                Note($"attach of file {made.Replica.File} on fs {made.Fs}: {answer.GetType().Name}");
            if (open is not null && answer is FstProtocol.Committed)
                Committed?.Invoke(commit!, open);
            Decided?.Invoke(message);
            Send(() => answered(answer));
        });

    private void TickDirectories()
    {
        Eos.TickAll();
        Loop.After(DirectoryTick, TickDirectories);
    }
}
