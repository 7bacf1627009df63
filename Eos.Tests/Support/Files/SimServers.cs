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
/// An instance on simulated disks and links. It runs the real gateway operations, directory rules, handles, transfers,
/// filesystem rules and disk code.
/// </summary>
internal sealed class SimServers
{
    private static readonly TimeSpan DirectoryTick = TimeSpan.FromSeconds(15);

    private readonly List<IForDirectory> _delayed = [];
    private int _sessions;
    private TaskCompletionSource? _busyJob;

    public SimServers(SimRandom chances, int nodes, bool hasServices = false, int itemBytes = 0)
    {
        HasServices = hasServices;
        ItemBytes = itemBytes;
        Chances = chances;
        Loop = new SimLoop(Eos, chances);
        Freezer = new SimFreezer(Loop);
        Eos.View = global::Eos.Views.ViewState.Empty;
        Eos.Deleting = hasServices ? order => Loop.After(TimeSpan.Zero, () => Order(order)) : Order;
        Eos.StripeOf = FindStripe;
        Nodes = [.. Enumerable.Range(1, nodes).Select(number => new SimNode(this, (uint)number))];
        foreach (var node in Nodes)
            node.Process.Start();
        Loop.After(DirectoryTick, TickDirectories);
    }

    /// <summary>Raised when a directory has accepted a commit.</summary>
    public event Action<FstProtocol.CommitFile, DirectoryProtocol.OpenRecord>? Committed;

    /// <summary>Raised when a handle, identified by its capability, gets an open for its changes.</summary>
    public event Action<string, OpenId>? Reopened;

    /// <summary>Raised before a directory handles a message from a job or a filesystem.</summary>
    public event Action<IForDirectory>? Deciding;

    /// <summary>Raised after a directory has handled a message from a job or a filesystem.</summary>
    public event Action<IForDirectory>? Decided;

    public bool HasServices { get; }

    /// <summary>The max size in bytes of a replica or stripe that is stored in a pack.</summary>
    public int ItemBytes { get; }

    /// <summary>Modifies jobs' orders and messages to directories, in order to disable a safeguard.</summary>
    public Func<object, object> Tamper { get; init; } = message => message;

    /// <summary>Returns true to lose a given message to a directory, or a given response from one.</summary>
    public Func<object, bool> Loses { get; set; } = _ => false;

    /// <summary>Returns true to lose the response of a data server that has stored an upload or update.</summary>
    public Func<ChainGrant, bool> LosesResponse { get; set; } = _ => false;

    /// <summary>Runs before each request to a data server, and may delay or fail it.</summary>
    public Func<ChainGrant, Task> Connecting { get; set; } = _ => Task.CompletedTask;

    /// <summary>The bytes of all request bodies that were streamed to data servers.</summary>
    public long BodyBytes { get; set; }

    public NamespaceInMemory Eos { get; } = new();

    public SimRandom Chances { get; }

    public SimLoop Loop { get; }

    public SimFreezer Freezer { get; }

    public IReadOnlyList<SimNode> Nodes { get; }

    /// <summary>The trace of the run, for debugging failures.</summary>
    public List<string> TraceLines { get; } = [];

    /// <summary>The kinds of work that services have done.</summary>
    public HashSet<string> Work { get; } = [];

    /// <summary>The probability that a message or a piece of a transfer is lost.</summary>
    public double LossProbability { get; set; }

    /// <summary>The probability that clients and later masters overtake a delayed location change.</summary>
    public double OvertakeProbability { get; set; }

    /// <summary>The files whose new or repaired replica waits for a message that is being delayed.</summary>
    public IEnumerable<FileId> DelayedAttachments =>
        _delayed.OfType<FstProtocol.AttachReplica>().Select(one => one.Replica.File);

    /// <summary>The error that a transfer gets when data is lost.</summary>
    public Errno Loss { get; set; } = Errno.Communication;

    /// <summary>The rate of each read for a new copy, in bytes per second, or 0 if it takes no time.</summary>
    public double CopyRate { get; set; }

    /// <summary>The bytes that servers have read from others for new copies.</summary>
    public long CopiedBytes { get; set; }

    /// <summary>The number of requests that gateways have received.</summary>
    public int Requests { get; set; }

    /// <summary>The number of requests that data servers have received over <see cref="SimPeers"/>.</summary>
    public int PeerRequests { get; set; }

    public SimNode this[FsId fs] => Nodes[(int)fs.Value - 1];

    public Guid NewSession() => new(++_sessions, 0, 0, new byte[8]);

