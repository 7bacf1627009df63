using Akka.Actor;
using static Eos.Raft.RaftNodeProtocol;
using static Eos.Raft.RaftProtocol;

namespace Eos.Raft;

/// <summary>Tracks pending requests for membership and leadership changes, and replies to their senders.</summary>
internal sealed class MemberRequests(IActorRef self)
{
    /// <summary>The point at which a request is complete.</summary>
    public enum Until
    {
        /// <summary>The change has started.</summary>
        Taken,

        /// <summary>The change's log entry is committed.</summary>
        Committed,

        /// <summary>This member is no longer the leader.</summary>
        Succeeded,
    }

    private readonly Dictionary<ulong, (IActorRef Asker, Until Until)> _pending = [];
    private readonly List<(LogIndex At, IActorRef Asker)> _awaitingCommit = [];
    private readonly List<IActorRef> _retiring = [];

    public void Add(ulong tag, IActorRef asker, Until until) => _pending.Add(tag, (asker, until));

    /// <param name="last">The last index of the log, including the request's entry.</param>
    public void Taken(ulong tag, LogIndex last)
    {
        if (!_pending.Remove(tag, out var a))
            return;
        switch (a.Until)
        {
            case Until.Committed:
                _awaitingCommit.Add((last, a.Asker));
                break;
            case Until.Succeeded:
                _retiring.Add(a.Asker);
                break;
            default:
                a.Asker.Tell(new Done(), self);
                break;
        }
    }

    public void NotTaken(NotTaken no)
    {
        if (_pending.Remove(no.Tag, out var a))
            a.Asker.Tell(new NotDone(no.Leader, no.Why, Unknown: false), self);
    }

    public void Committed(LogIndex upTo) => Reply(r => r.At <= upTo, new Done());

    public void Lost(LogIndex above)
    {
        Reply(r => r.At > above, new NotDone(null, "the leadership was lost", Unknown: true));
        ReplyToRetiring(new Done());
    }

    /// <summary>Fails retire requests if the successor did not take over in time. Called after each round.</summary>
    public void CheckHandOver(RaftState state)
    {
        if (state.Lead is { Successor: null })
            ReplyToRetiring(new NotDone(state.Self, "no other full node became leader in time", Unknown: false));
    }

    /// <summary>Fails all pending requests because the member is stopping.</summary>
    public void Close(string why)
    {
        foreach (var (asker, _) in _pending.Values)
            asker.Tell(new NotDone(null, why, Unknown: false), self);
        _pending.Clear();
        Reply(_ => true, new NotDone(null, why, Unknown: true));
        ReplyToRetiring(new NotDone(null, why, Unknown: false));
    }

    private void ReplyToRetiring(object answer)
    {
        _retiring.ForEach(asker => asker.Tell(answer, self));
        _retiring.Clear();
    }

    private void Reply(Predicate<(LogIndex At, IActorRef Asker)> which, object answer)
    {
        foreach (var (_, asker) in _awaitingCommit.FindAll(which))
            asker.Tell(answer, self);
        _awaitingCommit.RemoveAll(which);
    }
}
