using Eos.Fst;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Views;

/// <summary>
/// What placement needs of one filesystem. It refers only to what the filesystems of a node share, so the seats of a
/// group are read without fetching a report from memory.
/// </summary>
/// <param name="At">When it was last heard, unless it has a pulse.</param>
/// <param name="IsReached">It has reported, and is not known to be lost.</param>
/// <param name="IsWilling">It is on, and its status allows new files.</param>
internal readonly record struct Seat(
    string Node,
    string Geotag,
    NodePulse? Pulse,
    Instant At,
    ulong Free,
    ulong Headroom,
    FsId Fs,
    bool IsReached,
    bool IsWilling,
    bool IsBooted
)
{
    public static Seat Of(ViewState.Heard fs)
    {
        var (identity, usage) = (fs.Report.Identity, fs.Report.Usage);
        return new Seat(
            identity.Node,
            identity.Geotag,
            fs.Pulse,
            fs.Pulse is null ? fs.At.GetValueOrDefault() : default,
            usage.Free,
            usage.Headroom,
            identity.Id,
            IsReached: fs.At is not null && !fs.IsLost,
            IsWilling: fs.IsOn && ViewRules.TakesWrites(fs),
            IsBooted: fs.Report.Health.Boot == FstProtocol.BootStatus.Booted
        );
    }

    /// <summary>With texts that its neighbours on the node have too.</summary>
    /// <param name="earlier">Its last seat, which has such texts; default: none.</param>
    public Seat Shared(Seat earlier) =>
        this with
        {
            Node = Node == earlier.Node ? earlier.Node : string.Intern(Node),
            Geotag = Geotag == earlier.Geotag ? earlier.Geotag : string.Intern(Geotag),
        };
}

/// <summary>Makes candidates of seats, by one configuration and at one moment.</summary>
internal sealed class CandidateRules(ViewConfiguration configuration, Instant now, TimeSpan offlineAfter)
{
    private readonly List<DisabledBranch> _disabled = DisabledBranch.All(configuration);
    private (string? Space, Strategy Strategy) _last;

    public Candidate Of(Seat seat, string space, string group)
    {
        var isWanted = seat.IsWilling && !IsDisabled(seat.Geotag, group);
        var isHeard = seat.IsReached && now - (seat.Pulse?.Last.At ?? seat.At) <= offlineAfter;
        var isWritable = isWanted && isHeard && seat.IsBooted;
        if (_last.Space != space)
            _last = (space, Strategies.Parse(configuration.SpaceKeys(space).GetValueOrDefault("scheduler.type", "")));
        return new Candidate(seat.Fs, seat.Node, seat.Geotag, space, group, isWritable, seat.Free, seat.Headroom)
        {
            IsDown = isWanted && !isHeard,
            IsAvoided = configuration.Drained.Contains(seat.Node),
            Strategy = _last.Strategy,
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
