using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>Batches this member's reads, and holds them until the Raft rules return their read index.</summary>
/// <param name="leaseHolds">
/// Checks whether the lease still holds. Called on the state machine's threads after a value has been read.
/// </param>
internal sealed class PendingReads(IStateMachine machine, Upcalls upcalls, QdbLimits limits, Func<bool> leaseHolds)
{
    private static readonly Func<bool> Confirmed = () => true;

    private readonly Dictionary<ulong, List<IReading>> _requested = [];
    private List<IReading> _gathered = [];
    private int _count;

    public bool AnyGathered => _gathered.Count > 0;

    public void Add(IReading reading)
    {
        if (_count >= limits.MaxWaiting)
        {
            reading.Refused(null, $"too many reads are waiting: {_count} (eos.qdb.max-waiting)");
            return;
        }
        _gathered.Add(reading);
        _count++;
    }

    /// <summary>Registers the collected reads under the tag of their read index request.</summary>
    public void MarkRequested(ulong tag)
    {
        _requested.Add(tag, _gathered);
        _gathered = [];
    }

    public void Serve(ReadFrom from, TimeSpan logTime)
    {
        if (!_requested.Remove(from.Tag, out var readings))
            return;
        _count -= readings.Count;
        machine.Read(from.At, logTime, readings, from.Confirmed ? Confirmed : leaseHolds, stale =>
            upcalls.Enqueue(new Upcalls.StaleReadings(stale))
        );
    }

    public bool NotTaken(NotTaken no)
    {
        if (!_requested.Remove(no.Tag, out var readings))
            return false;
        _count -= readings.Count;
        foreach (var r in readings)
            r.Refused(no.Leader, no.Why);
        return true;
    }

    /// <summary>Fails all pending reads because the member is stopping.</summary>
    public void Close(string why)
    {
        foreach (var r in _requested.Values.SelectMany(r => r).Concat(_gathered))
            r.Refused(null, why);
        _requested.Clear();
        _gathered = [];
        _count = 0;
    }
}
