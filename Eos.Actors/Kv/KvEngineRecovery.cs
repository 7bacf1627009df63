using System.Diagnostics;
using Eos.Raft;

namespace Eos.Kv;

/// <summary>
/// Recovery from a disk error in the state file. Writes since the last successful sync may be lost, even if a later
/// sync succeeds. So the file is closed, its on-disk contents are rewritten, and the rest is replayed from the log,
/// which retains it. Batches and queries wait meanwhile.
/// </summary>
public sealed partial class KvEngine
{
    private static readonly TimeSpan FlushPause = TimeSpan.FromMilliseconds(10);

    /// <summary>Reopens the file and replays the missing entries from the log.</summary>
    private void ReopenAndReplay()
    {
        var reached = _applied;
        var awaited = _state.TakeAwaited();
        _answers.SendDue(all: true); // These entries are durable in the log.
        do
        {
            var firm = _state.DurablePosition;
            _state.Dispose();
            if (!TryReopen())
                return;
            if (_applied < firm.Index)
                throw StateRefused.Damaged(
                    _file,
                    $"the state had reached entry {firm.Index}, but reports entry {_applied} after a disk failure"
                );
            if (!TryReplay(reached))
                return;
        } while (_state.IsLost);
        foreach (var done in awaited)
            _state.WhenWritten(done);
        _owner.Disk(null);
    }

    /// <summary>Retries until the closed state file is rewritten. Returns false if the engine stops first.</summary>
    private bool TryRecover()
    {
        if (!RetryUntilStopped(() => StateDatabase.Recover(_file, _origin, _settings)))
            return false;
        _owner.Disk(null);
        return true;
    }

    private bool TryReopen() =>
        RetryUntilStopped(() =>
        {
            StateDatabase.Recover(_file, _origin, _settings);
            (_state, _machine, _applied) = OpenState();
        });

    private bool RetryUntilStopped(Action work)
    {
        while (true)
        {
            try
            {
                work();
                return true;
            }
            catch (Exception e) when (StateRefused.IsTransient(e))
            {
                if (!TryWait(_settings.RetryInterval))
                    return false;
            }
        }
    }

    /// <summary>
    /// Replays the log up to <c>upTo</c>. Returns false if the engine stops. It ends early if the disk fails again,
    /// which sets <see cref="StateFile.IsLost"/>.
    /// </summary>
    private bool TryReplay(LogIndex upTo)
    {
        while (_applied < upTo && !_state.IsLost)
        {
            if (ReadAgain() is not { } batches)
                return false;
            var lost = batches.TakeWhile(batch => batch.Last <= upTo).ToList();
            if (lost.Count == 0 || lost[0].First != _applied.Next)
                throw StateRefused.Damaged(
                    _file,
                    $"the state reports entry {_applied} after a disk failure, and the log no longer has the entries after it"
                );
            foreach (var batch in lost)
                Apply(new Batch(batch, null));
            _state.FlushIfDue();
            while (_state.IsBehind && !_state.IsLost)
            {
                if (!TryWait(FlushPause))
                    return false;
                _state.FlushIfDue();
            }
        }
        return true;
    }

    /// <summary>Reads the log batches after the last applied entry. Returns null if the engine stops first.</summary>
    private IReadOnlyList<LogBatch>? ReadAgain()
    {
        IReadOnlyList<LogBatch>? found = null;
        _owner.ReadAgain(_applied.Next, batches =>
        {
            lock (_gate)
            {
                found = batches;
                Monitor.Pulse(_gate);
            }
        });
        lock (_gate)
        {
            while (found is null && !_closing)
                Monitor.Wait(_gate);
            return _closing ? null : found;
        }
    }

    /// <summary>Waits for the given time. Returns false if the engine stops.</summary>
    private bool TryWait(TimeSpan time)
    {
        var begun = Stopwatch.GetTimestamp();
        lock (_gate)
        {
            while (!_closing && time - Stopwatch.GetElapsedTime(begun) is { Ticks: > 0 } left)
                Monitor.Wait(_gate, left);
            return !_closing;
        }
    }
}
