using Akka.Configuration;
using Settings = Eos.Kernel.Settings;

namespace Eos.Uplinks;

/// <summary>The <c>eos.uplink</c> settings. Timeouts count heartbeats, so a paused process times out no peer.</summary>
/// <param name="Interval">The time between two heartbeats.</param>
/// <param name="SilenceIntervals">The number of intervals after which a peer is considered lost.</param>
/// <param name="IsolationIntervals">The intervals without a gateway before a node restarts its actor system.</param>
internal sealed record UplinkSettings(TimeSpan Interval, int SilenceIntervals, int IsolationIntervals)
{
    /// <param name="formation">The <c>eos.formation</c> section.</param>
    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static UplinkSettings From(Settings s, Settings formation)
    {
        var interval = s.Duration("heartbeat-interval", TimeSpan.FromMilliseconds(50), TimeSpan.FromSeconds(2));
        var silence = s.Duration("silence", 3 * interval, note: "three times heartbeat-interval");

        var isolation = Math.Max(Intervals(formation.Duration("isolation")), Intervals(silence));
        return new UplinkSettings(interval, Intervals(silence), isolation);

        int Intervals(TimeSpan time) => (int)Math.Ceiling(time / interval);
    }
}
