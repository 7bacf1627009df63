using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Traffic;

/// <summary>
/// Tracks a node's open transfers, and those that ended since <see cref="TrafficActor"/> last polled. Thread-safe.
/// </summary>
internal sealed class TrafficMeter(IClock clock)
{
    /// <summary>The max number of queued closes and deletions. More are dropped, as nothing is polling.</summary>
    private const int MaxWaiting = 1 << 18;

    private readonly ConcurrentDictionary<TransferAccount, bool> _open = new();
    private readonly ConcurrentQueue<(TransferAccount Account, Instant At)> _ended = new();
    private readonly ConcurrentQueue<Deletion> _deleted = new();
    private int _waiting;

    public Shaper Shaper { get; } = new(TimeProvider.System);

    public LoadHistory History { get; } = new();

    public IEnumerable<TransferAccount> Open => _open.Select(pair => pair.Key);

    /// <param name="hearsCalls">See <see cref="TransferAccount.ReportsCalls"/>.</param>
    public TransferAccount Begin(TransferContext facts, bool hearsCalls)
    {
        var account = new TransferAccount(this, facts, clock.Now) { ReportsCalls = hearsCalls };
        _open[account] = true;
        return account;
    }

    public void End(TransferAccount account)
    {
        _open.TryRemove(account, out _);
        Enqueue(_ended, (account, clock.Now));
    }

    public void Deleting(FileId file, FsId fs, ulong size, Instant written) =>
        Enqueue(_deleted, new(file, fs, size, written, clock.Now));

    public IEnumerable<(TransferAccount Account, Instant At)> TakeEnded() => Drain(_ended);

    public IEnumerable<Deletion> TakeDeleted() => Drain(_deleted);

    private void Enqueue<T>(ConcurrentQueue<T> queue, T item)
    {
        if (Interlocked.Increment(ref _waiting) <= MaxWaiting)
            queue.Enqueue(item);
        else
            Interlocked.Decrement(ref _waiting);
    }

    private IEnumerable<T> Drain<T>(ConcurrentQueue<T> queue)
    {
        for (var left = queue.Count; left > 0 && queue.TryDequeue(out var item); left--)
        {
            Interlocked.Decrement(ref _waiting);
            yield return item;
        }
    }
}

/// <summary>A replica or stripe that a filesystem has deleted.</summary>
internal sealed record Deletion(FileId File, FsId Fs, ulong Size, Instant Modified, Instant At);
