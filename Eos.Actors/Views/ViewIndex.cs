using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>Indexes the filesystems of a view, so that opens and timers never scan them all.</summary>
/// <param name="Unusual">The filesystems that need a check even if they report, and those without <c>Pulse</c>.</param>
/// <param name="ByPulse">The filesystems of each disk-only node, which time out together without a new view.</param>
internal sealed record ViewIndex(
    ImmutableDictionary<string, SpaceMembers> Spaces,
    ImmutableSortedSet<FsId> Unusual,
    ImmutableDictionary<NodePulse, ImmutableSortedSet<FsId>> ByPulse
)
{
    private static readonly ViewIndex Empty = new([], [], []);

    public static ViewIndex Of(IEnumerable<ViewState.Heard> filesystems) =>
        filesystems.Aggregate(Empty, (index, fs) => index.Change(fs.Report.Identity.Id, null, fs));

    /// <summary>Returns the index after a filesystem changed. A null state means that it is not registered.</summary>
    public ViewIndex Change(FsId id, ViewState.Heard? before, ViewState.Heard? after) =>
        new(
            SpaceMembers.Change(Spaces, before, after),
            after is null || IsNormal(after) ? Unusual.Remove(id) : Unusual.Add(id),
            before?.Pulse == after?.Pulse ? ByPulse : Move(id, before?.Pulse, after?.Pulse)
        );

    /// <summary>Checks whether a filesystem is healthy, writable and of no concern to any service.</summary>
    private static bool IsNormal(ViewState.Heard fs) =>
        fs is { Pulse: not null, IsOn: true, IsLost: false, Report: { Missing.IsEmpty: true, Broken.IsEmpty: true } }
        && fs.Report.Health
            is { Boot: FstProtocol.BootStatus.Booted, Error: Errno.None, Swept: true, IsComparing: false }
        && ViewRules.TakesWrites(fs)
        && fs.Configured[DrainStatus.StateKey] is "" or DrainStatus.NoDrain;

    private ImmutableDictionary<NodePulse, ImmutableSortedSet<FsId>> Move(FsId id, NodePulse? from, NodePulse? to)
    {
        var all = ByPulse;
        if (from is not null)
            all = all[from].Count == 1 ? all.Remove(from) : all.SetItem(from, all[from].Remove(id));
        return to is null ? all : all.SetItem(to, all.GetValueOrDefault(to, []).Add(id));
    }
}
