using System.ComponentModel;
using Akka.Configuration;
using Settings = Eos.Kernel.Settings;

namespace Eos.Master;

/// <summary>Holds the settings of the master role: <c>eos.master</c>.</summary>
/// <param name="Lease">The duration of the master lease.</param>
/// <param name="Retry">The interval for polling the lease and for retrying an unanswered renewal.</param>
/// <param name="MoveTimeout">How long <c>ns master NODE</c> waits for the node to become master.</param>
/// <param name="LeaveTimeout">How long a stopping node waits for the role to be released.</param>
/// <param name="LogLines">The number of lines kept for <c>ns master --log</c>.</param>
/// <param name="ClockDrift">The Raft group's setting for how much slower a clock may run, as a fraction.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record MasterSettings(
    TimeSpan Lease,
    TimeSpan Retry,
    TimeSpan MoveTimeout,
    TimeSpan LeaveTimeout,
    int LogLines,
    double ClockDrift
)
{
    /// <exception cref="ConfigurationException">A value is out of range.</exception>
    public static MasterSettings From(Settings s, Settings raft)
    {
        var settings = new MasterSettings(
            s.Duration("lease"),
            s.Duration("retry-interval"),
            s.Duration("move-timeout"),
            s.Duration("leave-timeout"),
            s.Int("log-lines"),
            raft.Real("clock-drift")
        );
        if (settings.Lease < TimeSpan.FromSeconds(1))
            throw new ConfigurationException("eos.master.lease: 1s ..");
        if (settings.Retry < TimeSpan.FromMilliseconds(10) || settings.Retry > settings.Lease / 4)
            throw new ConfigurationException("eos.master.retry-interval: 10ms .. a quarter of eos.master.lease");
        if (settings.MoveTimeout < TimeSpan.FromSeconds(1))
            throw new ConfigurationException("eos.master.move-timeout: 1s ..");
        if (settings.LeaveTimeout < TimeSpan.FromMilliseconds(10) || settings.LeaveTimeout > TimeSpan.FromSeconds(5))
            throw new ConfigurationException("eos.master.leave-timeout: 10ms .. 5s");
        if (settings.LogLines is < 1 or > 100_000)
            throw new ConfigurationException("eos.master.log-lines: 1 .. 100000");
        return settings;
    }
}
