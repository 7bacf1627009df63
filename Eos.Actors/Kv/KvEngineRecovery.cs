using System.Diagnostics;
using Eos.Raft;

namespace Eos.Kv;

/// <summary>
/// What is done after the disk has failed to store the state. What it was given since the last successful sync may be
/// lost, also when a later sync succeeds. So the file is closed, what the disk has of it is stored again, and the rest
/// is applied again from the log, which keeps it until then. Batches and questions wait meanwhile.
/// </summary>
public sealed partial class KvEngine
{
    private static readonly TimeSpan FlushPause = TimeSpan.FromMilliseconds(10);

    /// <summary>Reopens the file, and applies from the log what it lacks.</summary>
    private void ApplyAgain()
    {
        var reached = _applied;
        var awaited = _state.TakeAwaited();
        _answers.GiveDue(all: true); // they rest on the log
        do
        {
            var firm = _state.Firm;
            _state.Dispose();
            if (!Reopened())
                return;
            if (_applied < firm.Index)
                throw StateRefused.Damaged(
                    _file,
                    $"it had come to {firm.Index} and says {_applied} after its disk failed"
                );
            if (!AppliedAgain(reached))
                return;
        } while (_state.IsLost);
        foreach (var done in awaited)
            _state.WhenWritten(done);
        _owner.Disk(null);
    }

    /// <summary>
    /// Waits until the disk has stored again what is left of a state that is closed; false when the engine ends before.
    /// </summary>
    private bool Recovered()
    {
        if (!Tried(() => StateDatabase.Recover(_file, _origin, _settings)))
            return false;
        _owner.Disk(null);
        return true;
    }

    private bool Reopened() =>
        Tried(() =>
        {
            StateDatabase.Recover(_file, _origin, _settings);
            (_state, _machine, _applied) = OpenState();
        });

    private bool Tried(Action work)
    {
        while (true)
        {
            try
            {
                work();
                return true;
            }
            catch (Exception e) when (StateRefused.MayPass(e))
            {
                if (!Paused(_settings.RetryInterval))
                    return false;
            }
        }
    }

    /// <summary>
    /// False when the engine ends, or the disk has failed again and this must begin again: then <see
    /// cref="StateFile.IsLost"/> says so.
    /// </summary>
    private bool AppliedAgain(LogIndex upTo)
    {
        while (_applied < upTo && !_state.IsLost)
        {
            if (ReadAgain() is not { } batches)
                return false;
            var lost = batches.TakeWhile(batch => batch.Last <= upTo).ToList();
            if (lost.Count == 0 || lost[0].First != _applied.Next)
                throw StateRefused.Damaged(
                    _file,
                    $"it says {_applied} after its disk failed, and the log does not go back so far"
                );
            foreach (var batch in lost)
                Apply(new Batch(batch, null));
            _state.Rest();
            while (_state.IsBehind && !_state.IsLost)
            {
                if (!Paused(FlushPause))
                    return false;
                _state.Rest();
            }
        }
        return true;
    }

    /// <summary>Batches of the log after what is applied; null when the engine ends before they are there.</summary>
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

    /// <summary>False when the engine ends.</summary>
    private bool Paused(TimeSpan time)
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
