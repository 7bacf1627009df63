using System.Net;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Decides whether a node that keeps requests waiting is slow or lost. A node that responds as a cluster member is
/// never lost. Any other is lost once a gateway reports it offline, or after a timeout without a sign of life.
/// </summary>
/// <remarks>Time is counted in ticks, so that a client that was paused does not blame the node.</remarks>
internal sealed class NodeLivenessCheck(ILivenessSource source, DnsEndPoint endpoint, TimeSpan timeout) : IDisposable
{
    /// <summary>The ticks between two probes of a node that responds.</summary>
    private const int ProbeTicks = 2;

    private readonly CancellationTokenSource _ended = new();
    private Task _probe = Task.CompletedTask;
    private Task _query = Task.CompletedTask;
    private volatile NodeResponse _response = NodeResponse.Silent;
    private volatile bool _isOffline;
    private int _ticksSinceProbe = ProbeTicks;
    private int _silentTicks = -1;

    /// <summary>Does the work of one tick. Returns the error for the node's requests, or null to wait on.</summary>
    public Refusal? Advance(FsId fs)
    {
        var response = _response;
        _silentTicks = response == NodeResponse.Silent ? _silentTicks + 1 : 0;
        if (response == NodeResponse.Member)
            _isOffline = false;
        else if (_isOffline)
            return new(Errno.Communication, "the node is offline");
        else if (_silentTicks * DataPortWatchdog.Tick >= timeout)
            return new(Errno.TimedOut, $"the node did not respond for {timeout.TotalSeconds:0} s");
        else if (_query.IsCompleted && (_silentTicks > 0 || response == NodeResponse.OutsideCluster))
            _query = QueryAsync(fs);

        if (++_ticksSinceProbe >= ProbeTicks && _probe.IsCompleted)
        {
            _ticksSinceProbe = 0;
            _probe = ProbeAsync();
        }
        return null;
    }

    /// <summary>Cancels the probe and the query. The token source has no timer, so it needs no disposal.</summary>
    public void Dispose() => _ = _ended.CancelAsync();

    private async Task ProbeAsync()
    {
        _response = NodeResponse.Silent;
        _response = await source.ProbeAsync(endpoint, _ended.Token);
    }

    private async Task QueryAsync(FsId fs) => _isOffline = await source.IsOfflineAsync(fs, _ended.Token);
}
