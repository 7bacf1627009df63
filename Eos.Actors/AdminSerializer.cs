using Akka.Actor;
using Akka.Serialization;
using Eos.Wire;

namespace Eos;

/// <summary>
/// Hyperion for <see cref="AdminMessages"/>. Akka's own serializer for it has one set of settings for each actor
/// system, which belongs to an embedding application.
/// </summary>
internal sealed class AdminSerializer(ExtendedActorSystem system) : Serializer(system)
{
    /// <summary>Stands before every message; never changes.</summary>
    public const int Id = 1954;

    /// <summary>Hyperion starts with the first message, not with the node.</summary>
    private static readonly Lazy<HyperionCodec> Codec = new(() => new([.. AdminMessages.All, .. AdminMessages.Parts]));

    public override int Identifier => Id;

    public override bool IncludeManifest => false;

    public override byte[] ToBinary(object obj) => Codec.Value.Write(obj);

    public override object FromBinary(byte[] bytes, Type type) => Codec.Value.Read(bytes);
}
