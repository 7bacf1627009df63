using Akka.Actor;
using Akka.Persistence;
using Eos.Journal;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;

namespace Eos.Tests.Support.Naming;

/// <summary>
/// Stands in for the metadata store and for sharding. It keeps the journals and the real indexes, and gives each entity
/// to a node. A node whose session expires loses its entities, and can no longer write.
/// </summary>
internal sealed class SimulatedStore(SimulatedWorld world)
{
    private readonly Dictionary<string, List<object>> _journals = [];
    private readonly Dictionary<string, SimulatedNode> _hosts = [];
    private readonly Dictionary<SimulatedNode, TimeSpan> _sessions = [];

    public static TimeSpan SessionDuration { get; } = TimeSpan.FromSeconds(3);

    public SimulatedProcess Process { get; } = new(world);

    public MemoryConfigurationStore Configuration { get; } = new();

    public IndexInMemory Rows { get; } = new();

    public IEnumerable<SimulatedNode> Members => _sessions.Keys.Where(IsMember);

    public bool IsMember(SimulatedNode node) => world.Now < _sessions.GetValueOrDefault(node);

    /// <summary>Opens or renews a session. Returns false if it has expired.</summary>
    public bool Renew(SimulatedNode node)
    {
        if (_sessions.ContainsKey(node) && !IsMember(node))
            return false;

        _sessions[node] = world.Now + SessionDuration;
        return true;
    }

    /// <summary>Returns the node of an entity, or null if no node has a session.</summary>
    public SimulatedNode? HostOf(string entity) =>
        _hosts.GetValueOrDefault(entity) is { } host && IsMember(host) ? host
        : Members.ToList() is [_, ..] members ? _hosts[entity] = world.Random.Pick(members)
        : null;

    /// <summary>Runs a node's request in the store, and passes the result back. An expired session gets none.</summary>
    /// <remarks>A few results are slow, so that one directory waits while the others of its node go on.</remarks>
    public void Ask<T>(SimulatedNode node, Func<T> request, Action<T> answered) => world.Send(Process, () =>
        {
            if (IsMember(node) && request() is var result)
                Process.After(world.Random.Between(0, world.Random.Chance(0.03) ? 300 : 1), () =>
                    world.Send(node.Process, () => answered(result))
                );
        });

    public List<object> Read(string id) => [.. _journals.GetValueOrDefault(id) ?? []];

    public int Append(IReadOnlyList<IPersistentRepresentation> events)
    {
        foreach (var stored in events)
        {
            var journal = _journals.GetValueOrDefault(stored.PersistenceId) ?? (_journals[stored.PersistenceId] = []);
            Assert.Equal(journal.Count + 1, stored.SequenceNr);
            journal.Add((stored.Payload as Indexed)?.Event ?? stored.Payload);
            if (stored.Payload is Indexed indexed)
                Rows.Append(
                    DirectorySharding.DirectoryOf(stored.PersistenceId[DirectorySharding.PersistenceIds.Length..]),
                    [indexed]
                );
        }

        return events.Count;
    }
}

/// <summary>A node's journal, snapshot store and reader of indexes, all in the <see cref="SimulatedStore"/>.</summary>
internal sealed class SimulatedStoreClient : ReceiveActor
{
    public SimulatedStoreClient()
    {
        var node = ((SimulatedRemoting)((ExtendedActorSystem)Context.System).Provider).Node;
        var store = node.Store;
        Receive<LoadSnapshot>(load => Sender.Tell(new LoadSnapshotResult(null, load.ToSequenceNr)));
        Receive<ReplayMessages>(replay =>
            store.Ask(node, () => store.Read(replay.PersistenceId), events => Replay(replay, events))
        );
        Receive<WriteMessages>(write =>
            store.Ask(node, () => store.Append([.. write.Messages.SelectMany(EventsOf)]), _ => Confirm(write))
        );
        Receive<KvCall>(call =>
        {
            var scan = (SystemProtocol.ScanIndex)call.Query!;
            store.Ask(node, () => store.Rows.Scan(scan.Index, scan.Prefix, scan.After, scan.MaxRows), call.Answer);
        });
    }

    private static IEnumerable<IPersistentRepresentation> EventsOf(IPersistentEnvelope envelope) =>
        (envelope as AtomicWrite)?.Payload as IEnumerable<IPersistentRepresentation> ?? [];

    private static void Replay(ReplayMessages replay, List<object> events)
    {
        foreach (var (index, stored) in events.Index())
            replay.PersistentActor.Tell(new ReplayedMessage(new Persistent(stored, index + 1, replay.PersistenceId)));
        replay.PersistentActor.Tell(new RecoverySuccess(events.Count));
    }

    private static void Confirm(WriteMessages write)
    {
        write.PersistentActor.Tell(WriteMessagesSuccessful.Instance);
        foreach (var envelope in write.Messages)
        {
            if (envelope is not AtomicWrite)
                write.PersistentActor.Tell(
                    new LoopMessageSuccess(envelope.Payload, write.ActorInstanceId),
                    envelope.Sender
                );
            foreach (var stored in EventsOf(envelope))
                write.PersistentActor.Tell(new WriteMessageSuccess(stored, write.ActorInstanceId), stored.Sender);
        }
    }
}

/// <summary>Passes messages to the node that hosts their entity, and starts the entities of its own node.</summary>
internal sealed class SimulatedRegion(SimulatedNode node, Func<string, Props> propsOf) : UntypedActor
{
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(_ => Directive.Stop);

    protected override void OnReceive(object message)
    {
        var entity = message switch
        {
            IForDirectory command => $"{command.Directory}",
            MoverProtocol.MoveDirectory => Mover.Name,
            _ => IdAllocator.Name,
        };
        var host = node.Store.HostOf(entity);
        if (host == node)
            EntityOf(entity)
                .Forward(message is DirectoryProtocol.ISleepQuery { InSleep: true } query ? query.Waking : message);
        else
            host?.Remoting.Export(host.Region).Forward(message);
    }

    private IActorRef EntityOf(string entity) =>
        Context.Child(entity) is var child && !child.IsNobody() ? child : Context.ActorOf(propsOf(entity), entity);
}
