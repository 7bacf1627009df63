using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>
/// Notices when this server has been frozen or cut off from the cluster. Its clients may have given up on it meanwhile,
/// and written their files through other servers. Thread-safe.
/// </summary>
/// <param name="isInService">Whether the cluster has confirmed this node so recently that it counts on it.</param>
internal sealed class ServerOutages(Func<bool> isInService, IClock clock)
{
    public static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(1);

    /// <summary>A longer time without a tick means that the process was frozen.</summary>
    private static readonly TimeSpan MaxTickGap = 3 * TickInterval;

    private readonly Lock _gate = new();
    private Instant? _lastTick;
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

    /// <summary>
    /// Call this every <see cref="TickInterval"/>. A server that wakes may be confirmed by the cluster before anything
    /// polls, and then only the missed ticks show the outage.
    /// </summary>
    public void Tick()
    {
        lock (_gate)
        {
            Poll();
            _lastTick = clock.Now;
        }
    }

    /// <summary>Returns whether the server is in service now, and records that.</summary>
    public bool Poll()
    {
        lock (_gate)
        {
            var now = clock.Now;
            if (now - _lastTick > MaxTickGap || !isInService())
            {
                _latestBegan = _lastInService;
                return false;
            }

            _lastInService = now;
            return true;
        }
    }
}
