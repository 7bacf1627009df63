using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Akka.Persistence;
using Eos.Journal;
using Eos.Kernel;
using static Eos.Namespace.IdProtocol;

namespace Eos.Namespace;

/// <summary>
/// Allocates blocks of ids as a single entity in the cluster. A block is persisted before it is returned. Retried
/// requests, which are common while nodes start, get the same block until this actor stops.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class IdAllocator : ReceivePersistentActor
{
    /// <summary>The shard type, entity id and persistence id. Must never change.</summary>
    public const string Name = "ids";

    private const long SnapshotEvery = 100;

    /// <summary>The max number of requests whose blocks are remembered for retries, across all gateways.</summary>
    private const int MaxRemembered = 1000;

    private readonly Dictionary<OpId, BlockTaken> _blocksByRequest = [];
    private readonly Queue<OpId> _remembered = new();
    private IdState _state = IdState.Empty;

    private readonly Func<ulong?> _findLowest;
    private ulong? _lowest;

    public IdAllocator()
        : this(() => 0) { }

    /// <param name="findLowest">Returns the lowest id that may be used, or null if not yet known.</param>
    public IdAllocator(Func<ulong?> findLowest)
    {
        _findLowest = findLowest;
        var plugins = PersistencePlugins.Find(Context.System);
        JournalPluginId = plugins.Journal;
        SnapshotPluginId = plugins.Snapshots;

        Recover<SnapshotOffer>(offer => _state = (IdState)offer.Snapshot);
        Recover<BlockGranted>(e => _state = _state.Apply(e));

        Command<TakeBlock>(GrantBlock);
        Command<Reserve>(GrantUpTo);
        Command<DirectoryProtocol.Stop>(stop => DeferAsync(stop, _ => Context.Stop(Self)));
        Command<SaveSnapshotSuccess>(s => DeleteMessages(s.Metadata.SequenceNr));
        Command<SaveSnapshotFailure>(f =>
            Log.Warning("failed to save a snapshot of the id allocator: {0}", f.Cause.Message)
        );
        Command<DeleteMessagesSuccess>(_ => { });
        Command<DeleteMessagesFailure>(f =>
            Log.Warning("failed to delete old events of the id allocator: {0}", f.Cause.Message)
        );
    }

    public override string PersistenceId => Name;

    public static Props Props() => Akka.Actor.Props.Create(() => new IdAllocator());

    internal static Props Props(Func<ulong?> findLowest) => Akka.Actor.Props.Create(() => new IdAllocator(findLowest));

    /// <summary>Stops the actor, because a block that was not persisted could be allocated twice.</summary>
    protected override void OnPersistRejected(Exception cause, object @event, long sequenceNr) => Context.Stop(Self);

    /// <summary>Stops instead: a restart would reuse the sequence numbers of events in flight.</summary>
    protected override void PreRestart(Exception reason, object message)
    {
        base.PreRestart(reason, message);
        Context.Stop(Self);
    }

    private void GrantBlock(TakeBlock c)
    {
        var asker = Sender;
        if (_blocksByRequest.TryGetValue(c.Op, out var earlier))
        {
            DeferAsync(earlier, asker.Tell); // The block may not be persisted yet.
            return;
        }
        _lowest ??= _findLowest();
        if (_lowest is not { } lowest)
            return; // The sender retries.
        var first = Math.Max(_state.Next[c.Counter], lowest);
        var granted = new BlockGranted(c.Counter, first + c.Count);
        var taken = new BlockTaken(c.Counter, first, c.Count, c.Op);
        _state = _state.Apply(granted);
        Remember(taken);
        PersistAsync(granted, _ =>
        {
            asker.Tell(taken);
            if (LastSequenceNr % SnapshotEvery == 0)
                SaveSnapshot(_state);
        });
    }

    /// <summary>Marks all ids up to the given one as used, so that they are never allocated.</summary>
    private void GrantUpTo(Reserve c)
    {
        var asker = Sender;
        var answer = new Reserved(c.Counter, c.UpTo, c.Op);
        if (_state.Next[c.Counter] > c.UpTo)
        {
            DeferAsync(answer, asker.Tell);
            return;
        }
        var granted = new BlockGranted(c.Counter, c.UpTo + 1);
        _state = _state.Apply(granted);
        PersistAsync(granted, _ => asker.Tell(answer));
    }

    private void Remember(BlockTaken taken)
    {
        _blocksByRequest.Add(taken.Op, taken);
        _remembered.Enqueue(taken.Op);
        if (_remembered.Count > MaxRemembered)
            _blocksByRequest.Remove(_remembered.Dequeue());
    }
}
