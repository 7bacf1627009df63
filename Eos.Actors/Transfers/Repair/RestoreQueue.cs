using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Which jobs of a filesystem run next. Jobs that read and jobs that write each have their own room, so that neither
/// waits for the other. A file is written by one job at a time.
/// </summary>
/// <param name="inFlight">Jobs of large files in each room.</param>
internal sealed class RestoreQueue(int inFlight)
{
    /// <summary>
    /// Small files wait for syncs and answers, not for the disk: so many take the room of a large one.
    /// </summary>
    private const int SmallOfLarge = 16;

    private readonly LinkedList<RestoreJob> _readers = new();
    private readonly LinkedList<RestoreJob> _writers = new();
    private readonly HashSet<FileId> _written = [];
    private int _reading;
    private int _writing;

    public int Waiting => _readers.Count + _writers.Count;

    /// <summary>A repair goes first: its file is in danger, and a user may wait for it.</summary>
    public void Add(RestoreJob job)
    {
        if (job.Task == RestoreTask.Heal)
            _writers.AddFirst(job);
        else
            (Writes(job) ? _writers : _readers).AddLast(job);
    }

    /// <summary>A job that may start; it runs until <see cref="End"/>. Null: there is none.</summary>
    public RestoreJob? Start()
    {
        if (_reading < inFlight * SmallOfLarge && _readers.First is { Value: var reader })
        {
            _readers.RemoveFirst();
            _reading += WeightOf(reader);
            return reader;
        }

        for (var next = _writers.First; next is not null && HasRoomFor(next.Value); next = next.Next)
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

    /// <summary>Repairs have room of their own beside background work, which may be slowed down.</summary>
    private bool HasRoomFor(RestoreJob writer) =>
        _writing < (writer.Task == RestoreTask.Heal ? 2 : 1) * inFlight * SmallOfLarge;

    private static bool Writes(RestoreJob job) => job.Task is not (RestoreTask.Look or RestoreTask.Verify);

    private static int WeightOf(RestoreJob job) => job.Task == RestoreTask.Look || !job.IsLarge ? 1 : SmallOfLarge;
}
