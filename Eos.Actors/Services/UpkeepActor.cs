using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Eos.Admin;
using Eos.Kernel;
using Eos.Master;
using Eos.Namespace;
using Eos.Remoting;
using static Eos.Admin.UpkeepProtocol;

namespace Eos.Services;

/// <param name="Place">The node's <c>host:port</c>.</param>
/// <param name="Nodes">Returns the addresses of the live cluster nodes, including this one.</param>
/// <param name="Master">This node's master actor, or <c>Nobody</c>.</param>
/// <param name="LeadsAlone">Whether the instance elects no master, so this node does that work.</param>
/// <param name="FindLong">Lists directories with long journals after a cursor; null on failure.</param>
/// <param name="Directories">Routes messages to directories.</param>
/// <param name="Compact">
/// Compacts this node's metadata files and calls back, on any thread, with the bytes before and after and any error.
/// Null without the qdb role.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record UpkeepParts(
    string Place,
    Func<ImmutableArray<Address>> Nodes,
    IActorRef Master,
    bool LeadsAlone,
    Func<string, Task<LongJournals?>> FindLong,
    IActorRef Directories,
    Action<Action<ulong, ulong, string>>? Compact,
    UpkeepSettings Settings,
    IClock Clock
);

/// <summary>Leads compaction on the master and runs local maintenance. Path: <c>/user/upkeep</c>.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class UpkeepActor : ReceiveActor, IWithTimers
{
    private readonly UpkeepParts _dependencies;
    private readonly Queue<Address> _remainingNodes = new();
    private CompactionState _state = CompactionState.Start;
    private IActorRef _walk = ActorRefs.Nobody;
    private (ulong Before, ulong After, ImmutableArray<string> Troubles) _run = (0, 0, []);

    public UpkeepActor(UpkeepParts parts)
    {
        _dependencies = parts;
        _state = _state with { IsMaster = parts.LeadsAlone };
        Receive<MasterProtocol.Standing>(s =>
        {
            _state = _state with { IsMaster = s.IsMaster };
            if (!s.IsMaster)
                CancelCompaction();
        });
        Receive<Set>(wish =>
        {
            _state = CompactionRules.Set(_state, wish, Now);
            if (!wish.On)
                CancelCompaction();
            Begin();
            ReplyWithStatus();
        });
        Receive<Ask>(_ => ReplyWithStatus());
        Receive<Tick>(_ => Begin());
        Receive<CondenseWalk.Walked>(HandleSnapshotsDone);
        Receive<Compact>(_ => CompactLocally());
        Receive<Settled>(_ => CompactNextNode());
        Receive<Compacted>(HandleCompacted);
        Receive<CompactionTimedOut>(_ =>
            HandleCompacted(new Compacted("a node", 0, 0, "timed out while compacting its files"))
        );
        Receive<Forget>(m =>
        {
            Directories(m.Directory.Value == 0 ? "*" : m.Directory.ToString()).Tell(new DirectoryProtocol.Sleep());
            PublishLocally(m);
        });
        Receive<Remember>(PublishLocally);
        Receive<ReadUsers>(PublishLocally);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private TimeSpan Now => _dependencies.Clock.Now - Instant.Epoch;

    public static Props Props(UpkeepParts parts) => Akka.Actor.Props.Create(() => new UpkeepActor(parts));

    protected override void PreStart()
    {
        Timers.StartPeriodicTimer("tick", new Tick(), TimeSpan.FromSeconds(1));
        _dependencies.Master.Tell(new MasterProtocol.Follow());
    }

    private static ActorSelection Directories(string id) =>
        Context.ActorSelection($"/system/sharding/{Context.System.NameOf(DirectorySharding.TypeName)}/*/{id}");

    private void PublishLocally(IToGateway message)
    {
        Context.System.EventStream.Publish(message);
        Sender.Tell(new Done(_dependencies.Place));
    }

    private void ReplyWithStatus() =>
        Sender.Tell(new UpkeepProtocol.Status(_dependencies.Place, _state.IsMaster, _state.Text(Now)));

    /// <summary>
    /// Starts compaction if due. Directories snapshot first, as every member stores their events. The members then
    /// compact one at a time, so that the others keep serving.
    /// </summary>
    private void Begin()
    {
        (_state, var begins) = CompactionRules.Tick(_state, Now);
        if (!begins)
            return;
        Context.GetLogger().Info("compaction started");
        _run = (0, 0, []);
        _walk = Context.ActorOf(
            CondenseWalk.Props(_dependencies.FindLong, _dependencies.Directories, _dependencies.Settings)
        );
    }

    private void HandleSnapshotsDone(CondenseWalk.Walked walked)
    {
        if (!Sender.Equals(_walk))
            return;
        _walk = ActorRefs.Nobody;
        Context
            .GetLogger()
            .Info(
                "requested snapshots from {0} directories; {1} of them did not respond",
                walked.Requested,
                walked.TimedOut
            );
        if (walked.Trouble.Length > 0)
            _run = _run with { Troubles = _run.Troubles.Add(walked.Trouble) };
        foreach (var node in _dependencies.Nodes())
            _remainingNodes.Enqueue(node);
        Timers.StartSingleTimer("step", new Settled(), _dependencies.Settings.Settle);
    }

    /// <summary>Cancels compaction. A node that is already compacting is allowed to finish.</summary>
    private void CancelCompaction()
    {
        if (!_state.IsRunning)
            return;
        _remainingNodes.Clear();
        if (_walk.IsNobody())
            return;
        Context.Stop(_walk);
        _walk = ActorRefs.Nobody;
        CompactNextNode();
    }

    private void CompactNextNode()
    {
        if (_remainingNodes.TryDequeue(out var node))
        {
            UpkeepActorAt(node).Tell(new Compact());
            Timers.StartSingleTimer("step", new CompactionTimedOut(), _dependencies.Settings.NodeTimeout);
            return;
        }
        Timers.Cancel("step");
        _state = CompactionRules.Ended(_state, _run.Before, _run.After, string.Join("; ", _run.Troubles), Now);
        if (_run.Troubles.IsEmpty)
            Context.GetLogger().Info("compaction finished: {0} bytes before, {1} bytes after", _run.Before, _run.After);
        else
            Context.GetLogger().Error("compaction failed: {0}", _state.Trouble);
    }

    private void HandleCompacted(Compacted done)
    {
        if (!_state.IsRunning)
            return;
        _run = (
            _run.Before + done.Before,
            _run.After + done.After,
            done.Trouble.Length > 0 ? _run.Troubles.Add($"{done.Node}: {done.Trouble}") : _run.Troubles
        );
        CompactNextNode();
    }

    private void CompactLocally()
    {
        var asker = Sender;
        var place = _dependencies.Place;
        if (_dependencies.Compact is { } compact)
            compact((before, after, trouble) => asker.Tell(new Compacted(place, before, after, trouble)));
        else
            asker.Tell(new Compacted(place, 0, 0, ""));
    }

    private static ActorSelection UpkeepActorAt(Address node) =>
        Context.ActorSelection(new RootActorPath(node) / "user" / Context.System.NameOf(Name));

    private sealed record Tick;

    private sealed record Settled;

    private sealed record CompactionTimedOut;
}
