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
        PollInterval = SettingRange.Check(
            "eos.configuration.poll-interval",
            pollInterval,
            TimeSpan.FromMilliseconds(10)
        );
        ChangeTimeout = SettingRange.Check(
            "eos.configuration.change-timeout",
            changeTimeout,
            TimeSpan.FromMilliseconds(100)
        );
        LogSize = SettingRange.Check("eos.configuration.log-size", logSize, 1, 10_000);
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
