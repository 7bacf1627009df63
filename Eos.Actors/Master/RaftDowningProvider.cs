using System.ComponentModel;
using Akka.Actor;
using Akka.Cluster;
using Settings = Eos.Kernel.Settings;

namespace Eos.Master;

/// <summary>
/// An <c>akka.cluster.downing-provider-class</c> that downs a member when its session in the metadata store expires.
/// Every node in the cluster must hold a session. No removal margin is needed, because a shard starts elsewhere only
/// once its lease is free.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RaftDowningProvider : IDowningProvider
{
    private readonly FormationSettings _settings;

    /// <param name="cluster">Unused. Akka passes it to every provider.</param>
    public RaftDowningProvider(ActorSystem system, Cluster cluster)
    {
        _settings = FormationSettings.From(
            new Settings(system.Settings.Config, "eos.formation"),
            new Settings(system.Settings.Config, "eos.namespace")
        );
        _ = cluster;
    }

    public TimeSpan DownRemovalMargin => TimeSpan.Zero;

    public Props DowningActorProps => RaftDowning.Props(_settings);
}
