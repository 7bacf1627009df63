using Akka.Actor;
using Akka.Cluster;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Hosting;

/// <summary>
/// Sends a client's messages to the <see cref="ProxyRelay"/> of a member with the role, and fails over if that member
/// is unreachable or does not respond. Replies go to the parent actor.
/// </summary>
internal sealed class ProxySender : ReceiveActor
{
    private static readonly TimeSpan FailoverTimeout = TimeSpan.FromSeconds(2);

    private readonly string _role;
    private ProxyChunks _chunks = new();
    private Address? _member;
    private Instant _lastReplyAt;
    private uint _nextMemberIndex = (uint)Cluster.Get(Context.System).SelfUniqueAddress.Uid;

    public ProxySender(string role)
    {
        _role = role;
        Receive<Outgoing>(Send);
        Receive<byte[]>(chunk =>
        {
            if (Sender.Path.Address != _member)
                return;
            _lastReplyAt = BootClock.Instance.Now;
            if (_chunks.Add(chunk) is IReply reply)
                Context.Parent.Tell(reply);
        });
    }

    public static IGatewayTransport Connect(ActorSystem system, string role) =>
        new ActorTransport(
            system,
            context => context.ActorOf(Props.Create(() => new ProxySender(role))).Tell,
            () => ValueTask.CompletedTask,
            _ =>
                ValueTask.FromResult(
                    Reachable(system, role).Count > 0
                        ? null
                        : new LinkProblem($"no member with the role '{role}' is up")
                )
        );

    private static List<Address> Reachable(ActorSystem system, string role) =>
        [
            .. Membership
                .WithRole(system, role)
                .Except(Cluster.Get(system).State.Unreachable)
                .Select(member => member.Address),
        ];

    private void Send(Outgoing outgoing)
    {
        var members = Reachable(Context.System, _role);
        if (members.Count == 0)
            return;
        var now = BootClock.Instance.Now;
        if (
            _member is null
            || !members.Contains(_member)
            || (outgoing.IsRepeated && now - _lastReplyAt > FailoverTimeout)
        )
            (_member, _lastReplyAt, _chunks) = (
                members[(int)(_nextMemberIndex++ % members.Count)],
                now,
                new ProxyChunks()
            );
        var relay = Context.ActorSelection(new RootActorPath(_member) / "system" / ProxyRelay.Name);
        foreach (var chunk in ProxyChunks.Split(outgoing.Message))
            relay.Tell(chunk, Self);
    }
}
