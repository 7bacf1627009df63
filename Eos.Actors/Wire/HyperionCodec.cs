using System.Runtime.Serialization;
using Hyperion;

namespace Eos.Wire;

/// <summary>Hyperion with version tolerance, for a list of known types. It neither writes nor creates others.</summary>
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

    // Not WithKnownTypes: it numbers types by their place, so a longer list can't read the bytes of a shorter one.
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

    /// <exception cref="SerializationException">For any fault: others would make Akka close the connection.</exception>
    public object Read(byte[] bytes)
    {
        try
        {
            return _hyperion.Deserialize(new MemoryStream(bytes));
        }
        catch (Exception e) when (e is not SerializationException)
        {
            throw new SerializationException($"a message of {bytes.Length} bytes can't be read: {e.Message}", e);
        }
    }

    /// <summary>Hyperion asks by the short name when it reads, and by the full name when it writes.</summary>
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
