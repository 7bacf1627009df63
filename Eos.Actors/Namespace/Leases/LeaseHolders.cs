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
    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(500);

    private readonly IActorRefProvider _provider = ((ExtendedActorSystem)system).Provider;

    /// <summary>The monotonic clock of leases and deadlines.</summary>
    public IClock Clock { get; init; } = BootClock.Instance;

    /// <summary>Sends a request to a gateway. Returns its reply, or null after the given time.</summary>
    public Func<ICanTell, object, TimeSpan, Task<object?>> TryAsk { get; init; } = TryAskAsync;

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
        var ended = new TaskCompletionSource();
        for (var isFirst = true; IsAwaited(); isFirst = false)
        {
            _ = EndOnReplyAsync(_provider.ResolveActorRef(path), request);

            // A member that is starting, or that only runs an application, has no gateway and thus no leases.
            if (!isFirst)
                _ = EndOnReplyAsync(system.ActorSelection(path), new Identify(null));
            await ended
                .Task.WaitAsync(RetryInterval, Ambient.Time)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        bool IsAwaited() => !ended.Task.IsCompleted && Clock.Now < end && members().Contains(node);

        // A reply counts even after the next attempt has begun, because a round trip may take that long.
        async Task EndOnReplyAsync(ICanTell recipient, object message)
        {
            var reply = await TryAsk(recipient, message, NameGrant.MaxTerm).ConfigureAwait(false);
            if (reply is NameForgotten or ActorIdentity { Subject: null })
                ended.TrySetResult();
        }
    }

    private static async Task<object?> TryAskAsync(ICanTell recipient, object request, TimeSpan timeout)
    {
        try
        {
            return await recipient.Ask<object>(request, timeout).ConfigureAwait(false);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }
}
