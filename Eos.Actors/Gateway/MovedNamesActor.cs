using Akka.Actor;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;

namespace Eos.Gateway;

/// <summary>
/// Gives up the gateway's leases on the names that directories recall. It confirms a recall once the commands that were
/// addressed by those names have been answered, or can no longer be applied.
/// </summary>
internal sealed class MovedNamesActor : ReceiveActor
{
    public MovedNamesActor(PathCache cache) =>
        Receive<NameMoved>(moved =>
        {
            var commands = cache.Recall(moved);
            if (commands.Count == 0)
                Sender.Tell(new NameForgotten());
            else
                _ = AwaitAsync(commands, cache.Leases).PipeTo(Sender, success: () => new NameForgotten());
        });

    /// <summary>Starts the child of a gateway.</summary>
    public static void Start(IActorContext gateway, PathCache cache) =>
        gateway.ActorOf(Props.Create(() => new MovedNamesActor(cache)), NameMoved.Recipient);

    private static async Task AwaitAsync(List<CommandPin> commands, NameLeases leases)
    {
        foreach (var pin in commands)
        {
            while (!pin.Released.IsCompleted && pin.Deadline - leases.Now is var left && left > TimeSpan.Zero)
            {
                // A timer drops fractions of a millisecond, so the loop would spin through the last one.
                var wait = pin.Released.WaitAsync(left + TimeSpan.FromMilliseconds(1), Ambient.Time);
                await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
