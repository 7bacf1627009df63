using System.Collections.Concurrent;
using Akka.Event;
using Eos.Kernel;

namespace Eos.Remoting;

/// <summary>
/// Logs refused connections. Systems try again each second, so the same line comes once in a while only.
/// </summary>
internal sealed class RefusalLog(ILoggingAdapter log, IClock clock)
{
    /// <summary>More callers than this are forgotten, and logged again.</summary>
    private const int MaxRemembered = 1000;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, Instant> _told = new();

    /// <param name="other">The other side, and who has called whom.</param>
    public void Tell(string other, string reason)
    {
        var line = $"no connection with {other}: {reason}";
        var now = clock.Now;
        if (_told.TryGetValue(line, out var last) && now - last < Interval)
            return;
        if (_told.Count >= MaxRemembered)
            _told.Clear();
        _told[line] = now;
        log.Warning("{0}", line);
    }
}