    public void Note(string line)
    {
        TraceLines.Add($"{Eos.Now.Nanoseconds / 1_000_000 % 100_000_000, 8} {line}");
        Assert.True(TraceLines.Count < 5000, "something goes on without end");
    }

    public void NoteWork(string kind, string what)
    {
        Work.Add(kind);
        Note($"{kind}: {what}");
    }

    /// <summary>Signals that a job has started to read, write or remove a file.</summary>
    public void NoteBusyJob()
    {
        if (_busyJob is { } awaited)
            Loop.After(TimeSpan.Zero, awaited.SetResult);
        _busyJob = null;
    }

    public Task WhenJobIsBusyAsync() => (_busyJob ??= new()).Task;

    public ImmutableArray<KvRow> ReadRows(string index, byte[] prefix) =>
        Eos.Do(context => context.ReadRowsAsync(index, prefix, default, 1000))!.Rows;

    /// <summary>Sends a request to the gateway and forwards the resulting orders to the filesystems.</summary>
    public IFinal Ask(Func<Head, IRequest> request, uint uid = 0)
    {
        Requests++;
        var answer = Eos.Do(request, uid);
        var orders = Eos.Ordered.ToList();
        Eos.Ordered.Clear();
        Eos.SentMessages.Clear();
        orders.ForEach(Order);
        return answer;
    }

    /// <summary>Returns the record of a file, or null if it does not exist.</summary>
    public FileRecord? Find(string path) => (Ask(h => new Inform(h, path)) as FileInformation)?.File;

    public string Reopen(DraftReopenRequest ask)
    {
        var holder = SignedCapability.Peek(ask.Capability)!.Grant.Uid;
        IRequest Request(Head h) =>
            new HandleProtocol.Reopen(h, ask.Capability, ask.File, ask.Modified, ask.NewSize)
            {
                GoneSince = ask.DisconnectedAt,
                AbsentSince = ask.AbsentSince,
                Avoided = ask.Avoided,
            };
        switch (Ask(Request, holder))
        {
            case Redirect redirect:
                if (ask.Modified is not null)
                    Reopened?.Invoke(ask.Capability, redirect.Open);
                return redirect.Capability;
            case Refused refused:
                Note($"reopen of file {ask.File}: {refused.Why}, {refused.Text}");
                throw refused.Refusal.ToException();
            default:
                throw new EosException(Errno.NoNetwork, "no gateway answered in time");
        }
    }

    /// <summary>Simulates a message, which may be delayed or lost.</summary>
    public void Send(Action arrive) =>
        Loop.Start(async () =>
        {
            await Loop.LagAsync();
            if (!Chances.Chance(LossProbability))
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
        if (HasServices && mayBeLate && Chances.Chance(OvertakeProbability))
            DeliverLate(message, answered);
        else
            Deliver(message, answered);
    }

    private void DeliverLate(IForDirectory message, Action<object> answered)
    {
        _delayed.Add(message);
        Loop.After(Chances.Between(0, 6000), () =>
        {
            _delayed.Remove(message);
            Deliver(message, answered);
        });
    }

    public void Order(FstProtocol.IOrder order)
    {
        var gate = this[order.Fs].Process.Gate;
        Send(() => Freezer.WhenAwake(order.Fs, () => gate.Handle(order)));
    }

    private void Deliver(IForDirectory message, Action<object> answered) =>
        Send(() =>
        {
            if (Loses(message))
                return;
            var commit = message as FstProtocol.CommitFile;
            var open = commit is null ? null : Eos.State(message.Directory).Opens.GetValueOrDefault(commit.Open);
            Deciding?.Invoke(message);
            var answer = Eos.Tell((IForDirectory)Tamper(message))!;
            if (message is FstProtocol.AttachReplica made)
                Note($"attach of file {made.Replica.File} on fs {made.Fs}: {answer.GetType().Name}");
            if (open is not null && answer is FstProtocol.Committed)
                Committed?.Invoke(commit!, open);
            Decided?.Invoke(message);
            if (!Loses(answer))
                Send(() => answered(answer));
        });

    /// <summary>Answers a gateway's look at a copy, which cannot wait for the filesystem's process.</summary>
    private int? FindStripe(ReplicaOrder look)
    {
        try
        {
            using var stored = this[look.Fs].Inspector.Open(look.File, SignedCapability.Peek(look.Capability)!.Open);
            return stored.Head.Stripe?.Index;
        }
        catch (DiskFault)
        {
            return null;
        }
    }

    private void TickDirectories()
    {
        Eos.TickAll();
        Loop.After(DirectoryTick, TickDirectories);
    }
}
