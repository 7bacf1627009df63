using System.ComponentModel;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Configuration;
using Akka.Serialization;
using Eos.Wire;

namespace Eos.Remoting;

/// <summary>Serializes the message types in a manifest table, and rejects all others.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class MessageSerializer : SerializerWithStringManifest
{
    /// <summary>The serializer id, which accompanies every message and event. Must never change.</summary>
    public const int Id = 1953;

    /// <summary>The type name by which Akka loads the serializer.</summary>
    private const string Name = "Eos.EosSerializer";

    private static readonly ConditionalWeakTable<ActorSystem, ManifestTable> Tables = [];
    private readonly ManifestTable _messages;

    /// <summary>Called by Akka when the actor system starts, before any message is sent.</summary>
    protected MessageSerializer(ExtendedActorSystem system, ManifestTable messages)
        : base(system)
    {
        _messages = messages;
        Tables.AddOrUpdate(system, messages);
    }

    public override int Identifier => Id;

    /// <summary>Returns the Eos message types that an actor system can serialize, or null if there are none.</summary>
    internal static ManifestTable? MessagesOf(ActorSystem system) =>
        Tables.TryGetValue(system, out var table) ? table : null;

    /// <summary>Returns the actor system configuration that binds messages to the Eos serializer.</summary>
    public static Config Bind(IEnumerable<Manifest> messages) =>
        ConfigurationFactory.ParseString(WriteBindings(messages.Select(m => m.Type)));

    /// <summary>Returns HOCON that binds types to a serializer in this assembly.</summary>
    private protected static string WriteBindings(
        IEnumerable<Type> types,
        string key = "eos",
        string serializer = Name
    ) =>
        $$"""
            akka.actor {
              serializers.{{key}} = "{{serializer}}, {{typeof(MessageSerializer).Assembly.GetName().Name}}"
              serialization-bindings {
                {{string.Join("\n", types.Select(t => $"\"{t.FullName}, {t.Assembly.GetName().Name}\" = {key}"))}}
              }
            }

            """;

    public override string Manifest(object o) => GetManifest(o).Name;

    public override byte[] ToBinary(object obj) => GetManifest(obj).Encode(obj);

    public override object FromBinary(byte[] bytes, string manifest) =>
        (
            _messages.Named(manifest)
            ?? throw new System.Runtime.Serialization.SerializationException($"unknown manifest '{manifest}'")
        ).Decode(bytes);

    private Manifest GetManifest(object message) =>
        _messages.Find(message.GetType())
        ?? throw new System.Runtime.Serialization.SerializationException(
            $"{message.GetType().FullName} has no manifest and must not leave the process"
        );
}
