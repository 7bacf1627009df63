using Eos.Fst;
using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Schedules a filesystem's jobs. Reading and writing jobs have separate limits, so neither waits for the other. Only
/// one job writes a file at a time.
/// </summary>
/// <param name="inFlight">The max number of large-file jobs of each kind.</param>
internal sealed class ReplicaRepairQueue(int inFlight)
{
    /// <summary>
    /// The small-file jobs that count as one large job. They wait for syncs and replies, not the disk.
    /// </summary>
    private const int LargeJobWeight = 16;

    private readonly LinkedList<RestoreJob> _readers = new();
    private readonly LinkedList<RestoreJob> _writers = new();
    private readonly HashSet<FileId> _written = [];
    private readonly int[] _reading = new int[Enum.GetValues<IoClass>().Length];
    private readonly int[] _writing = new int[Enum.GetValues<IoClass>().Length];

    public int Waiting => _readers.Count + _writers.Count;

    /// <summary>Queues a job behind those that are at least as urgent.</summary>
    public void Add(RestoreJob job)
    {
        var queue = Writes(job) ? _writers : _readers;
        var previous = queue.Last;
        while (previous is not null && ClassOf(previous.Value) > ClassOf(job))
            previous = previous.Previous;

        if (previous is null)
            queue.AddFirst(job);
        else
            queue.AddAfter(previous, job);
    }

    /// <summary>Returns a job to start, or null. The job counts as running until <see cref="End"/>.</summary>
    public RestoreJob? Start()
    {
        if (_readers.First is { Value: var reader } && HasCapacityFor(reader))
        {
            _readers.RemoveFirst();
            _reading[ClassOf(reader)] += WeightOf(reader);
            return reader;
        }

        for (var next = _writers.First; next is not null && HasCapacityFor(next.Value); next = next.Next)
        {
            if (!_written.Add(next.Value.File))
                continue;
            _writers.Remove(next);
            _writing[ClassOf(next.Value)] += WeightOf(next.Value);
            return next.Value;
        }

        return null;
    }

    public void End(RestoreJob job)
    {
        if (!Writes(job))
        {
            _reading[ClassOf(job)] -= WeightOf(job);
            return;
        }

        _writing[ClassOf(job)] -= WeightOf(job);
        _written.Remove(job.File);
    }

    /// <summary>Less urgent jobs get little of a busy disk, so they count only toward twice the limit.</summary>
    private bool HasCapacityFor(RestoreJob job)
    {
        var running = Writes(job) ? _writing : _reading;
        var limit = inFlight * LargeJobWeight;
        return running.Take(ClassOf(job) + 1).Sum() < limit && running.Sum() < 2 * limit;
    }

    /// <summary>Returns the job's rank, most urgent first. Repairs that clients trigger have their class.</summary>
    private static int ClassOf(RestoreJob job) => (int)job.Grant.Capability.IoClass;

    private static bool Writes(RestoreJob job) => job.Task is not (RestoreTask.Look or RestoreTask.Verify);

    private static int WeightOf(RestoreJob job) => job.Task == RestoreTask.Look || !job.IsLarge ? 1 : LargeJobWeight;
}
