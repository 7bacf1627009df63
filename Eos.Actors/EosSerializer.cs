using System.ComponentModel;
using Akka.Actor;
using Akka.Configuration;
using Eos.Remoting;

namespace Eos;

/// <summary>
/// Serializes events, snapshots and all messages except <see cref="AdminMessages"/>, using the codecs in
/// <see cref="Manifests"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EosSerializer(ExtendedActorSystem system) : MessageSerializer(system, Manifests.Table)
{
    /// <summary>The serialization bindings of all registered types, part of a node's fallback configuration.</summary>
    public static Config Bindings { get; } =
        ConfigurationFactory.ParseString(
            WriteBindings(Manifests.All.Select(m => m.Type).Except(AdminMessages.All))
                + WriteBindings(AdminMessages.All, "eos-hyperion", typeof(AdminSerializer).FullName!)
        );
}
