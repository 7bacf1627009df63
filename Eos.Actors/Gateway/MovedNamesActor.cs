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

    /// <summary>Starts the child of a gateway.</summary>
    public static void Start(IActorContext gateway, PathCache cache, IClock clock) =>
        gateway.ActorOf(Props.Create(() => new MovedNamesActor(cache, clock)), Name);

    /// <summary>Waits until each other gateway has answered, or its cache has expired.</summary>
    /// <param name="worker">The context of a child of this node's gateway.</param>
    public static async Task AnnounceAsync(IActorContext worker, GatewayParts parts, NameMoved moved)
    {
        var timeout = parts.Settings.PathCacheTtl;
        if (timeout == TimeSpan.Zero)
            return;

        var path = worker.Parent.Path / Name;
        Task replies = Task.WhenAll(
            parts
                .OtherGateways()
                .Select(node => worker.System.ActorSelection(path.ToStringWithAddress(node)).Ask(moved, timeout))
        );
        await replies.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
