using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Schedules a filesystem's jobs. Reading and writing jobs have separate limits, so neither waits for the other. Only
/// one job writes a file at a time.
/// </summary>
/// <param name="inFlight">The max number of large-file jobs of each kind.</param>
internal sealed class RestoreQueue(int inFlight)
{
    /// <summary>
    /// The small-file jobs that count as one large job. They wait for syncs and replies, not the disk.
    /// </summary>
    private const int LargeJobWeight = 16;

    private readonly LinkedList<RestoreJob> _readers = new();
    private readonly LinkedList<RestoreJob> _writers = new();
    private readonly HashSet<FileId> _written = [];
    private int _reading;
    private int _writing;

    public int Waiting => _readers.Count + _writers.Count;

    /// <summary>Queues a job. Repairs go first, since the file is at risk and a user may be waiting.</summary>
    public void Add(RestoreJob job)
    {
        if (job.Task == RestoreTask.Heal)
            _writers.AddFirst(job);
        else
            (Writes(job) ? _writers : _readers).AddLast(job);
    }

    /// <summary>Returns a job to start, or null. The job counts as running until <see cref="End"/>.</summary>
    public RestoreJob? Start()
    {
        if (_reading < inFlight * LargeJobWeight && _readers.First is { Value: var reader })
        {
            _readers.RemoveFirst();
            _reading += WeightOf(reader);
            return reader;
        }

        for (var next = _writers.First; next is not null && HasCapacityFor(next.Value); next = next.Next)
        {
            if (!_written.Add(next.Value.File))
                continue;
            _writers.Remove(next);
            _writing += WeightOf(next.Value);
            return next.Value;
        }

        return null;
    }

    public void End(RestoreJob job)
    {
        if (!Writes(job))
        {
            _reading -= WeightOf(job);
            return;
        }

        _writing -= WeightOf(job);
        _written.Remove(job.File);
    }

    /// <summary>Checks the write limit. Repairs have extra capacity, since background work may be throttled.</summary>
    private bool HasCapacityFor(RestoreJob writer) =>
        _writing < (writer.Task == RestoreTask.Heal ? 2 : 1) * inFlight * LargeJobWeight;

    private static bool Writes(RestoreJob job) => job.Task is not (RestoreTask.Look or RestoreTask.Verify);

    private static int WeightOf(RestoreJob job) => job.Task == RestoreTask.Look || !job.IsLarge ? 1 : LargeJobWeight;
}
