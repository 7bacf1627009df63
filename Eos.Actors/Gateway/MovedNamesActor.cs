using System.Collections.Immutable;
using Akka.Actor;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Gateway;

/// <summary>
/// Removes the names of directories that other gateways have moved from the path cache. A request that follows the move
/// would otherwise read or write the moved directory by its old path.
/// </summary>
internal sealed class MovedNamesActor : ReceiveActor
{
    private const string Name = "moved-names";

    public MovedNamesActor(PathCache cache, IClock clock) =>
        Receive<NameMoved>(moved =>
        {
            cache.ForgetMoved(moved.Source, moved.Name, clock.Now);
            cache.ForgetMoved(moved.Target, moved.NewName, clock.Now);
            Sender.Tell(new NameForgotten());
        });

    /// <summary>Starts the child of a gateway, and connects the cache to those of the other gateways.</summary>
    public static void Start(IActorContext gateway, PathCache cache, GatewayParts parts)
    {
        var path = gateway.ActorOf(Props.Create(() => new MovedNamesActor(cache, parts.Clock)), Name).Path;
        var system = gateway.System;
        cache.AnnounceAsync = moved => AskAllAsync(system, path, parts.OtherGateways(), moved, cache.TimeToLive);
    }

    /// <param name="timeout">The time after which the cache of a silent gateway has expired.</param>
    private static async Task AskAllAsync(
        ActorSystem system,
        ActorPath path,
        ImmutableArray<Address> nodes,
        NameMoved moved,
        TimeSpan timeout
    )
    {
        if (timeout == TimeSpan.Zero)
            return;

        Task replies = Task.WhenAll(
            nodes.Select(node => system.ActorSelection(path.ToStringWithAddress(node)).Ask(moved, timeout))
        );
        await replies.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
