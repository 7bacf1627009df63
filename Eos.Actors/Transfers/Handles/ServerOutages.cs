using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Notices when this server has been frozen or cut off from the cluster. Its clients may have given up on it meanwhile,
/// and written their files through other servers. Thread-safe.
/// </summary>
/// <param name="isInService">Whether the cluster has confirmed this node so recently that it counts on it.</param>
internal sealed class ServerOutages(Func<bool> isInService, IClock clock)
{
    private readonly Lock _gate = new();
    private Instant _lastInService = clock.Now;
    private Instant? _latestBegan;

    /// <summary>The last time in service before the latest outage, or null if there was none.</summary>
    public Instant? LatestBegan
    {
        get
        {
            Poll();
            lock (_gate)
                return _latestBegan;
        }
    }

    /// <summary>Returns whether the server is in service now, and records that.</summary>
    public bool Poll()
    {
        lock (_gate)
        {
            var now = clock.Now;
            if (!isInService())
            {
                _latestBegan = _lastInService;
                return false;
            }

            _lastInService = now;
            return true;
        }
    }
}
