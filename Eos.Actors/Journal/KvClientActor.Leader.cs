using Akka.Actor;
using Eos.Raft;

namespace Eos.Journal;

/// <summary>Which member is asked.</summary>
internal sealed partial class KvClientActor
{
    /// <summary>
    /// What was sent away to whoever led before, or was guessed to, may be lost with it, so it is sent again: twice
    /// does no harm.
    /// </summary>
    private void Follow(RaftNodeProtocol.LeadershipChanged change)
    {
        var before = _route.Sure;
        _route = _route.Said(change.Leader);
        if (_route.Sure is { } leader && leader != before)
            SendAgain(Open().Where(c => c.Due < TimeSpan.MaxValue));
    }

    private void SendAgain(IEnumerable<KvCall> calls)
    {
        foreach (var call in calls)
            call.Due = TimeSpan.Zero;
        _endpoints.Clear(); // a node that leads again may have been restarted
        _isDue = true;
        FlushSoon();
    }

    /// <summary>The member beside it has ended, and answers nothing more.</summary>
    private void Lose()
    {
        _own = null;
        _route = _route with { Own = null };
        SendAgain(Open());
    }

    private void Know(Serve m)
    {
        _own = m is { Own: { } id, Member: { } member } ? (id, member) : null;
        _route = LeaderRoute.None with
        {
            Own = _own?.Id,
            Members = m.Own is { } own ? [own, .. m.Members.Where(other => other != own)] : m.Members,
        };
        if (_own is { } here)
        {
            Context.Watch(here.Member);
            here.Member.Tell(new RaftNodeProtocol.FollowLeadership());
        }
        SendAgain(Open());
    }
}
