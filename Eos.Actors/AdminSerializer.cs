using Akka.Actor;
using Akka.Serialization;
using Eos.Wire;

namespace Eos;

/// <summary>
/// Serializes <see cref="AdminMessages"/> with Hyperion. Akka's Hyperion serializer is not used, because its settings
/// are per actor system and belong to the embedding application.
/// </summary>
internal sealed class AdminSerializer(ExtendedActorSystem system) : Serializer(system)
{
    /// <summary>The serializer id, which is sent with every message and must not change.</summary>
    public const int Id = 1954;

    /// <summary>Created on first use, so that Hyperion does not initialize at node startup.</summary>
    private static readonly Lazy<HyperionCodec> Codec = new(() =>
        new([.. AdminMessages.All, .. AdminMessages.FieldTypes])
    );

    public override int Identifier => Id;

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj) => Codec.Value.Write(obj);

    public override object FromBinary(byte[] bytes, Type type) => Codec.Value.Read(bytes);
}
