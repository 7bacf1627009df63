using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>
/// The settings for tracking the instance configuration: <c>eos.configuration</c> in eos.reference.conf.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record InstanceSettings
{
    public InstanceSettings(TimeSpan pollInterval, TimeSpan changeTimeout, int logSize)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(pollInterval, TimeSpan.FromMilliseconds(10));
        ArgumentOutOfRangeException.ThrowIfLessThan(changeTimeout, TimeSpan.FromMilliseconds(100));
        ArgumentOutOfRangeException.ThrowIfLessThan(logSize, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(logSize, 10_000);
        PollInterval = pollInterval;
        ChangeTimeout = changeTimeout;
        LogSize = logSize;
    }

    public static InstanceSettings From(Settings s) =>
        new(s.Duration("poll-interval"), s.Duration("change-timeout"), s.Int("log-size"));

    /// <summary>The interval between polls of the configuration's version.</summary>
    public TimeSpan PollInterval { get; }

    /// <summary>The timeout for storing a change.</summary>
    public TimeSpan ChangeTimeout { get; }

    /// <summary>The number of changes that the change log retains.</summary>
    public int LogSize { get; }
}
