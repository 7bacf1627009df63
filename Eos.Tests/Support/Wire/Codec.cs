using System.Reflection;

namespace Eos.Tests.Support;

/// <summary>A codec of the product. Only reflection is used, so it can also belong to an earlier release.</summary>
/// <param name="Instance">A <c>Shape&lt;T&gt;</c>.</param>
internal sealed record Codec(object Instance)
{
    private const BindingFlags Declared = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    public string Name { get; } = (string)Instance.GetType().GetProperty("Name")!.GetValue(Instance)!;

    public Type Type => Instance.GetType().GetGenericArguments()[0];

    /// <summary>Finds the codecs in static fields, and those of the manifests in static lists.</summary>
    public static List<Codec> FindAll(IEnumerable<Assembly> assemblies) =>
        [
            .. assemblies
                .SelectMany(assembly => assembly.GetTypes())
                .Where(type => !type.ContainsGenericParameters)
                .SelectMany(type => type.GetFields(Declared | BindingFlags.Static))
                .Where(field =>
                    field.FieldType.Name is "Shape`1" || field is { Name: "All", DeclaringType.Name: "Manifests" }
                )
                .Select(field => field.GetValue(null)!)
                .SelectMany(value => value is IEnumerable<object> manifests ? manifests.Select(InstanceOf) : [value])
                .Distinct()
                .Select(instance => new Codec(instance))
                .OrderBy(codec => codec.Name, StringComparer.Ordinal),
        ];

    /// <summary>Returns the numbers of a message's own fields.</summary>
    public static IEnumerable<int> FieldsOf(byte[] message)
    {
        using var reader = new BinaryReader(new MemoryStream(message));
        while (reader.BaseStream.Position < message.Length)
        {
            var tag = reader.Read7BitEncodedInt();
            if ((tag & 7) == 0)
                reader.Read7BitEncodedInt64();
            else
                reader.ReadBytes((tag & 7) == 1 ? sizeof(double) : reader.Read7BitEncodedInt());
            yield return tag >> 3;
        }
    }

    /// <summary>Selects few of the messages, which together have all fields that are not known yet.</summary>
    public static IEnumerable<byte[]> Cover(IReadOnlyList<byte[]> messages, IEnumerable<int> known)
    {
        var covered = known.ToHashSet();
        while (
            messages.MaxBy(one => (FieldsOf(one).Except(covered).Count(), -one.Length)) is { } best
            && !covered.IsSupersetOf(FieldsOf(best))
        )
        {
            covered.UnionWith(FieldsOf(best));
            yield return best;
        }
    }

    public byte[] Encode(object value) => (byte[])Call(nameof(Encode), value);

    public object Decode(byte[] bytes) => Call(nameof(Decode), new ReadOnlyMemory<byte>(bytes));

    /// <summary>Decodes and encodes a message.</summary>
    public byte[] Rewrite(byte[] bytes) => Encode(Decode(bytes));

    /// <param name="reader">A <c>FieldReader</c>.</param>
    public void Read(object reader) =>
        ((Delegate)Instance.GetType().GetProperty(nameof(Read))!.GetValue(Instance)!).DynamicInvoke(reader);

    private static object InstanceOf(object manifest) =>
        manifest
            .GetType()
            .GetFields(Declared | BindingFlags.Instance)
            .Single(field => field.FieldType.Name is "Shape`1")
            .GetValue(manifest)!;

    private object Call(string method, object argument) =>
        Instance
            .GetType()
            .GetMethod(method)!
            .Invoke(Instance, BindingFlags.DoNotWrapExceptions, null, [argument], null)!;
}
