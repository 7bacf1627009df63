using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Views;

/// <summary>The filesystems of a view, sorted so that no open and no timer has to look through all of them.</summary>
/// <param name="Unusual">Those that need a look although they may be heard, and those without a pulse.</param>
/// <param name="ByPulse">All of them fall silent together, and without a new view.</param>
internal sealed record ViewIndex(
    ImmutableDictionary<string, SpaceMembers> Spaces,
    ImmutableSortedSet<FsId> Unusual,
    ImmutableDictionary<NodePulse, ImmutableSortedSet<FsId>> ByPulse
)
{
    private static readonly ViewIndex Empty = new([], [], []);

    public static ViewIndex Of(IEnumerable<ViewState.Heard> filesystems) =>
        filesystems.Aggregate(Empty, (index, fs) => index.Change(fs.Report.Identity.Id, null, fs));

    /// <summary>After one filesystem has changed. Null: it is not registered.</summary>
    public ViewIndex Change(FsId id, ViewState.Heard? before, ViewState.Heard? after) =>
        new(
            SpaceMembers.Change(Spaces, before, after),
            after is null || IsNormal(after) ? Unusual.Remove(id) : Unusual.Add(id),
            before?.Pulse == after?.Pulse ? ByPulse : Move(id, before?.Pulse, after?.Pulse)
        );

    /// <summary>While its node is heard it takes files, and neither services nor health have a word on it.</summary>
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
