using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Raft;

/// <summary>
/// The durable log state that a member reports. It only ever advances, so a member that reports an older state has lost
/// files or was restored from an old copy.
/// </summary>
/// <param name="Folder">A random id of the member's folder, generated when its log was created.</param>
/// <param name="Epoch">The epoch of the newest membership known to the member or to the receiver.</param>
/// <param name="Term">The term on the member's disk.</param>
/// <param name="Last">The last entry on the member's disk.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
[Wire("raft-trace")]
public sealed partial record MemberTrace(
    [Field(1)] string Folder,
    [Field(2)] ulong Epoch,
    [Field(3)] Term Term,
    [Field(4)] LogPosition Last
)
{
    private const string Remedy =
        ". A member that has lost data must not vote: restore the right folder, or remove the member from the group (raft-remove-member), start it on an empty folder and add it again (raft-add-observer)";

    /// <summary>
    /// Returns an error if the member has lost data since an earlier trace, or null. A new folder is valid with a newer
    /// membership, because the member was then removed and added again.
    /// </summary>
    public string? Against(MemberTrace before)
    {
        if (Folder != before.Folder)
            return Epoch > before.Epoch ? null : $"its folder has been replaced by a different one{Remedy}";
        if (Term < before.Term)
            return $"its log is at term {Term}, but had reached term {before.Term}: its folder was replaced by an old copy{Remedy}";
        if (Last.CompareTo(before.Last) < 0)
            return $"its log ends at entry {Last.Index} of term {Last.Term}, but it had entry {before.Last.Index} of term {before.Last.Term}: its folder was replaced by an old copy{Remedy}";
        return null;
    }
}

/// <summary>Holds the latest trace of each peer, and persists enough to detect data loss after a restart.</summary>
/// <param name="traces">The traces read from disk.</param>
/// <param name="store">Persists a member's trace, or deletes it if the trace is null.</param>
internal sealed class MemberTraces(
    IEnumerable<KeyValuePair<MemberId, MemberTrace>> traces,
    Action<MemberId, MemberTrace?> store
)
{
    private readonly Dictionary<MemberId, MemberTrace> _known = new(traces);
    private Membership? _kept;

    public MemberTrace? Find(MemberId member) => _known.GetValueOrDefault(member);

    /// <summary>Returns the reason to reject the trace that a member reports, or null if it is valid.</summary>
    /// <param name="isMet">
    /// Whether the sending actor is already known. A running actor can't lose its files, so an older trace from it is
    /// only a reordered message.
    /// </param>
    /// <param name="acknowledged">The state that the member must at least have.</param>
    public string? Validate(MemberId member, MemberTrace told, bool isMet, MemberTrace? acknowledged)
    {
        if (isMet && Find(member)?.Folder == told.Folder)
            return null;
        return acknowledged is null ? null : told.Against(acknowledged);
    }

    /// <summary>Records a member's trace, unless a newer one from the same folder has already arrived.</summary>
    /// <param name="epoch">The epoch of the newest membership known to this member.</param>
    public void Record(MemberId member, MemberTrace told, ulong epoch)
    {
        var known = Find(member);
        if (known?.Folder == told.Folder && told.Against(known) is not null)
            return;
        var trace = _known[member] = told with { Epoch = Math.Max(epoch, told.Epoch) };
        if (known is null || (known.Folder, known.Epoch, known.Term) != (trace.Folder, trace.Epoch, trace.Term))
            store(member, trace);
    }

    /// <summary>
    /// Deletes the traces of former members, so that they may rejoin with any folder. Keeps those which show that the
    /// given membership is outdated.
    /// </summary>
    public void RetainOnly(Membership members)
    {
        if (ReferenceEquals(members, _kept))
            return;
        _kept = members;
        foreach (
            var gone in _known.Keys.Where(m => !members.Knows(m) && !members.IsSupersededAt(_known[m].Epoch)).ToList()
        )
        {
            _known.Remove(gone);
            store(gone, null);
        }
    }
}
