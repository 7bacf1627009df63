using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Eos.Tests.Support;

/// <summary>
/// A piece of a type's data. For records and structs, that is every field. Other classes have caches and invariants, so
/// their data is what their public constructor or factory method takes.
/// </summary>
/// <param name="Field">Null for a class with a factory.</param>
/// <param name="Property">Null for a field without a property.</param>
internal sealed record DataMember(FieldInfo? Field, PropertyInfo? Property)
{
    private const BindingFlags Own =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    private static readonly ConcurrentDictionary<Type, DataMember[]> Members = [];
    private static readonly ConcurrentDictionary<Type, MethodBase?> Factories = [];

    public string Name { get; } = Property?.Name ?? Field!.Name;

    public Type Type { get; } = Field?.FieldType ?? Property!.PropertyType;

    public Attribute[] Attributes { get; } = [.. ((MemberInfo?)Property ?? Field!).GetCustomAttributes()];

    public bool IsNullable { get; } =
        Field is { DeclaringType.IsGenericType: false }
        && new NullabilityInfoContext().Create(Field).ReadState == NullabilityState.Nullable;

    public static DataMember[] Of(Type? type) => type is null ? [] : Members.GetOrAdd(type, Find);

    public static bool IsCollection(Type type) =>
        type.IsArray
        || (
            type.IsAssignableTo(typeof(IEnumerable))
            && type.Namespace!.StartsWith("System.Coll", StringComparison.Ordinal)
        );

    public static bool IsComposite(Type type) =>
        !type.IsEnum
        && !type.IsArray
        && (
            type.Namespace!.StartsWith("Eos", StringComparison.Ordinal)
            || type.IsAssignableTo(typeof(ITuple))
            || type.Name is "KeyValuePair`2"
        );

    /// <summary>Returns null for records, structs, and classes whose constructor takes nothing.</summary>
    public static MethodBase? FactoryOf(Type type) =>
        Factories.GetOrAdd(type, _ =>
            type.IsValueType || type.GetMethod("<Clone>$") is not null
                ? null
                : type.GetConstructors()
                    .Concat<MethodBase>(type.GetMethods().Where(method => method.IsStatic && method.ReturnType == type))
                    .FirstOrDefault(factory => factory.GetParameters().Length > 0)
        );

    public static PropertyInfo? PropertyOf(Type type, ParameterInfo parameter) =>
        type.GetProperty(parameter.Name!, Own | BindingFlags.IgnoreCase);

    /// <summary>Lists the primitive values in an object by their paths, such as <c>/Head.Op/OpId.Number</c>.</summary>
    public static Dictionary<string, object> Flatten(object value, Func<DataMember, bool> isIncluded)
    {
        var leaves = new Dictionary<string, object>();
        Visit(value, "");
        return leaves;

        void Visit(object? part, string path)
        {
            if (part is null)
                return;
            if (part is ReadOnlyMemory<byte> memory)
                leaves[path] = Convert.ToHexString(memory.Span);
            else if (IsComposite(part.GetType()))
                foreach (var member in Of(part.GetType()).Where(isIncluded))
                    Visit(member.Read(part), $"{path}/{part.GetType().Name}.{member.Name}");
            else if (part is IEnumerable items and not string)
                foreach (var (index, item) in items.Cast<object>().Index())
                    Visit(item, $"{path}[{index}]");
            else
                leaves[path] = part;
        }
    }

    public object? Read(object owner) => Field is null ? Property!.GetValue(owner) : Field.GetValue(owner);

    private static DataMember[] Find(Type type) =>
        FactoryOf(type) is { } factory
            ?
            [
                .. factory
                    .GetParameters()
                    .Select(one => PropertyOf(type, one))
                    .OfType<PropertyInfo>()
                    .Select(one => new DataMember(null, one)),
            ]
            :
            [
                .. Of(type.BaseType),
                .. type.GetFields(Own)
                    .Select(field => new DataMember(
                        field,
                        type.GetProperty(field.Name.TrimStart('<').Split('>')[0], Own)
                    )),
            ];
}
