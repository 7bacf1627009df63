using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Scheduling;

/// <summary>
/// Decides when a file needs a <see cref="Fill"/>, and how its copies change with one. Has no side effects.
/// </summary>
internal static class FillPolicy
{
    /// <summary>The max number of fills of a file. Beyond it, the oldest log is given up.</summary>
    public const int MaxFills = 32;

    /// <summary>The max size of a changing file that may be copied in vain, because it takes only a moment.</summary>
    public const ulong MaxBytesToRisk = 16 << 20;

    /// <summary>How long after an update a file is expected to be updated again.</summary>
    private static readonly TimeSpan QuietTime = TimeSpan.FromMinutes(10);

    /// <summary>
    /// Checks whether a copy of the file's current version would probably be outdated when it is complete.
    /// </summary>
    public static bool IsChanging(FileRecord file, Instant now) =>
        !file.Content.Fills.IsEmpty || (file.Content.Generation > 0 && now - file.Times.Changed < QuietTime);

    /// <summary>Returns the min copies to write: two replicas if present, or one spare stripe.</summary>
    public static int MinCopies(LayoutId layout, int places) =>
        layout.IsCoded ? layout.Needed + 1 : Math.Min(2, places);

    /// <inheritdoc cref="MinCopies(LayoutId, int)"/>
    public static int MinCopies(Content content) =>
        MinCopies(content.Layout, content.Locations.Union(content.StaleCopies.Select(copy => copy.Fs)).Count());

    /// <summary>Checks whether the file has the redundancy that updates need only together with its fills.</summary>
    public static bool NeedsFills(Content content) =>
        !content.Fills.IsEmpty && content.Locations.Length < MinCopies(content);

    /// <summary>
    /// Checks whether a fill's log adds redundancy to these locations. That of a moved stripe does not.
    /// </summary>
    public static bool AddsCopy(Fill fill, IEnumerable<FsId> locations) =>
        fill.Stripe is null || !locations.Any(fs => fs == fill.Replaces);

    /// <summary>Makes a fill the active one. Earlier ones stay while their logs have the only redundancy.</summary>
    public static Content Start(Content content, Fill fill)
    {
        if (content.ActiveFill is not { } last || !NeedsFills(content))
            return content with { Fills = [fill] };

        // The last target may have completed its copy, which has then taken the updates instead of its log.
        ImmutableArray<StaleCopy> stale = [new(last.Target, fill.Basis.Open)];
        return content with
        {
            Fills =
                last.Basis == fill.Basis
                    ? [.. content.Fills[..^1], fill with { Stale = [.. stale.Union(last.Stale)] }]
                    : [.. content.Fills.TakeLast(MaxFills - 1), fill with { Stale = stale }],
        };
    }

    /// <summary>Returns the copies after an update that the active fill has logged.</summary>
    /// <param name="updated">The locations that have applied the update.</param>
    /// <param name="before">The open whose data the update has changed.</param>
    public static Content AfterLoggedUpdate(Content content, ImmutableArray<FsId> updated, OpenId before)
    {
        var fill = content.ActiveFill!;
        var isNeeded = updated.Length < MinCopies(content);
        var stale = content.Locations.Except(updated).Where(fs => isNeeded || fs == fill.Target);
        return WithActive(
            content,
            fill with
            {
                Stale = fill.Stale.AddRange(stale.Select(fs => new StaleCopy(fs, before))),
            }
        ) with
        {
            Locations = updated,
        };
    }

    public static Content WithActive(Content content, Fill fill) =>
        content with
        {
            Fills = content.Fills.SetItem(content.Fills.Length - 1, fill),
        };

    /// <summary>Makes the target of the active fill a location, and ends all fills.</summary>
    public static Content Complete(Content content)
    {
        var fill = content.ActiveFill!;
        var locations = content.Locations.Remove(fill.Target).Add(fill.Target);
        // A replica that was to be moved stays if another has been left behind meanwhile.
        var isStillNeeded = fill.Stripe is null && !fill.Stale.IsEmpty && locations.Length <= content.Layout.Stripes;
        return content with
        {
            Locations = isStillNeeded ? locations : locations.RemoveAll(fs => fs == fill.Replaces),
            Fills = [],
        };
    }
}
