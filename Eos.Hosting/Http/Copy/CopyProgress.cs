using System.Globalization;
using System.Net;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>The progress of a third-party copy. The transfer updates it, and one monitor reads it.</summary>
internal sealed class CopyProgress(CopySettings settings, Instant start) : IProgress<long>
{
    private readonly TaskCompletionSource _begun = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private (Instant At, long Bytes) _lastChange = (start, 0);
    private (Instant At, long Bytes) _lastRateCheck = (start, 0);
    private long _bytes;
    private volatile bool _isCommitting;
    private volatile bool _awaitsChecksum;

    /// <summary>A task that completes when both sides have accepted the copy.</summary>
    public Task Begun => _begun.Task;

    public long Bytes => Interlocked.Read(ref _bytes);

    public void Report(long value)
    {
        Interlocked.Exchange(ref _bytes, value);
        _begun.TrySetResult();
    }

    /// <summary>Stops the stall checks once all bytes have arrived. The commit has its own timeout.</summary>
    public void BeginCommit() => _isCommitting = true;

    /// <summary>Suspends the stall checks while the remote server computes a checksum.</summary>
    /// <returns>How long to wait for the checksum.</returns>
    public TimeSpan BeginChecksum(bool isRequired)
    {
        _awaitsChecksum = true;
        return isRequired ? settings.ChecksumTimeout : settings.Timeout;
    }

    public void EndChecksum() => _awaitsChecksum = false;

    /// <summary>Returns the reason to abort the copy, or null. The rate is measured over twice the timeout.</summary>
    public string? CheckForStall(Instant now)
    {
        var bytes = Bytes;
        if (_isCommitting)
            return null;
        if (_awaitsChecksum)
            _lastChange = _lastRateCheck = (now, bytes);
        if (bytes != _lastChange.Bytes)
            _lastChange = (now, bytes);
        if (now - _lastChange.At >= settings.Timeout)
            return $"no data was transferred for {settings.Timeout.TotalSeconds:0} s";

        var time = now - _lastRateCheck.At;
        if (time < 2 * settings.Timeout)
            return null;
        var moved = Math.Abs(bytes - _lastRateCheck.Bytes); // A redirect restarts a push, so the count can drop.
        _lastRateCheck = (now, bytes);
        return moved < settings.MinRate * time.TotalSeconds
            ? $"the transfer rate was less than {settings.MinRate} bytes a second for {time.TotalSeconds:0} s"
            : null;
    }

    /// <summary>Formats the performance marker that FTS and davix read.</summary>
    public string Marker(Instant now, IPEndPoint? remote) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"Perf Marker\nTimestamp: {now.Seconds}\nStripe Index: 0\nStripe Bytes Transferred: {Bytes}\n"
                + $"Total Stripe Count: 1\n{(remote is null ? "" : $"RemoteConnections: tcp:{remote}\n")}End\n"
        );
}
