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
        var lease = s.Duration("lease", TimeSpan.FromSeconds(1));
        return new MasterSettings(
            lease,
            s.Duration("retry-interval", TimeSpan.FromMilliseconds(10), lease / 4, "at most a quarter of lease"),
            s.Duration("move-timeout", TimeSpan.FromSeconds(1)),
            s.Duration("leave-timeout", TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(5)),
            s.Int("log-lines", 1, 100_000),
            raft.Real("clock-drift")
        );
    }
}
