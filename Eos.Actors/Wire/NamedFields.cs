using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using Hyperion;
using Hyperion.SerializerFactories;
using Hyperion.ValueSerializers;

namespace Eos.Wire;

/// <summary>
/// Makes Hyperion read record fields by name: unknown fields are skipped, and missing ones get their type's default.
/// Otherwise Hyperion reads fields by position, even with version tolerance enabled.
/// </summary>
internal sealed class NamedFields(IReadOnlyCollection<Type> known) : ValueSerializerFactory
{
    public override bool CanSerialize(Serializer serializer, Type type) =>
        type.IsClass && !type.IsAssignableTo(typeof(IEnumerable)) && known.Contains(type);

    public override bool CanDeserialize(Serializer serializer, Type type) => CanSerialize(serializer, type);

    public override ValueSerializer BuildSerializer(
        Serializer serializer,
        Type type,
        ConcurrentDictionary<Type, ValueSerializer> typeMapping
    )
    {
        var fields = type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .ToDictionary(field => field.Name);
        var record = new ObjectSerializer(type);
        record.Initialize(Read, Write);
        return typeMapping.GetOrAdd(type, record);

        void Write(Stream stream, object message, SerializerSession session)
        {
            var present = fields.Values.Where(field => field.GetValue(message) is not null).ToList();
            serializer.Serialize(present.Count, stream, session);
            foreach (var field in present)
            {
                serializer.Serialize(field.Name, stream, session);
                serializer.Serialize(field.GetValue(message), stream, session);
            }
        }

        object Read(Stream stream, DeserializerSession session)
        {
            var message = RuntimeHelpers.GetUninitializedObject(type);
            for (var left = serializer.Deserialize<int>(stream, session); left > 0; left--)
            {
                var name = serializer.Deserialize<string>(stream, session);
                var value = serializer.Deserialize(stream, session);
                fields.GetValueOrDefault(name)?.SetValue(message, value);
            }
            return message;
        }
    }
}
