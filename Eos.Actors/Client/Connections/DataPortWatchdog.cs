using System.Net;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Ends the requests that wait for the data port of a lost node. No timeout can do that, because a healthy node may
/// take minutes to sync or commit. Instead, a node is checked for as long as a request to it is late. Thread-safe.
/// </summary>
internal sealed class DataPortWatchdog : IDisposable
{
    public static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    /// <summary>The ticks after which a request is late. Most requests end sooner, and so cost no check.</summary>
    private const int LateTicks = 2;

    private readonly Lock _gate = new();
    private readonly HashSet<Wait> _waits = [];
    private readonly Dictionary<DnsEndPoint, NodeLivenessCheck> _checks = [];
    private readonly ILivenessSource _source;
    private readonly TimeSpan _timeout;
    private readonly ITimer _timer;
    private bool _isTicking;

    /// <param name="timeout">How long a node may give no sign of life while the cluster still counts on it.</param>
    public DataPortWatchdog(ILivenessSource source, TimeSpan timeout, TimeProvider time)
    {
        _source = source;
        _timeout = timeout;

        // The timer outlives the request that has created the watchdog, and must not keep its context.
        using (ExecutionContext.SuppressFlow())
            _timer = time.CreateTimer(_ => OnTick(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Watches a request until the result is disposed.</summary>
    /// <param name="fs">A filesystem of the node.</param>
    /// <param name="request">Canceled if the node is lost. Dispose of it after the result.</param>
    public Wait Watch(string host, int port, FsId fs, CancellationTokenSource request)
    {
        var wait = new Wait(this, host, port, fs, request);
        lock (_gate)
        {
            _waits.Add(wait);
            SetTicking(true);
        }
        return wait;
    }

    public void Dispose()
    {
        lock (_gate)
        {
            _timer.Dispose();
            _waits.Clear();
            EndChecks(_ => true);
        }
    }

    private void OnTick()
    {
        lock (_gate)
        {
            var late = _waits.Where(wait => wait.CountTick() >= LateTicks).ToLookup(wait => wait.Endpoint);
            EndChecks(endpoint => !late.Contains(endpoint));
            foreach (var waits in late)
            {
                if (!_checks.TryGetValue(waits.Key, out var check))
                    _checks[waits.Key] = check = new NodeLivenessCheck(_source, waits.Key, _timeout);
                if (check.Advance(waits.First().Fs) is { } loss)
                    Abort(waits.Key, loss);
            }

            // The timer is not stopped when a request ends, so that a series of requests does not restart it each time.
            SetTicking(_waits.Count > 0);
        }
    }

    private void Abort(DnsEndPoint endpoint, Refusal loss)
    {
        foreach (var wait in _waits.Where(wait => wait.Endpoint.Equals(endpoint)).ToList())
        {
            _waits.Remove(wait);
            wait.Abort(loss);
        }
        EndChecks(endpoint.Equals);
    }

    private void EndChecks(Func<DnsEndPoint, bool> isEnded)
    {
        foreach (var endpoint in _checks.Keys.Where(isEnded).ToList())
        {
            _checks[endpoint].Dispose();
            _checks.Remove(endpoint);
        }
    }

    private void SetTicking(bool isTicking)
    {
        if (_isTicking == isTicking)
            return;

        _isTicking = isTicking;
        var period = isTicking ? Tick : Timeout.InfiniteTimeSpan;
        _timer.Change(period, period);
    }

    /// <summary>A request that waits for a data port.</summary>
    internal sealed class Wait(
        DataPortWatchdog watchdog,
        string host,
        int port,
        FsId fs,
        CancellationTokenSource request
    ) : IDisposable
    {
        private volatile Refusal? _loss;
        private int _ticks;

        public DnsEndPoint Endpoint => field ??= new(host, port);

        public FsId Fs => fs;

        /// <summary>The reason why the watchdog has canceled the request, or null if it has not.</summary>
        public Refusal? Loss => _loss;

        public int CountTick() => ++_ticks;

        public void Abort(Refusal loss)
        {
            _loss = loss;
            _ = request.CancelAsync(); // The request's continuations must not run inside the watchdog's lock.
        }

        public void Dispose()
        {
            lock (watchdog._gate)
                watchdog._waits.Remove(this);
        }
    }
}
