using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Services;

/// <summary>Tracks the counts, rates and recent failures of one service.</summary>
/// <param name="stored">The status that the previous master stored.</param>
internal sealed class ServiceStatistics(ServiceStatus stored)
{
    private const int MaxFailures = 20;
    private const int MaxReasonLength = 400;

    /// <summary>The max number of files in back-off. Further files are retried on every pass.</summary>
    private const int MaxBackoffs = 100_000;

    private static readonly TimeSpan RateWindow = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxBackoffDelay = TimeSpan.FromHours(1);

    private readonly Queue<(Instant At, ulong Seen, ulong Bytes)> _samples = new();
    private readonly Dictionary<FileId, (Instant Until, TimeSpan Pause)> _backoffs = [];
    private readonly CopyRate _rebuilt = new(CopyRate.Rebuilt);
    private readonly CopyRate _moved = new(CopyRate.Moved);
    private ServiceStatus _status = stored;
    private ulong _seen;

    public ImmutableArray<JobNote> Failures => _status.Failures;

    public void NoteSeen() => _seen++;

    public void NoteDone(FileId file, ulong bytes, bool wasDegraded = false)
    {
        if (bytes > 0)
            (wasDegraded ? _rebuilt : _moved).Add(bytes);
        _backoffs.Remove(file);
        _status = _status with { Done = _status.Done + 1, Bytes = _status.Bytes + bytes, Failures = Without(file) };
    }

    /// <param name="isFinal">False if the job will be retried, and so does not count as failed.</param>
    public void NoteFailure(FileId file, string source, Refusal why, bool isFinal, Instant now)
    {
        var note = new JobNote(
            now.Seconds,
            file.Value,
            source,
            why.Text[..Math.Min(why.Text.Length, MaxReasonLength)],
            why.Why
        );
        _status = _status with
        {
            Failed = _status.Failed + (isFinal ? 1u : 0),
            Failures = [.. Without(file).TakeLast(MaxFailures - 1), note],
        };
    }

    /// <summary>Backs off from a file, for twice as long as the previous time.</summary>
    public void BackOff(FileId file, TimeSpan first, Instant now)
    {
        var isKnown = _backoffs.TryGetValue(file, out var last);
        if (!isKnown && _backoffs.Count >= MaxBackoffs)
            return;

        var rest = isKnown ? TimeSpan.FromTicks(Math.Min(last.Pause.Ticks * 2, MaxBackoffDelay.Ticks)) : first;
        _backoffs[file] = (now + rest, rest);
    }

    public bool IsBackingOff(FileId file, Instant now) => _backoffs.TryGetValue(file, out var last) && now < last.Until;

    public void ClearBackoffs() => _backoffs.Clear();

    /// <summary>Returns the status with the rates of the last few seconds, which are 0 when idle.</summary>
    public ServiceStatus Read(bool isRunning, Instant now)
    {
        if (!isRunning)
            _samples.Clear();
        _samples.Enqueue((now, _seen, _status.Bytes));
        while (now - _samples.Peek().At > RateWindow)
            _samples.Dequeue();

        var (at, seen, bytes) = _samples.Peek();
        var seconds = Math.Max((now - at).TotalSeconds, 0.001);
        return _status with
        {
            FileRate = Math.Round((_seen - seen) / seconds, 1),
            ByteRate = Math.Round((_status.Bytes - bytes) / seconds),
        };
    }

    public IEnumerable<KeyValuePair<string, long>> ReadCopyRates(bool isRunning, Instant now) =>
        [.. _rebuilt.Sample(isRunning, now), .. _moved.Sample(isRunning, now)];

    private ImmutableArray<JobNote> Without(FileId file) => _status.Failures.RemoveAll(note => note.File == file.Value);
}
