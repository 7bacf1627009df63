using System.Runtime.Serialization;
using Hyperion;

namespace Eos.Wire;

/// <summary>Serializes a fixed list of types with version-tolerant Hyperion, and rejects all other types.</summary>
internal sealed class HyperionCodec(IReadOnlyCollection<Type> known)
{
    private static readonly Type[] Primitives =
    [
        typeof(bool),
        typeof(double),
        typeof(int),
        typeof(long),
        typeof(string),
        typeof(uint),
        typeof(ulong),
    ];

    // WithKnownTypes is not used: it numbers types by position, so a longer list cannot read a shorter one's data.
    private readonly Serializer _hyperion = new(
        SerializerOptions
            .Default.WithVersionTolerance(true)
            .WithSerializerFactory([new NamedFields(known)])
            .WithDisallowUnsafeType(true)
            .WithTypeFilter(new KnownTypes([.. known, .. Primitives]))
    );

    public byte[] Write(object message)
    {
        using var bytes = new MemoryStream();
        _hyperion.Serialize(message, bytes);
        return bytes.ToArray();
    }

    /// <exception cref="SerializationException">Any error. Other types make Akka disconnect.</exception>
    public object Read(byte[] bytes)
    {
        try
        {
            return _hyperion.Deserialize(new MemoryStream(bytes));
        }
        catch (Exception e) when (e is not SerializationException)
        {
            throw new SerializationException($"cannot deserialize a message of {bytes.Length} bytes: {e.Message}", e);
        }
    }

    /// <summary>Allows short and full type names, which Hyperion checks on read and write respectively.</summary>
    private sealed class KnownTypes(Type[] types) : ITypeFilter
    {
        private readonly HashSet<string> _names =
        [
            .. types.Aggregate(TypeFilterBuilder.Create(), (all, type) => all.Include(type)).Build().FilteredTypes,
            .. types.Select(type => type.AssemblyQualifiedName!),
        ];

        public bool IsAllowed(string typeName) => _names.Contains(typeName);
    }
}
