using System.Net;
using Akka.Actor;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;

namespace Eos.Host.Callers;

/// <summary>Applies the instance's current <see cref="NetworkPolicy"/> to the ports of a node. Thread-safe.</summary>
internal sealed class NetworkGuard
{
    private readonly TaskCompletionSource _received = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _redisProtected = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile NetworkPolicy _policy = NetworkPolicy.Closed;
    private volatile CancellationTokenSource _plainChanged = new();

    /// <summary>False for ports that are started on their own, which know no instance and so no policy.</summary>
    public bool EnforcesTls { get; init; }

    /// <summary>Whether the node's own settings forbid third-party copies, whatever the instance allows.</summary>
    public bool ForbidsCopies { get; init; }

    /// <summary>The proxies that may connect without TLS.</summary>
    public IReadOnlyList<IPNetwork> TrustedProxies { get; init; } = [];

    /// <summary>Whether a connection from the address that it was made to comes from this machine.</summary>
    public bool IsOwnAddressLocal { get; init; } = true;

    /// <summary>A task that completes when <see cref="AllowsPlain"/> is known. Until then, it is false.</summary>
    public Task Ready => EnforcesTls ? _received.Task : Task.CompletedTask;

    /// <summary>Whether all other machines may connect without TLS.</summary>
    public bool AllowsPlain => !EnforcesTls || _policy.AllowsPlain;

    /// <summary>A token that is canceled when <see cref="AllowsPlain"/> changes. Get it before reading that.</summary>
    public CancellationToken PlainChanged => _plainChanged.Token;

    /// <summary>A task that completes when the policy first has <see cref="NetworkPolicy.ProtectsRedis"/>.</summary>
    public Task RedisProtected => _redisProtected.Task;

    public CopyNetworks Copies => ForbidsCopies ? CopyNetworks.Off : _policy.Copies;

    public bool HasCopies => Copies != CopyNetworks.Off;

    /// <summary>Checks whether a client never needs TLS, because it is on this machine or a trusted proxy.</summary>
    /// <param name="server">The address to which the client has connected.</param>
    public bool IsExempt(IPAddress client, IPAddress server)
    {
        var address = client.IsIPv4MappedToIPv6 ? client.MapToIPv4() : client;
        return !EnforcesTls
            || IPAddress.IsLoopback(address)
            || (IsOwnAddressLocal && client.Equals(server))
            || TrustedProxies.Any(network => network.Contains(address));
    }

    /// <summary>Checks whether a web front end's <c>NAME@REALM</c> is the local user of that name.</summary>
    public bool AcceptsRealm(string realm) => _policy.AcceptsRealm(realm);

    /// <summary>Checks whether a third-party copy needs TLS for its connection to a host.</summary>
    public bool NeedsTlsTo(string host) =>
        !AllowsPlain
        && host != "localhost"
        && !(IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    /// <exception cref="EosException">ENOTSUP if copies are off, or EACCES for an anonymous client.</exception>
    public void CheckCopy(uint uid)
    {
        if (!HasCopies)
            throw new EosException(
                Errno.NotSupported,
                ForbidsCopies
                    ? "this node does not support copies from or to other servers"
                    : "third-party copies are off: an administrator allows them with 'eos network copies on'"
            );
        if (uid == VirtualIdentity.NobodyId && Copies != CopyNetworks.Any)
            throw new EosException(
                Errno.AccessDenied,
                "a third-party copy needs credentials that are mapped to a user"
            );
    }

    /// <summary>Replaces the policy. Only one thread may call this.</summary>
    public void Apply(NetworkPolicy policy)
    {
        var hasChanged = policy.AllowsPlain != _policy.AllowsPlain;
        _policy = policy;
        if (hasChanged)
        {
            var earlier = _plainChanged;
            _plainChanged = new();
            _ = earlier.CancelAsync();
        }
        if (policy.ProtectsRedis)
            _redisProtected.TrySetResult();
        _received.TrySetResult();
    }

    /// <summary>Subscribes to the configuration of the instance.</summary>
    public void Subscribe(ActorSystem system, IActorRef instance) =>
        system.ActorOf(Props.Create(() => new PolicySubscriber(this, instance)));

    private sealed class PolicySubscriber : ReceiveActor
    {
        public PolicySubscriber(NetworkGuard guard, IActorRef instance)
        {
            Receive<InstanceProtocol.Published>(published => guard.Apply(NetworkPolicy.Of(published.State)));
            instance.Tell(new InstanceProtocol.Subscribe { SkipsAccounts = true });
        }
    }
}
