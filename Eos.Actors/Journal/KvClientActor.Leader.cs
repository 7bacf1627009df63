using Akka.Actor;
using Eos.Raft;

namespace Eos.Journal;

/// <summary>Tracks the member to which requests are sent.</summary>
internal sealed partial class KvClientActor
{
    /// <summary>
    /// Handles a leader change. Resends the requests that went to the previous or presumed leader, since they may be
    /// lost and duplicates are harmless.
    /// </summary>
    private void HandleLeaderChange(RaftNodeProtocol.LeadershipChanged change)
    {
        var before = _route.ConfirmedLeader;
        _route = _route.OnLeaderReported(change.Leader);
        if (_route.ConfirmedLeader is { } leader && leader != before)
            SendAgain(PendingCalls().Where(c => c.Due < TimeSpan.MaxValue));
    }

    private void SendAgain(IEnumerable<KvCall> calls)
    {
        foreach (var call in calls)
            call.Due = TimeSpan.Zero;
        _endpoints.Clear(); // A re-elected leader may have been restarted.
        _isDue = true;
        FlushSoon();
    }

    /// <summary>Resends all requests after the local member has terminated.</summary>
    private void HandleLocalMemberStopped()
    {
        _localMember = null;
        _route = _route with { LocalMember = null };
        SendAgain(PendingCalls());
    }

    private void SetMembers(Serve m)
    {
        _localMember = m is { Own: { } id, Member: { } member } ? (id, member) : null;
        _route = LeaderRoute.None with
        {
            LocalMember = _localMember?.Id,
            Members = m.Own is { } own ? [own, .. m.Members.Where(other => other != own)] : m.Members,
        };
        if (_localMember is { } here)
        {
            Context.Watch(here.Member);
            here.Member.Tell(new RaftNodeProtocol.FollowLeadership());
        }
        SendAgain(PendingCalls());
    }
}
