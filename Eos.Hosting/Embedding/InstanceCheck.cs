using Akka.Actor;

namespace Eos.Hosting;

/// <summary>
/// Keeps two instances from serving one application. Members with new data folders create an instance while all others
/// are down, because they cannot know of the first. Each member that starts therefore compares its cluster id.
/// </summary>
internal static class InstanceCheck
{
    private const string Name = "eos-instance-check";

    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Answers other members from now on, and returns those whose node has another cluster id.</summary>
    public static async Task<List<Address>> FindForeignAsync(
        ActorSystem system,
        string role,
        string cluster,
        CancellationToken cancel
    )
    {
        // Of two members that start together, at least one finds the other's actor.
        ((ExtendedActorSystem)system).SystemActorOf(Props.Create(() => new Responder(cluster)), Name);
        await Membership.WaitUntilUpAsync(system, cancel);

        var members = Membership.WithRole(system, role).ConvertAll(member => member.Address);
        var answers = await Task.WhenAll(members.Select(member => AskAsync(system, member, cancel)));
        return [.. members.Where((_, index) => answers[index] is { } other && other != cluster)];
    }

    /// <summary>Returns a member's cluster id, or null if it does not answer.</summary>
    private static async Task<string?> AskAsync(ActorSystem system, Address member, CancellationToken cancel)
    {
        try
        {
            return await system
                .ActorSelection(new RootActorPath(member) / "system" / Name)
                .Ask<string>("cluster", AskTimeout, cancel);
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    private sealed class Responder : ReceiveActor
    {
        public Responder(string cluster) => Receive<string>(_ => Sender.Tell(cluster));
    }
}
