using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Configuration;

namespace Eos.Remoting;

/// <summary>
/// Supports running Eos in an application's actor system, where the names of its actors and shard types get a prefix
/// and it stops in its own shutdown phase.
/// </summary>
internal static class Embedding
{
    /// <summary>The phase of the application's coordinated shutdown in which Eos stops.</summary>
    public const string StopPhase = "eos-stop";

    private const string Prefix = "eos-";

    /// <summary>The gateway's name, which gets no prefix because released clients address it.</summary>
    private const string Gateway = "gateway";

    /// <summary>A singleton or shard type name that released nodes in the same cluster must agree on.</summary>
    private const string Singleton = "master";

    /// <inheritdoc cref="Singleton"/>
    private static readonly string[] ShardTypes = ["dir", "ids", "mover", "configuration"];

    private static readonly ConditionalWeakTable<ActorSystem, string[]> Unprefixed = [];

    /// <summary>Marks an actor system as embedding Eos. Must be called before Eos starts.</summary>
    /// <param name="hasPeers">Whether other members of the cluster run the same instance.</param>
    public static void Begin(ActorSystem system, bool hasPeers) =>
        Unprefixed.AddOrUpdate(system, hasPeers ? [Gateway, Singleton, .. ShardTypes] : [Gateway]);

    public static bool IsEmbedded(this ActorSystem system) => Unprefixed.TryGetValue(system, out _);

    /// <summary>Checks whether an embedded node shares its journal with other members.</summary>
    public static bool HasEmbeddedPeers(this ActorSystem system) =>
        Unprefixed.TryGetValue(system, out var kept) && kept.Contains(Singleton);

    /// <summary>Returns the name that a top-level actor or shard type of Eos has in this system.</summary>
    public static string NameOf(this ActorSystem system, string name) =>
        Unprefixed.TryGetValue(system, out var kept) && !kept.Contains(name) ? Prefix + name : name;

    /// <summary>Checks whether a member has the gateway role. If no role is set, all members qualify.</summary>
    public static bool MayHaveGateway(this ActorSystem system, Member member)
    {
        var role = system.IsEmbedded() ? system.Settings.Config.GetString("eos.namespace.role") : "mgm";
        return role.Length == 0 || member.HasRole(role);
    }

    public static IActorRef StartActor(this ActorSystem system, Props props, string name) =>
        system.ActorOf(props, system.NameOf(name));

    /// <summary>Checks for name conflicts, since Akka would silently reuse the application's shard region.</summary>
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
                $"the application has {string.Join(" and ", taken)}, which Eos needs: choose another name, or call EosOptions.UseRaft, which avoids the conflict"
            );
    }
}
