using System.ComponentModel;
using System.Reflection;
using System.Text.RegularExpressions;
using Eos.Hosting;
using Eos.Tests.Support;

namespace Eos.Tests.Architecture;

/// <summary>Checks that the documented types are the only public types visible in IntelliSense.</summary>
public sealed class VisibleApiTests
{
    private static readonly HashSet<Type> PublicTypes =
    [
        .. typeof(EosNode).Assembly.GetExportedTypes(),
        .. typeof(EosOptions).Assembly.GetExportedTypes(),
    ];

    [Fact]
    public void Exactly_the_unsupported_types_are_hidden()
    {
        var supported = SupportedTypes();
        var visible = supported.SelectMany(WithEnclosingTypes).ToHashSet();
        Assert.Empty(visible.Where(IsHidden).ToList());
        Assert.Empty(PublicTypes.Except(visible).Where(type => !IsHidden(type)).ToList());
    }

    /// <summary>Returns the types in the manual's table, and all types reachable from their signatures.</summary>
    private static HashSet<Type> SupportedTypes()
    {
        var page = File.ReadAllText(RepositoryFile.Path("docs/reference/embedding.md"));
        var rows = Regex.Matches(page.Split("## Supported API")[1], @"\| `([\w.]+)` \| ([\w.]+) \|");
        var names = rows.Select(row => $"{row.Groups[2]}.{row.Groups[1].Value.Replace('.', '+')}");
        var pending = new Stack<Type>(names.Select(name => PublicTypes.Single(type => type.FullName == name)));
        var supported = new HashSet<Type>();
        while (pending.TryPop(out var type))
        {
            if (!PublicTypes.Contains(type) || !supported.Add(type))
                continue;
            foreach (var used in type.GetMembers().SelectMany(SignatureOf).SelectMany(ComponentsOf))
                pending.Push(used);
        }
        return supported;
    }

    private static IEnumerable<Type> SignatureOf(MemberInfo member) =>
        member switch
        {
            MethodInfo method => method.GetParameters().Select(p => p.ParameterType).Append(method.ReturnType),
            ConstructorInfo constructor => constructor.GetParameters().Select(p => p.ParameterType),
            FieldInfo field => [field.FieldType],
            Type nested => [nested],
            _ => [],
        };

    private static IEnumerable<Type> ComponentsOf(Type type)
    {
        if (type.GetElementType() is { } element)
            return ComponentsOf(element);
        return type.IsConstructedGenericType
            ? type.GenericTypeArguments.SelectMany(ComponentsOf).Append(type.GetGenericTypeDefinition())
            : [type];
    }

    private static IEnumerable<Type> WithEnclosingTypes(Type type) =>
        type.DeclaringType is { } outer ? WithEnclosingTypes(outer).Append(type) : [type];

    private static bool IsHidden(Type type) =>
        WithEnclosingTypes(type)
            .Any(t =>
                t.GetCustomAttribute<EditorBrowsableAttribute>(inherit: false)?.State == EditorBrowsableState.Never
            );
}
