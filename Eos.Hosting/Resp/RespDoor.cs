using System.Collections.Immutable;
using System.ComponentModel;
using Akka.Actor;
using Akka.Event;
using Eos.Kernel;
using Eos.Kv;
using Eos.Raft;
using Settings = Eos.Kernel.Settings;

namespace Eos.Host.Resp;

/// <summary>
/// The Redis endpoint of a node. The port opens before the Raft member starts, so that the member can advertise it.
/// Until the member is attached, requests fail with "unavailable".
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RespDoor : IAsyncDisposable
{
    private readonly ActorSystem _system;
    private readonly RespServer _server;
    private readonly DeferredGroup _group;

    private RespDoor(ActorSystem system, RespServer server, DeferredGroup group)
    {
        _system = system;
        _server = server;
        _group = group;
    }

    /// <summary>The port that the endpoint listens on.</summary>
    public int Port => _server.Port;

    /// <summary>Opens the port that is configured in <c>eos.resp</c>.</summary>
    /// <exception cref="IOException">The port is in use.</exception>
    public static Task<RespDoor> OpenAsync(ActorSystem system) =>
        OpenAsync(system, RespSettings.From(new Settings(system.Settings.Config, "eos.resp")));

    internal static async Task<RespDoor> OpenAsync(ActorSystem system, RespSettings settings)
    {
        var group = new DeferredGroup();
        var server = await RespServer
            .StartAsync(
                settings,
                group,
                SystemClock.Instance,
                Logging.GetLogger(system, "redis-door"),
                CancellationToken.None
            )
            .ConfigureAwait(false);
        return new RespDoor(system, server, group);
    }

    /// <summary>Starts passing requests to this node's Raft member.</summary>
    /// <param name="machine">The member's state machine, which must be a <see cref="KvEngine"/>.</param>
    /// <param name="folder">The folder that holds the member's files.</param>
    public void Serve(IActorRef member, IStateMachine machine, string folder)
    {
        var facts = new RaftAdminContext(folder, SystemClock.Instance.Now.ToDateTimeOffset().UtcDateTime, () =>
            _server.Monitors.Count
        );
        var group = new RaftGroup(
            member,
            machine,
            new RaftAdmin(member, (KvEngine)machine, facts, SystemClock.Instance)
        )
        {
            Published = _server.Publish,
        };
        _system.ActorOf(Props.Create(() => new LeadershipListener(member, group.OnLeadershipChanged)));
        _group.Attach(group);
    }

    /// <summary>Closes the port and every connection.</summary>
    public ValueTask DisposeAsync() => _server.DisposeAsync();

    /// <summary>Rejects all requests until the real group is set, and then forwards them.</summary>
    private sealed class DeferredGroup : IGroup
    {
        private static readonly GroupView NoLeader = new(false, null);
        private volatile IGroup? _inner;

        public GroupView View => _inner?.View ?? NoLeader;

        public void Attach(IGroup group) => _inner = group;

        public void Write(ImmutableArray<Request> requests, IGroupCall call)
        {
            if (_inner is { } group)
                group.Write(requests, call);
            else
                call.Refused(null);
        }

        public void Clear(ReadOnlyMemory<byte> from, ClearBounds max, IGroupCall call)
        {
            if (_inner is { } group)
                group.Clear(from, max, call);
            else
                call.Refused(null);
        }

        public void Read(ImmutableArray<Request> requests, bool stale, IGroupQuestion call)
        {
            if (_inner is { } group)
                group.Read(requests, stale, call);
            else
                call.Refused(null);
        }

        public Task<Reply> AdministerAsync(Request request, CancellationToken connection) =>
            _inner?.AdministerAsync(request, connection)
            ?? Task.FromResult<Reply>(new Reply.ErrorReply(RespErrors.Unavailable));

        public Task<ClusterView> ClusterAsync(CancellationToken connection) =>
            _inner?.ClusterAsync(connection) ?? Task.FromResult(ClusterView.Nobody);
    }
}
