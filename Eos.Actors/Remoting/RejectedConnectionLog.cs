using System.Collections.Concurrent;
using Akka.Event;
using Eos.Kernel;

namespace Eos.Remoting;

/// <summary>Logs rejected connections. Peers retry every second, so identical lines are rate-limited.</summary>
internal sealed class RejectedConnectionLog(ILoggingAdapter log, IClock clock)
{
    /// <summary>The max number of remembered lines. At this limit, all are cleared and may be logged again.</summary>
    private const int MaxRemembered = 1000;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, Instant> _loggedAt = new();

    /// <param name="other">A description of the peer, including the direction of the connection.</param>
    public void Write(string other, string reason)
    {
        var line = $"no connection with {other}: {reason}";
        var now = clock.Now;
        if (_loggedAt.TryGetValue(line, out var last) && now - last < Interval)
            return;
        if (_loggedAt.Count >= MaxRemembered)
            _loggedAt.Clear();
        _loggedAt[line] = now;
        log.Warning("{0}", line);
    }
}
