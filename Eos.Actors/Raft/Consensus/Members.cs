using System.ComponentModel;
using Eos.Kernel;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>
/// Membership changes, one member at a time (Raft thesis §4.1–4.2). A membership takes effect as soon as it is in the
/// log.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Members
{
    private const string NoQuorum = "membership update blocked, new cluster would not have an up-to-date quorum";
    private const string OnLeader = "cannot perform membership changes on current leader";

    public static Step OnChange(RaftState s, ChangeMembership ask)
    {
        if (s.Lead is not { } lead)
            return Step.Create(s, new NotTaken(ask.Tag, s.Leader, "not leading"));
        // Until an entry of this term is committed, changes from two terms could overlap (thesis §4.1, erratum).
        if (s.Committed < lead.ServesFrom)
            return No("leader has not committed an entry of its term yet");
        if (s.Memberships[^1].At > s.Committed)
            return No($"the current membership epoch has not been committed yet: {s.Membership.Epoch}");
        var now = s.Membership;
        var member = ask.Member;
        switch (ask.Change)
        {
            case Change.AddObserver:
                if (now.Knows(member))
                    return No("node is already part of the cluster");
                return Append(s, ask, now with { Observers = now.Observers.Add(member) });
            case Change.Promote:
                if (!now.Observers.Contains(member))
                    return No($"{member} is not an observer");
                if (!CaughtUp(s, member, ask.Now))
                    return No("membership update blocked, observer is not up-to-date");
                return Append(
                    s,
                    ask,
                    now with
                    {
                        Observers = now.Observers.Remove(member),
                        Voters = now.Voters.Add(member),
                    }
                );
            case Change.Demote:
                if (!now.Voters.Contains(member))
                    return No($"{member} is not a full node");
                if (member == s.Self)
                    return No(OnLeader);
                if (now.Voters.Count == 1)
                    return No("the last full node cannot be demoted");
                if (!LeavesQuorum(s, member, ask.Now))
                    return No(NoQuorum);
                return Append(
                    s,
                    ask,
                    now with
                    {
                        Voters = now.Voters.Remove(member),
                        Observers = now.Observers.Add(member),
                    }
                );
            default:
                if (!now.Knows(member))
                    return No($"{member} is neither an observer nor a full node.");
                if (member == s.Self)
                    return No(OnLeader);
                if (now.Voters.Contains(member) && now.Voters.Count == 1)
                    return No("the last full node cannot be removed");
                if (now.Voters.Contains(member) && !LeavesQuorum(s, member, ask.Now))
                    return No(NoQuorum);
                return Append(
                    s,
                    ask,
                    now with
                    {
                        Voters = now.Voters.Remove(member),
                        Observers = now.Observers.Remove(member),
                    }
                );
        }

        Step No(string why) => Step.Create(s, new NotTaken(ask.Tag, s.Self, why));
    }

    /// <summary>
    /// Checks that a majority of the remaining voters is up to date; otherwise the change might never commit.
    /// </summary>
    private static bool LeavesQuorum(RaftState s, MemberId without, Instant now)
    {
        var rest = s.Membership.Voters.Remove(without);
        return rest.Count(m => m == s.Self || CaughtUp(s, m, now)) > rest.Count / 2;
    }

    private static bool CaughtUp(RaftState s, MemberId member, Instant now) =>
        s.Lead!.Peers.TryGetValue(member, out var p)
        && now - p.Contact < s.Settings.ElectionMax
        && p.Match + s.Settings.PromoteWithin >= s.Log.Last.Index;

    private static Step Append(RaftState s, ChangeMembership ask, Membership next)
    {
        var numbered = next with { Epoch = s.Membership.Epoch + 1 };
        var step = Replication.AppendOwn(
            WithPeers(s, numbered, ask.Now),
            1,
            BatchKind.Membership,
            default,
            numbered,
            ask.Now
        );
        return step with { Effects = step.Effects.Insert(0, new Taken(ask.Tag)) };
    }

    private static RaftState WithPeers(RaftState s, Membership next, Instant now)
    {
        var lead = s.Lead!;
        var peers = lead.Peers;
        foreach (var gone in peers.Keys.Where(m => !next.Knows(m)))
            peers = peers.Remove(gone);
        foreach (var come in next.All.Where(m => m != s.Self && !peers.ContainsKey(m)))
            peers = peers.Add(come, Progress.Unknown(s.Log.Last.Index.Next, now));
        return s with { Lead = lead with { Peers = peers } };
    }

    /// <summary>Discards the memberships that a committed membership has superseded.</summary>
    public static RaftState Settle(RaftState s)
    {
        var settled = s.Memberships.Count(x => x.At <= s.Committed);
        return settled <= 1 ? s : s with { Memberships = s.Memberships.RemoveRange(0, settled - 1) };
    }

    /// <summary>Steps down if a committed change has removed this leader from the voters (thesis §4.2.2).</summary>
    public static Step LeaveIfRemoved(RaftState s, Instant now) =>
        s.Lead is not null && !s.IsVoter && s.Memberships[^1].At <= s.Committed
            ? Election.StepDown(s, now)
            : Step.Create(s);
}
