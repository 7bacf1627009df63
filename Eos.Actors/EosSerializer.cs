using System.ComponentModel;
using Akka.Actor;
using Akka.Configuration;
using Eos.Remoting;

namespace Eos;

/// <summary>
/// The serializer of events, snapshots and all messages but <see cref="AdminMessages"/>: looks the type or the
/// manifest up in <see cref="Manifests"/>.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class EosSerializer(ExtendedActorSystem system) : MessageSerializer(system, Manifests.Table)
{
    /// <summary>
    /// Binds every type of the table to its serializer: part of what a node's configuration falls back to.
    /// </summary>
    public static Config Bindings { get; } =
        ConfigurationFactory.ParseString(
            WriteBindings(Manifests.All.Select(m => m.Type).Except(AdminMessages.All).Append(typeof(AsProtobuf)))
                + WriteBindings(AdminMessages.All, "eos-hyperion", typeof(AdminSerializer).FullName!)
        );
}
