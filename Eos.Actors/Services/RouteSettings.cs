using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Services;

/// <summary>The settings for probing route endpoints: <c>eos.routes</c> in eos.reference.conf.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RouteSettings
{
    public RouteSettings(TimeSpan pollInterval, TimeSpan probeTimeout, int mostProbes)
    {
        PollInterval = SettingRange.Check("eos.routes.poll-interval", pollInterval, TimeSpan.FromMilliseconds(10));
        ProbeTimeout = SettingRange.Check("eos.routes.probe-timeout", probeTimeout, TimeSpan.FromMilliseconds(10));
        MostProbes = SettingRange.Check("eos.routes.max-probes", mostProbes, 1, 1000);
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
