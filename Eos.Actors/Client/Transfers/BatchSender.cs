using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Client;

/// <summary>
/// Sends entries to a remote filesystem in batches. Entries queue up while one batch is in flight. High-latency links
/// allow several batches in flight, so that no upload waits for two round trips.
/// </summary>
/// <param name="send">Sends a batch to its first entry's location. Throws <see cref="PeerFault"/>.</param>
internal sealed class BatchSender(
    Func<ChainGrant, ImmutableArray<ReplicaBatch.Entry>, Task<ImmutableArray<ReplicaBatch.Outcome>>> send
)
{
    private const int MaxBatchesOverLongLink = 16;

    /// <summary>The batching delay for keep messages and background data, which no user waits for.</summary>
    private static readonly TimeSpan LingerTime = TimeSpan.FromMilliseconds(10);

    private readonly Lock _lock = new();
    private readonly Queue<PendingEntry> _waiting = [];
    private readonly RoundTrips _roundTrips = new();
    private int _sending;
    private bool _isDrainScheduled;

    private bool IsFull => _sending >= (_roundTrips.AreLong ? MaxBatchesOverLongLink : 1);

    public async Task<PeerReplica> SendAsync(ChainGrant to, ReplicaBatch.Entry entry, CancellationToken cancel)
    {
        var waiting = new PendingEntry(to, entry, cancel);
        bool sends,
            plans;
        lock (_lock)
        {
            _waiting.Enqueue(waiting);
            sends = !IsFull && waiting.IsUrgent;
            plans = !_isDrainScheduled && !waiting.IsUrgent;
            _sending += sends ? 1 : 0;
            _isDrainScheduled |= plans;
        }
        if (sends)
            _ = DrainAsync();
        if (plans)
            _ = DrainLaterAsync();

        var outcome = await waiting.Done.Task.WaitAsync(cancel);
        return outcome.Why == Errno.None ? outcome.Stored : throw new PeerFault(to.Place.Fs, outcome.Why, outcome.Text);
    }

    private async Task DrainLaterAsync()
    {
        while (true)
        {
            await Task.Delay(LingerTime);
            lock (_lock)
            {
                if (IsFull && _waiting.Count > 0)
                    continue;
                _isDrainScheduled = false;
                if (_waiting.Count == 0)
                    return;
                _sending++;
            }
            await DrainAsync();
            return;
        }
    }

    private async Task DrainAsync()
    {
        for (var batch = Take(isFirst: true); batch.Count > 0; batch = Take(isFirst: false))
        {
            try
            {
                var outcomes = await _roundTrips.MeasureAsync(() =>
                    send(batch[0].To, [.. batch.Select(waiting => waiting.Entry)])
                );
                foreach (var (waiting, outcome) in batch.Zip(outcomes))
                    waiting.Done.SetResult(outcome with { Text = $"filesystem {waiting.To.Place.Fs}: {outcome.Text}" });
            }
            catch (PeerFault fault)
            {
                // After a timeout, fail the queued entries too: they would only time out again.
                lock (_lock)
                    while (fault.Why == Errno.TimedOut && _waiting.TryDequeue(out var next))
                        batch.Add(next);
                var failed = ReplicaBatch.Outcome.Of(new TransferRefusal(fault.Why, fault.Message));
                batch.ForEach(waiting => waiting.Done.SetResult(failed));
            }
            catch (Exception failure)
            {
                batch.ForEach(waiting => waiting.Done.TrySetException(failure));
            }
        }
    }

    /// <summary>Dequeues the next batch. An empty batch ends the caller's send loop.</summary>
    private List<PendingEntry> Take(bool isFirst)
    {
        lock (_lock)
        {
            var batch = new List<PendingEntry>();
            var isDue = isFirst || _waiting.Any(waiting => waiting.IsUrgent);
            for (var bytes = 0; isDue && bytes < ReplicaBatch.FullBytes && _waiting.TryDequeue(out var next); )
            {
                if (next.Cancel.IsCancellationRequested)
                    continue;
                batch.Add(next);
                bytes += next.Entry.Capability.Length + next.Entry.Bytes.Length;
            }
            _sending -= batch.Count == 0 ? 1 : 0;
            if (batch.Count == 0 && _waiting.Count > 0 && !_isDrainScheduled)
            {
                _isDrainScheduled = true;
                _ = DrainLaterAsync();
            }
            return batch;
        }
    }

    private sealed record PendingEntry(ChainGrant To, ReplicaBatch.Entry Entry, CancellationToken Cancel)
    {
        public TaskCompletionSource<ReplicaBatch.Outcome> Done { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsUrgent =>
            Entry.Settlement is { } settlement ? settlement != Settlement.Keep : !To.Capability.IsBackground;
    }
}
