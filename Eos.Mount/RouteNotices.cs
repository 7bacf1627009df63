using Eos.Client;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>Logs which instance has a routed path, because a program gets only the errno.</summary>
internal sealed class RouteNotices(Action<string> log, IClock clock)
{
    /// <summary>The min time between two lines about the same instance.</summary>
    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, Instant> _loggedAt = [];

    public void Add(RoutedException routed)
    {
        // A rule that redirects after a failure leaves the program with that failure.
        if (routed.Why != Errno.Remote)
            return;

        var instance = $"{routed.To.Host}:{routed.To.Port}";
        if (_loggedAt.TryGetValue(instance, out var last) && clock.Now - last < Interval)
            return;

        _loggedAt[instance] = clock.Now;
        var subject = routed.To.Path.Length > 0 ? PlainText.OneLine(routed.To.Path) : "this mount's requests";
        log($"the instance at {instance} serves {subject}; mount that instance instead");
    }
}
