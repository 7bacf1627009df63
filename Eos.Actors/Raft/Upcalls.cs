using System.Collections.Concurrent;
using Akka.Actor;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// Queues notifications from the log and state machine threads to the member's actor. The actor is woken only once for
/// any number of queued notifications.
/// </summary>
internal sealed class Upcalls : IStateMachineOwner
{
    /// <summary>Signals that notifications are queued; see <see cref="TryTake"/>.</summary>
    public sealed record Wake
    {
        public static readonly Wake Instance = new();
    }

    /// <summary>Reports that a write and all earlier writes are on stable storage.</summary>
    public sealed record Stored(LogWrite Write, LogPosition End);

    /// <summary>Reports a disk error of the log, or recovery if the error is null.</summary>
    public sealed record LogHealth(Exception? Trouble);

    /// <summary>Reports a disk error of the state machine, or recovery if the error is null.</summary>
    public sealed record StateHealth(Exception? Trouble);

    /// <summary>Reports that snapshots can't be written, or recovery if the error is null.</summary>
    public sealed record SnapshotHealth(Exception? Trouble);

    /// <summary>Reports that the member is using its reserved disk space, or recovery if the error is null.</summary>
    public sealed record SpaceHealth(Exception? Trouble);

    public sealed record StatePersisted(SnapshotInfo Snapshot);

    public sealed record StateFailed(Exception Why);

    /// <summary>Entries read from the log for the state machine.</summary>
    public sealed record EntriesForState(RaftLogSlice Slice);

    /// <summary>Entries read from the log for a follower.</summary>
    public sealed record EntriesForFollower(MemberId For, RaftLogSlice Slice);

    public sealed record SnapshotChunkRead(SendSnapshot Asked, SnapshotPiece Found);

    /// <summary>Reports that the log has recorded the pending snapshot, so its last chunk can be imported.</summary>
    public sealed record SnapshotExpected(MemberId From, SnapshotChunk Last);

    public sealed record SnapshotChunkStored(MemberId From, SnapshotChunk Chunk, ulong Received, bool Installed);

    public sealed record StaleReadings(IReadOnlyList<IReading> Readings);

    private const ulong MaxReadBytes = 1 << 20;

    private readonly ConcurrentQueue<object> _queue = new();
    private RaftLog? _log;
    private SpaceReserve? _reserve;
    private IActorRef? _actor;
    private ulong _applied;
    private int _woken;

    /// <summary>The index up to which entries are applied and visible to reads.</summary>
    public LogIndex AppliedUpTo => new(Volatile.Read(ref _applied));

    /// <summary>Sets the log from which the state machine rereads applied entries that its disk has lost.</summary>
    public void Attach(RaftLog log) => Volatile.Write(ref _log, log);

    /// <summary>Sets the space reserve, which is checked after each snapshot and each change of disk health.</summary>
    public void Attach(SpaceReserve reserve) => Volatile.Write(ref _reserve, reserve);

    /// <summary>Sets the actor to wake, and wakes it.</summary>
    public void Attach(IActorRef actor)
    {
        Volatile.Write(ref _actor, actor);
        actor.Tell(Wake.Instance);
    }

    /// <summary>Stops waking the actor.</summary>
    public void Detach() => Volatile.Write(ref _actor, null);

    /// <summary>Re-enables wake-ups. The actor calls this before it drains the queue.</summary>
    public void ResetWakeUp() => Interlocked.Exchange(ref _woken, 0);

    public bool TryTake(out object said) => _queue.TryDequeue(out said!);

    public void Enqueue(object what)
    {
        _queue.Enqueue(what);
        WakeUp();
    }

    void IStateMachineOwner.Applied(LogIndex upTo)
    {
        var known = Volatile.Read(ref _applied);
        while (upTo.Value > known)
        {
            var seen = Interlocked.CompareExchange(ref _applied, upTo.Value, known);
            if (seen == known)
                break;
            known = seen;
        }
        WakeUp();
    }

    /// <summary>Reports a change in the health of the log's disk. Called on the log's thread.</summary>
    public void ReportLogHealth(Exception? trouble)
    {
        Volatile.Read(ref _reserve)?.Check();
        Enqueue(new LogHealth(trouble));
    }

    void IStateMachineOwner.Kept(SnapshotInfo snapshot)
    {
        Volatile.Read(ref _reserve)?.Check();
        Enqueue(new StatePersisted(snapshot));
    }

    void IStateMachineOwner.ReadAgain(LogIndex from, Action<IReadOnlyList<LogBatch>> found) =>
        Volatile.Read(ref _log)!.Read(from, MaxReadBytes, slice => found(slice.Batches));

    void IStateMachineOwner.Disk(Exception? trouble)
    {
        Volatile.Read(ref _reserve)?.Check();
        Enqueue(new StateHealth(trouble));
    }

    void IStateMachineOwner.Snapshots(Exception? trouble) => Enqueue(new SnapshotHealth(trouble));

    void IStateMachineOwner.Failed(Exception why) => Enqueue(new StateFailed(why));

    private void WakeUp()
    {
        if (Interlocked.Exchange(ref _woken, 1) == 0)
            Volatile.Read(ref _actor)?.Tell(Wake.Instance);
    }
}

/// <summary>A log write, and the effects that wait for it.</summary>
internal sealed class LogWrite(Persist what)
{
    public Persist What { get; } = what;

    public List<Effect> WaitingEffects { get; } = [];
}
