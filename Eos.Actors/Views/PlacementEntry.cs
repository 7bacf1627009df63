using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Views;

/// <summary>
/// The placement data of one filesystem. It references only objects shared by a node's filesystems, so scanning a group
/// does not load any report from memory.
/// </summary>
/// <param name="ReportedAt">The time of the last report. Unused if <c>Pulse</c> is set.</param>
/// <param name="IsReachable">Whether the filesystem has reported and is not marked as lost.</param>
/// <param name="AllowsNewFiles">Whether the filesystem is on and its status allows new files.</param>
internal readonly record struct PlacementEntry(
    string Node,
    string Geotag,
    NodeLiveness? Liveness,
    Instant ReportedAt,
    ulong Free,
    ulong Headroom,
    FsId Fs,
    bool IsReachable,
    bool AllowsNewFiles,
    bool IsBooted,
    bool IsBooting,
    Suspicion Suspicion,
    uint PendingCalls,
    bool IsHere,
    ulong Device
)
{
    public static PlacementEntry Of(ViewState.Heard fs)
    {
        var (identity, usage) = (fs.Report.Identity, fs.Report.Usage);
        return new PlacementEntry(
            identity.Node,
            identity.Geotag,
            fs.Liveness,
            fs.Liveness is null ? fs.At.GetValueOrDefault() : default,
            usage.Free,
            usage.Headroom,
            identity.Id,
            IsReachable: fs.At is not null && !fs.IsLost,
            AllowsNewFiles: fs.IsOn && ViewRules.AcceptsWrites(fs),
            IsBooted: fs.Report.Health.Boot == FstProtocol.BootStatus.Booted,
            IsBooting: fs.Report.Health.Boot == FstProtocol.BootStatus.Booting,
            fs.Report.Health.Suspicion,
            PendingCalls: fs.Report.Load.Running + fs.Report.Load.Queued,
            fs.IsHere,
            usage.Device
        );
    }

    /// <summary>Returns a copy with interned strings, which the filesystems of a node share.</summary>
    /// <param name="earlier">The filesystem's previous value, whose strings are interned, or <c>default</c>.</param>
    public PlacementEntry WithInternedStrings(PlacementEntry earlier) =>
        this with
        {
            Node = Node == earlier.Node ? earlier.Node : string.Intern(Node),
            Geotag = Geotag == earlier.Geotag ? earlier.Geotag : string.Intern(Geotag),
        };
}

/// <summary>Creates placement candidates for one view and one point in time.</summary>
internal sealed class CandidateRules(ViewState view, Instant now, TimeSpan offlineAfter)
{
    private readonly List<DisabledBranch> _disabled = DisabledBranch.All(view.Configuration);
    private (string? Space, Strategy Strategy, SpaceExtent Extent) _last;

    public Candidate Of(PlacementEntry seat, string space, string group)
    {
        var configuration = view.Configuration;
        var isWanted = seat.AllowsNewFiles && !IsDisabled(seat.Geotag, group);
        var isHeard = seat.IsReachable && now - (seat.Liveness?.Last.At ?? seat.ReportedAt) <= offlineAfter;
        var isWritable = isWanted && isHeard && seat.IsBooted;
        if (_last.Space != space)
        {
            var strategy = Strategies.Parse(configuration.SpaceKeys(space).GetValueOrDefault("scheduler.type", ""));
            _last = (space, strategy, view.ExtentOf(space));
        }

        return new Candidate(seat.Fs, seat.Node, seat.Geotag, space, group, isWritable, seat.Free, seat.Headroom)
        {
            IsDown = isWanted && (!isHeard || seat.IsBooting),
            IsAvoided =
                configuration.Drained.Contains(seat.Node) || seat.Suspicion is not (Suspicion.None or Suspicion.Slow),
            IsSuspect = seat.Suspicion != Suspicion.None,
            PendingCalls = seat.PendingCalls,
            IsHere = seat.IsHere,
            Device = seat.Device,
            Strategy = _last.Strategy,
            Extent = _last.Extent,
        };
    }

    private bool IsDisabled(string geotag, string group)
    {
        foreach (var branch in _disabled)
        {
            if (branch.Includes(geotag, group))
                return true;
        }

        return false;
    }
}
