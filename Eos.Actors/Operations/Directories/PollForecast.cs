using Eos.Kernel;

namespace Eos.Operations;

/// <summary>
/// Predicts the directories that polls are about to read, since each client repeats its poll after a fixed interval.
/// They can then be read in batches, which wake other nodes less often. Thread-safe.
/// </summary>
internal sealed class PollForecast
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(30);

    /// <summary>How long before and after its expected time a poll counts as due.</summary>
    public static readonly TimeSpan Margin = TimeSpan.FromSeconds(5);

    private const int MaxExpected = 200_000,
        MaxBatch = 512;

    private readonly Lock _lock = new();
    private readonly Queue<(DirectoryId Directory, Instant At)> _expected = new();

    /// <summary>Records that a poll has read a directory.</summary>
    public void Add(DirectoryId directory, Instant now)
    {
        lock (_lock)
        {
            if (_expected.Count < MaxExpected)
                _expected.Enqueue((directory, now + Interval));
        }
    }

    /// <summary>Removes the reads that are due, and returns their directories.</summary>
    /// <param name="isCachedAt">Checks whether the cache will still have a directory at a time.</param>
    public HashSet<DirectoryId> TakeDue(Instant now, Func<DirectoryId, Instant, bool> isCachedAt)
    {
        var due = new HashSet<DirectoryId>();
        lock (_lock)
        {
            while (due.Count < MaxBatch && _expected.TryPeek(out var next) && next.At <= now + Margin)
            {
                _expected.Dequeue();
                if (next.At + Margin > now && !isCachedAt(next.Directory, next.At + Margin))
                    due.Add(next.Directory);
            }
        }
        return due;
    }
}
