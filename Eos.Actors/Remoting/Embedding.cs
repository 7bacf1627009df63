using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Configuration;

namespace Eos.Remoting;

/// <summary>
/// What differs when Eos runs in the actor system of an application: the names of its actors and shard types get a
/// prefix, and it stops in a shutdown phase of its own.
/// </summary>
internal static class Embedding
{
    /// <summary>The phase of the application's coordinated shutdown in which Eos stops.</summary>
    public const string StopPhase = "eos-stop";

    private const string Prefix = "eos-";

    /// <summary>Clients of released versions address this actor.</summary>
    private const string Gateway = "gateway";

    /// <summary>A released node in the same cluster must agree on the singleton and on the shard types.</summary>
    private const string Singleton = "master";

    /// <inheritdoc cref="Singleton"/>
    private static readonly string[] ShardTypes = ["dir", "ids", "mover", "configuration"];

    private static readonly ConditionalWeakTable<ActorSystem, string[]> Unprefixed = [];

    /// <summary>Call it before Eos starts.</summary>
    /// <param name="hasPeers">Whether other members of the cluster run the same instance.</param>
    public static void Begin(ActorSystem system, bool hasPeers) =>
        Unprefixed.AddOrUpdate(system, hasPeers ? [Gateway, Singleton, .. ShardTypes] : [Gateway]);

    public static bool IsEmbedded(this ActorSystem system) => Unprefixed.TryGetValue(system, out _);

    /// <summary>Whether an embedded node shares its journal with other members.</summary>
    public static bool HasEmbeddedPeers(this ActorSystem system) =>
        Unprefixed.TryGetValue(system, out var kept) && kept.Contains(Singleton);

    /// <summary>The name that one of Eos's top-level actors or shard types has in this system.</summary>
    public static string NameOf(this ActorSystem system, string name) =>
        Unprefixed.TryGetValue(system, out var kept) && !kept.Contains(name) ? Prefix + name : name;

    /// <summary>Whether a member runs a gateway. An application names the role of those that do, or all do.</summary>
    public static bool MayHaveGateway(this ActorSystem system, Member member)
    {
        var role = system.IsEmbedded() ? system.Settings.Config.GetString("eos.namespace.role") : "mgm";
        return role.Length == 0 || member.HasRole(role);
    }

    public static IActorRef StartActor(this ActorSystem system, Props props, string name) =>
        system.ActorOf(props, system.NameOf(name));

    /// <summary>Akka would silently give Eos the application's shard region of the same name.</summary>
    /// <exception cref="ConfigurationException">The application uses a name that Eos needs.</exception>
    public static void CheckNames(ActorSystem system)
    {
        var needed = Unprefixed.TryGetValue(system, out var kept) ? kept : [];
        var guardian = ((ExtendedActorSystem)system).Guardian;
        string[] taken =
        [
            .. needed
                .Except(ShardTypes)
                .Where(name => !guardian.GetChild([name]).IsNobody())
                .Select(name => $"the actor /user/{name}"),
            .. needed
                .Intersect(ShardTypes)
                .Intersect(ClusterSharding.Get(system).ShardTypeNames)
                .Select(name => $"the shard type '{name}'"),
        ];
        if (taken.Length > 0)
            throw new ConfigurationException(
                $"the application has {string.Join(" and ", taken)}, which Eos needs: choose another name, or call "
                    + "EosOptions.UseRaft, with which Eos takes no names"
            );
    }
}
