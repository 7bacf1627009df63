using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Services;

/// <summary>The settings for probing route endpoints: <c>eos.routes</c> in eos.reference.conf.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RouteSettings
{
    public RouteSettings(TimeSpan pollInterval, TimeSpan probeTimeout, int mostProbes)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(pollInterval, TimeSpan.FromMilliseconds(10));
        ArgumentOutOfRangeException.ThrowIfLessThan(probeTimeout, TimeSpan.FromMilliseconds(10));
        ArgumentOutOfRangeException.ThrowIfLessThan(mostProbes, 1, "max-probes");
        ArgumentOutOfRangeException.ThrowIfGreaterThan(mostProbes, 1000, "max-probes");
        PollInterval = pollInterval;
        ProbeTimeout = probeTimeout;
        MostProbes = mostProbes;
    }

    public static RouteSettings From(Settings s) =>
        new(s.Duration("poll-interval"), s.Duration("probe-timeout"), s.Int("max-probes"));

    /// <summary>The time between two probes of one endpoint.</summary>
    public TimeSpan PollInterval { get; }

    /// <summary>The time after which an unresponsive endpoint is considered offline.</summary>
    public TimeSpan ProbeTimeout { get; }

    /// <summary>The max number of concurrent probes.</summary>
    public int MostProbes { get; }
}
