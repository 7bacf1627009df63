using Akka.Configuration;
using Settings = Eos.Kernel.Settings;

namespace Eos.Uplinks;

/// <summary>`eos.uplink`. Silence is counted in heartbeats, so a process that stood still blames nobody.</summary>
/// <param name="Interval">Between two heartbeats.</param>
/// <param name="Silence">Intervals after which the other side counts as lost.</param>
/// <param name="Isolation">Intervals without any gateway after which a node restarts its actor system.</param>
internal sealed record UplinkSettings(TimeSpan Interval, int Silence, int Isolation)
{
    /// <param name="formation">`eos.formation`.</param>
    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static UplinkSettings From(Settings s, Settings formation)
    {
        var interval = s.Duration("heartbeat-interval");
        var silence = s.Duration("silence");
        if (interval < TimeSpan.FromMilliseconds(50) || interval > TimeSpan.FromSeconds(2))
            throw new ConfigurationException("eos.uplink.heartbeat-interval: 50ms .. 2s");
        if (silence < 3 * interval)
            throw new ConfigurationException("eos.uplink.silence: three heartbeat-intervals ..");

        var isolation = Math.Max(Intervals(formation.Duration("isolation")), Intervals(silence));
        return new UplinkSettings(interval, Intervals(silence), isolation);

        int Intervals(TimeSpan time) => (int)Math.Ceiling(time / interval);
    }
}
