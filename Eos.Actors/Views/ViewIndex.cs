using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>Indexes the filesystems of a view, so that opens and timers never scan them all.</summary>
/// <param name="NeedingAttention">
/// The filesystems that need a check even if they report, and those without <c>Pulse</c>.
/// </param>
/// <param name="ByLiveness">The filesystems of each disk-only node, which time out together without a new view.</param>
internal sealed record ViewIndex(
    ImmutableDictionary<string, SpaceMembers> Spaces,
    ImmutableSortedSet<FsId> NeedingAttention,
    ImmutableDictionary<NodeLiveness, ImmutableSortedSet<FsId>> ByLiveness
)
{
    private static readonly ViewIndex Empty = new([], [], []);

    public static ViewIndex Of(IEnumerable<ViewState.Heard> filesystems) =>
        filesystems.Aggregate(Empty, (index, fs) => index.Change(fs.Report.Identity.Id, null, fs));

    /// <summary>Returns the index after a filesystem changed. A null state means that it is not registered.</summary>
    public ViewIndex Change(FsId id, ViewState.Heard? before, ViewState.Heard? after) =>
        new(
            SpaceMembers.Change(Spaces, before, after),
            after is null || IsNormal(after) ? NeedingAttention.Remove(id) : NeedingAttention.Add(id),
            before?.Liveness == after?.Liveness ? ByLiveness : Move(id, before?.Liveness, after?.Liveness)
        );

    /// <summary>Checks whether a filesystem is healthy, writable and of no concern to any service.</summary>
    private static bool IsNormal(ViewState.Heard fs) =>
        fs is { Liveness: not null, IsOn: true, IsLost: false, Report: { Missing.IsEmpty: true, Broken.IsEmpty: true } }
        && fs.Report.Health
            is { Boot: FstProtocol.BootStatus.Booted, Error: Errno.None, Swept: true, IsComparing: false }
        && !fs.Report.Health.IsSuspect
        && ViewRules.AcceptsWrites(fs)
        && fs.Configured[DrainStatus.StateKey] is "" or DrainStatus.NoDrain;

    private ImmutableDictionary<NodeLiveness, ImmutableSortedSet<FsId>> Move(
        FsId id,
        NodeLiveness? from,
        NodeLiveness? to
    )
    {
        var all = ByLiveness;
        if (from is not null)
            all = all[from].Count == 1 ? all.Remove(from) : all.SetItem(from, all[from].Remove(id));
        return to is null ? all : all.SetItem(to, all.GetValueOrDefault(to, []).Add(id));
    }
}
