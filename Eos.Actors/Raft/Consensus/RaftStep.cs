using System.ComponentModel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>The pure transition function of a Raft member. It makes all decisions and performs no I/O.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RaftStep
{
    /// <summary>
    /// Returns the state after an input and the effects to run, in durability order. Throws if an invariant is
    /// violated, because a member must stop rather than diverge.
    /// </summary>
    public static Step Next(RaftState s, IInput input) =>
        input switch
        {
            Tick m when s.Role == RoleKind.Leader => Replication.OnTick(s, m.Now).Then(x => Snapshots.OnTick(x, m.Now)),
            Tick m => Election.OnTick(s, m.Now),
            Received m => OnMessage(s, m),
            Propose m => Replication.OnPropose(s, m),
            AskRead m => Lease.OnAskRead(s, m),
            Stored m => Follower.OnStored(s, m, m.Now),
            Applied m => Step.Create(s with { AppliedUpTo = LogIndex.Max(s.AppliedUpTo, m.UpTo) }),
            DiskFails m => s.Role == RoleKind.Leader
                ? Election.StepDown(s with { DiskBroken = true }, m.Now)
                : Step.Create(s with { DiskBroken = true }),
            DiskWorks => Step.Create(s with { DiskBroken = false }),
            ChangeMembership m => Members.OnChange(s, m),
            Transfer m => Succession.OnTransfer(s, m),
            Retire m => Succession.OnRetire(s, m),
            SnapshotMade m => Snapshots.OnMade(s, m),
            SnapshotReplaced m => Snapshots.OnReplaced(s, m),
            AttemptCoup m => Succession.OnCoup(s, m),
            SnapshotInstalled m => Snapshots.OnInstalled(s, m),
            LogRead m => Replication.OnLogRead(s, m),
            _ => throw new InvalidOperationException($"unhandled input {input.GetType().Name}"),
        };

    private static Step OnMessage(RaftState s, Received r) =>
        r.Message switch
        {
            AskPreVote m => Election.OnAskPreVote(s, r.From, m, r.Now),
            PreVote m => Election.OnPreVote(s, r.From, m, r.Now),
            AskVote m => Election.OnAskVote(s, r.From, m, r.Now),
            Vote m => Election.OnVote(s, r.From, m, r.Now),
            Append m => Follower.OnAppend(s, r.From, m, r.Now),
            Heartbeat m => Follower.OnHeartbeat(s, r.From, m, r.Now),
            Appended m => Election.Adopt(s, m.Term, r.Now).Then(x => Replication.OnAppended(x, r.From, m, r.Now)),
            Rejected m => Election.Adopt(s, m.Term, r.Now).Then(x => Replication.OnRejected(x, r.From, m, r.Now)),
            Alive m => Election.Adopt(s, m.Term, r.Now).Then(x => Replication.OnAlive(x, r.From, m, r.Now)),
            SnapshotChunk m => Snapshots.OnChunk(s, r.From, m, r.Now),
            SnapshotProgress m => Election.Adopt(s, m.Term, r.Now).Then(x => Snapshots.OnProgress(x, r.From, m, r.Now)),
            StandNow m => Election.OnStandNow(s, r.From, m, r.Now),
            AskTransfer m => Succession.OnAskTransfer(s, r.From, m, r.Now),
            _ => throw new InvalidOperationException($"unhandled message {r.Message.GetType().Name}"),
        };
}
