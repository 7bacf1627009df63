using System.Collections.Immutable;
using Eos.Instance;
using Eos.Kernel;
using Eos.Views;

namespace Eos.Services;

/// <summary>Holds the context in which background services plan their jobs.</summary>
/// <param name="Absent">
/// The filesystems that are out of service, including those known only to an earlier master.
/// </param>
internal sealed record ServiceContext(
    LocationEvaluator Places,
    InstanceState Instance,
    ImmutableArray<FsId> Absent,
    ServiceSettings Settings
)
{
    private readonly Lazy<Dictionary<string, int>> _groupSizes = new(() =>
        Places.View.Filesystems.Values.CountBy(fs => fs.Report.Identity.Group).ToDictionary()
    );

    public ViewState View => Places.View;

    public Instant Now => Places.Now;

    /// <summary>The time since which each absent filesystem has been offline.</summary>
    public ImmutableDictionary<FsId, Instant> OfflineSince { get; init; } = ImmutableDictionary<FsId, Instant>.Empty;

    public DeletionPause DeletionPause { get; init; } = DeletionPause.None;

    public bool IsOn(string key) => ServiceKeys.IsOn(Instance, key);

    public int Number(string key) => (int)(ServiceKeys.Number(Instance, key) ?? 0);

    /// <summary>Returns the spaces in which a setting is on.</summary>
    public IEnumerable<string> SpacesWith(string key) =>
        View.Configuration.Spaces.Keys.Where(space => View.Configuration.IsOn(space, key));

    public double Number(string space, string key) => SpaceKeys.NumberOf(View.Configuration, space, key);

    /// <summary>Returns a limit that an operator has set, or null for 0, which follows the number of disks.</summary>
    public int? Limit(string key) => Number(key) is > 0 and var limit ? limit : null;

    /// <inheritdoc cref="Limit(string)"/>
    public int? Limit(string space, string key) => Number(space, key) is > 0 and var limit ? (int)limit : null;

    public int GroupSize(string group) => _groupSizes.Value.GetValueOrDefault(group);

    /// <summary>Returns the number of replicas and stripes that a filesystem last reported.</summary>
    public ulong FilesOn(FsId fs) => View.Filesystems.GetValueOrDefault(fs)?.Report.Usage.Replicas ?? 0;
}
