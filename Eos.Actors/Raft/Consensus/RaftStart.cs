using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>Builds a member's initial Raft state from its log and state machine, which must be consistent.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RaftStart
{
    /// <summary>Returns the initial membership from the settings; empty if this member waits to be added.</summary>
    public static Membership Founders(MemberId self, ImmutableArray<MemberId> members) =>
        members.IsEmpty ? Membership.FromVoters([self])
        : members.Contains(self) ? Membership.FromVoters(members)
        : Membership.FromVoters([]);

    /// <summary>Creates the Raft state of a starting member.</summary>
    /// <param name="folder">The directory of the log and state files, for error messages.</param>
    /// <exception cref="RaftLogRefused">One of the files is outdated, or they belong to different members.</exception>
    public static RaftState CreateState(
        MemberId self,
        RaftSettings settings,
        RaftLogContents log,
        SnapshotInfo opened,
        Membership founders,
        ulong seed,
        Instant now,
        string folder
    )
    {
        var needsSnapshot = opened.Position.Index < log.View.Base.Index && HasPeers(log);
        if (!needsSnapshot)
            Compare(log, opened.Position, folder);
        var view = log.View.StartAfter(
            opened.Position.Index > log.View.Last.Index ? opened.Position : LogPosition.Start
        );
        var known = opened.Position.Index > LogIndex.None && !needsSnapshot;
        var first = needsSnapshot ? Membership.FromVoters([]) : founders;
        var memberships = ImmutableArray
            .Create(known ? (opened.Position.Index, opened.Membership) : (LogIndex.None, first))
            .AddRange(log.Memberships.Where(m => m.At > opened.Position.Index && m.At <= view.Last.Index));
        var logTime = opened.LogTime > log.LogTime ? opened.LogTime : log.LogTime;
        var state = RaftState.Start(
            self,
            settings,
            log.Term,
            log.Vote,
            view,
            known ? opened : null,
            memberships,
            opened.Position.Index,
            logTime,
            seed,
            now
        );
        var peerEpoch = log.Traces.Select(trace => trace.Value.Epoch).DefaultIfEmpty().Max();
        return state with { NeedsSnapshot = needsSnapshot, PeerEpoch = peerEpoch };
    }

    /// <summary>Checks whether an empty state can be rebuilt from the local log or from another member.</summary>
    internal static bool CanRebuildState(RaftLogContents log) =>
        HasPeers(log) || (log.View.Base.Index == LogIndex.None && log.View.Last.Index > LogIndex.None);

    private static bool HasPeers(RaftLogContents log) => !log.Traces.IsEmpty;

    /// <summary>
    /// Checks that the state is not ahead of the log, unless a snapshot replaced it just before a crash, and that the
    /// log starts no later than the state ends.
    /// </summary>
    /// <exception cref="RaftLogRefused">The files do not match.</exception>
    internal static void Compare(RaftLogContents log, LogPosition state, string folder)
    {
        var view = log.View;
        if (state.Index > view.Last.Index && log.Expected != state)
            throw Refused(
                $"the state has applied entry {state.Index}, but the log ends at {view.Last.Index}: the log has "
                    + "lost entries that this member acknowledged"
            );
        if (state.Index < view.Base.Index)
            throw Refused(
                $"the state ends at entry {state.Index}, but the log begins after {view.Base.Index}: the state has lost applied entries"
            );
        if (state.Index <= view.Last.Index && !view.Has(state))
            throw Refused(
                $"entry {state.Index} has term {state.Term} in the state, but term {view.TermAt(state.Index)} in the log: the files belong to different members"
            );

        RaftLogRefused Refused(string what) =>
            new(
                $"the Raft log {Path.Combine(folder, "log.db")} and the state {Path.Combine(folder, "state.db")}",
                $"do not match: {what}",
                $". Restore the correct files if you have them{RaftLogRefused.DamageRemedy}"
            )
            {
                IsDamage = true,
            };
    }
}
