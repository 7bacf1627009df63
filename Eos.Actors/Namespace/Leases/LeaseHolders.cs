using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>Identifies the gateways that lease names, and recalls their leases. Thread-safe.</summary>
/// <param name="gatewayName">The name of the gateway's actor, whose children send the requests.</param>
/// <param name="members">
/// Returns the cluster members that may have a gateway, whether they are reachable or not. A node is removed only after
/// its session has ended, and its leases end with that session.
/// </param>
internal sealed class LeaseHolders(ActorSystem system, string gatewayName, Func<ImmutableArray<Address>> members)
{
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(250);

    private readonly IActorRefProvider _provider = ((ExtendedActorSystem)system).Provider;

    /// <summary>The monotonic clock of leases and deadlines.</summary>
    public IClock Clock { get; init; } = BootClock.Instance;

    /// <summary>Returns the node of the gateway that has sent a request, or null for any other sender.</summary>
    public Address? GatewayOf(IActorRef? sender)
    {
        if (sender?.Path is not { Depth: 3 } path || path.Parent.Name != gatewayName)
            return null;
        return path.Address.HasLocalScope ? _provider.DefaultAddress : path.Address;
    }

    /// <summary>Completes when no gateway can use the recalled names any more.</summary>
    public Task RecallAsync(DirectoryId directory, NameRecall recall)
    {
        var request = recall.RequestOf(directory);
        return Task.WhenAll(members().Select(node => RecallAsync(node, request, recall.EndFor(node))));
    }

    private async Task RecallAsync(Address node, NameMoved request, Instant end)
    {
        var path = new RootActorPath(node) / "user" / gatewayName / NameMoved.Recipient;
        while (Clock.Now < end && members().Contains(node))
        {
            if (await TryAskAsync(_provider.ResolveActorRef(path), request).ConfigureAwait(false) is NameForgotten)
                return;

            // A member that is starting, or that only runs an application, has no gateway and thus no leases.
            var probe = TryAskAsync(system.ActorSelection(path), new Identify(null));
            if (await probe.ConfigureAwait(false) is ActorIdentity { Subject: null })
                return;
        }
    }

    /// <returns>The reply, or null after a timeout.</returns>
    private static async Task<object?> TryAskAsync(ICanTell recipient, object request)
    {
        try
        {
            return await recipient.Ask<object>(request, RetryInterval).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
