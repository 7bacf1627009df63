using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>Settings of the view: `eos.views` in eos.reference.conf.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record ViewSettings
{
    public ViewSettings(TimeSpan offlineAfter, TimeSpan publishInterval)
    {
        OfflineAfter = SettingRange.Check("eos.views.offline-after", offlineAfter, TimeSpan.FromSeconds(1));
        PublishInterval = SettingRange.Check(
            "eos.views.publish-interval",
            publishInterval,
            TimeSpan.FromMilliseconds(10),
            offlineAfter,
            note: "at most offline-after"
        );
    }

    public static ViewSettings From(Settings s) => new(s.Duration("offline-after"), s.Duration("publish-interval"));

    /// <summary>The time without a report after which a filesystem is considered offline.</summary>
    public TimeSpan OfflineAfter { get; }

    /// <summary>The interval at which a changed view is published to subscribers.</summary>
    public TimeSpan PublishInterval { get; }
}
