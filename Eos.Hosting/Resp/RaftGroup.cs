using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kv;
using Eos.Raft;
using static Eos.Kv.KvProtocol;
using static Eos.Raft.RaftNodeProtocol;

namespace Eos.Host.Resp;

/// <summary>Provides access to the Raft group through this node's member.</summary>
/// <param name="machine">The member's state machine, for stale reads that bypass the leader.</param>
internal sealed class RaftGroup(IActorRef member, IStateMachine machine, RaftAdmin admin) : IGroup
{
    private volatile LeadershipChanged _leadership = new(default, null, MemberEndpoints.None, false);
    private volatile GroupView _view = new(false, null);

    public GroupView View => _view;

    /// <summary>The callback that receives the messages published by log entries, in log order.</summary>
    public Action<ImmutableArray<Publication>>? Published { get; set; }

    /// <summary>Updates the view after a change of leadership.</summary>
    public void OnLeadershipChanged(LeadershipChanged leadership)
    {
        _leadership = leadership;
        _view = new GroupView(leadership.Serves, leadership.Serves ? null : FindRedisEndpoint(leadership.Leader));
    }

    public void Write(ImmutableArray<Request> requests, IGroupCall call) => Submit(new UserCommands(requests), call);

    public void Clear(ReadOnlyMemory<byte> from, ClearBounds max, IGroupCall call) =>
        Submit(new ClearKeys(from, max.Rows, max.Bytes), call);

    public void Read(ImmutableArray<Request> requests, bool stale, IGroupQuestion call)
    {
        var reading = new KvReading(new UserReads(requests), fate => CompleteCall(call, fate), call);
        if (stale)
            machine.Read(LogIndex.None, TimeSpan.Zero, [reading], static () => true, static _ => { });
        else
            member.Tell(new RaftNodeProtocol.Ask([reading]), ActorRefs.NoSender);
    }

    public Task<Reply> AdministerAsync(Request request, CancellationToken connection) =>
        admin.RunAsync(request, connection);

    public Task<ClusterView> ClusterAsync(CancellationToken connection) => admin.ClusterAsync(connection);

    private void Submit(IEntry entry, IGroupCall call) =>
        member.Tell(new Submit([new KvSubmission(entry, fate => CompleteCall(call, fate))]), ActorRefs.NoSender);

    private void CompleteCall(IGroupCall call, KvFate fate)
    {
        switch (fate)
        {
            case { Kind: KvFateKind.Done, Outcome: Outcome outcome }:
                if (!outcome.Published.IsEmpty)
                    Published?.Invoke(outcome.Published);
                call.Done(outcome.Replies);
                break;
            case { Kind: KvFateKind.Done, Outcome: Replies replies }:
                call.Done(replies.Values);
                break;
            case { Kind: KvFateKind.Refused }:
                call.Refused(FindRedisEndpoint(fate.Leader));
                break;
            default:
                call.Unknown();
                break;
        }
    }

    /// <summary>Returns the leader's Redis endpoint, or null if it is unknown or this member is the leader.</summary>
    private string? FindRedisEndpoint(MemberId? leader)
    {
        var known = _leadership;
        return
            leader is { } who && who == known.Leader && !known.Serves && known.Endpoints.Redis is { Length: > 0 } redis
            ? redis
            : null;
    }
}

/// <summary>Subscribes to a member's leadership changes, and passes them to a callback.</summary>
internal sealed class LeadershipListener : ReceiveActor
{
    private readonly IActorRef _member;

    public LeadershipListener(IActorRef member, Action<LeadershipChanged> heard)
    {
        _member = member;
        Receive<LeadershipChanged>(m => heard(m));
    }

    protected override void PreStart() => _member.Tell(new FollowLeadership());
}
