using System.Collections.Immutable;
using System.Reflection;
using System.Runtime.CompilerServices;
using Eos.Wire;

namespace Eos.Tests.Support;

/// <summary>
/// Creates random values for codecs, with every field set, also those behind <c>init</c> and internal properties.
/// Unlike <c>Samples</c>, they need not make sense to the product. Not thread-safe.
/// </summary>
internal sealed class FullSamples(IReadOnlyList<Codec> codecs)
{
    private const int Count = 40,
        MaxDepth = 12;

    private readonly Dictionary<Type, Type[]> _subtypes = [];
    private readonly Dictionary<Type, (Type Item, Func<Array, object> Wrap)> _collections = [];

    /// <summary>Returns a codec's samples. Half have gaps, as some fields apply only if others are empty.</summary>
    public IEnumerable<(object Value, bool HasGaps)> For(Codec codec) =>
        from seed in Enumerable.Range(0, Count)
        let hasGaps = seed % 2 == 1
        select (Create(codec.Type, new(new Random(seed), hasGaps, RepeatsValues: seed % 4 < 2), 0)!, hasGaps);

    private static object? CreatePrimitive(Type type, Random random, bool isEmpty)
    {
        var number = isEmpty ? 0 : random.Next(1, 120);
        if (type == typeof(bool))
            return random.Next(2) == 0;
        if (type.IsEnum && Enum.GetValues(type) is var values)
            return values.GetValue(random.Next(values.Length));
        if (type.IsPrimitive)
            return Convert.ChangeType(number, type, null);
        if (type == typeof(string))
            return isEmpty ? "" : $"w{number}";
        if (type == typeof(TimeSpan))
            return TimeSpan.FromSeconds(number);
        if (type == typeof(DateTimeOffset))
            return DateTimeOffset.UnixEpoch.AddSeconds(number);
        if (type == typeof(Guid))
            return new Guid(number, 0, 0, new byte[8]);
        if (type == typeof(ReadOnlyMemory<byte>))
            return new ReadOnlyMemory<byte>([.. Enumerable.Repeat((byte)number, isEmpty ? 0 : sizeof(uint))]);
        return null;
    }

    /// <summary>Returns the type of a collection's items, and a function that makes one from an array.</summary>
    private static (Type Item, Func<Array, object> Wrap) DescribeCollection(Type type)
    {
        var item = type.GetInterfaces()
            .Append(type)
            .First(one => one.IsGenericType && one.GetGenericTypeDefinition() == typeof(IEnumerable<>))
            .GetGenericArguments()[0];
        if (type.IsAssignableFrom(item.MakeArrayType()))
            return (item, items => items);
        if (type.Namespace != typeof(ImmutableArray).Namespace)
            return (item, items => Activator.CreateInstance(type, items)!);
        var create = type
            .Assembly.GetType($"{type.Namespace}.{type.Name.Split('`')[0]}")!
            .GetMethods()
            .First(method => method.Name == "CreateRange" && method.GetParameters().Length == 1)
            .MakeGenericMethod(type.GetGenericArguments());
        return (item, items => create.Invoke(null, [items])!);
    }

    /// <summary>Copies a part's value to a key or to a field of the same name, which codecs store once.</summary>
    private static void RepeatValues(object value)
    {
        var members = DataMember.Of(value.GetType());
        var twins =
            from part in members.Select(member => member.Read(value))
            where part is not null && DataMember.IsComposite(part.GetType())
            from member in members
            where member.Name == "key" || member.Type.IsPrimitive
            let twin = Array.Find(DataMember.Of(part.GetType()), inner =>
                inner.Type == member.Type && (inner.Name == member.Name || member.Name == "key")
            )
            where twin is not null
            select (member.Field, Value: twin.Read(part));
        foreach (var (field, twin) in twins)
            field!.SetValue(value, twin);
    }

    /// <summary>Creates a collection with at most one item, so that its order does not matter.</summary>
    private object CreateCollection(Type type, bool isEmpty, Options options, int depth)
    {
        if (!_collections.TryGetValue(type, out var collection))
            _collections[type] = collection = DescribeCollection(type);
        var items = Array.CreateInstance(collection.Item, isEmpty ? 0 : 1);
        if (!isEmpty)
            items.SetValue(Create(collection.Item, options, depth + 1), 0);
        return collection.Wrap(items);
    }

    private object? Create(Type type, Options options, int depth)
    {
        var isEmpty = depth > 0 && options.IsEmpty(depth);
        if (Nullable.GetUnderlyingType(type) is { } inner)
            return isEmpty ? null : Create(inner, options, depth);
        if (CreatePrimitive(type, options.Random, isEmpty) is { } primitive)
            return primitive;
        if (DataMember.IsCollection(type))
            return CreateCollection(type, isEmpty, options, depth);
        if (type.IsAbstract && SubtypesOf(type) is var subtypes)
            type = subtypes[options.Random.Next(subtypes.Length)];
        if (DataMember.FactoryOf(type) is { } factory)
            return Build(type, factory, options with { HasGaps = false });

        var value = RuntimeHelpers.GetUninitializedObject(type);
        foreach (var member in DataMember.Of(type).Where(member => !member.IsNullable || !StaysNull(member)))
            member.Field!.SetValue(value, Create(member.Type, options, depth + 1));
        if (options.RepeatsValues)
            RepeatValues(value);
        return value;

        // A member that no codec stores may refer back to its owner's type, which multiplies the size of a sample.
        bool StaysNull(DataMember member) =>
            Array.Exists(member.Attributes, one => one is NotEncodedAttribute { Codec: null })
            || options.IsEmpty(depth);
    }

    private object? Build(Type type, MethodBase factory, Options options)
    {
        object?[] arguments =
        [
            .. factory
                .GetParameters()
                .Select(one => DataMember.PropertyOf(type, one) is null ? null : Create(one.ParameterType, options, 0)),
        ];
        return factory is ConstructorInfo constructor ? constructor.Invoke(arguments) : factory.Invoke(null, arguments);
    }

    /// <summary>Returns the concrete subtypes, without those that the type's own codec refuses to encode.</summary>
    private Type[] SubtypesOf(Type type)
    {
        if (_subtypes.TryGetValue(type, out var known))
            return known;
        _subtypes[type] =
        [
            .. type
                .Assembly.GetTypes()
                .Where(one => !one.IsAbstract && one.IsAssignableTo(type))
                .OrderBy(one => one.FullName, StringComparer.Ordinal),
        ];
        if (codecs.FirstOrDefault(codec => codec.Type == type) is { } own)
            _subtypes[type] = Array.FindAll(_subtypes[type], one => Accepts(own, one));
        return _subtypes[type];
    }

    private bool Accepts(Codec codec, Type subtype)
    {
        try
        {
            codec.Encode(Create(subtype, new(new Random(1), HasGaps: false, RepeatsValues: false), 0)!);
            return true;
        }
        catch (Exception refusal) when (refusal is InvalidOperationException or KeyNotFoundException)
        {
            return false;
        }
    }

    private sealed record Options(Random Random, bool HasGaps, bool RepeatsValues)
    {
        public bool IsEmpty(int depth) => depth > MaxDepth || (HasGaps && Random.Next(3) == 0);
    }
}
