using Microsoft.CodeAnalysis;

namespace Eos.Generators;

/// <summary>A record's constructor parameter, or a property that can be set or has a field number.</summary>
internal sealed record DataMember(IPropertySymbol Property, IParameterSymbol? Parameter)
{
    public string Name => Property.Name;

    public ITypeSymbol Type => Property.Type;

    public AttributeData? FindAttribute(string name) => Parameter?.FindAttribute(name) ?? Property.FindAttribute(name);
}

internal static class Symbols
{
    public static string FullName(this ITypeSymbol type) =>
        type.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat);

    public static AttributeData? FindAttribute(this ISymbol symbol, string name) =>
        symbol.GetAttributes().FirstOrDefault(attribute => attribute.AttributeClass?.Name == name + "Attribute");

    /// <summary>Returns the type argument of the named generic type, or null for any other type.</summary>
    public static ITypeSymbol? ArgumentOf(this ITypeSymbol type, string generic) =>
        type is INamedTypeSymbol { Arity: 1 } named && named.Name == generic ? named.TypeArguments[0] : null;

    /// <summary>Returns a record's positional members, and then the others.</summary>
    public static List<DataMember> DataMembers(this ITypeSymbol type)
    {
        List<IPropertySymbol> properties = [];
        for (var at = type; at is not null; at = at.BaseType)
            properties.AddRange(at.GetMembers().OfType<IPropertySymbol>().Where(property => !property.IsStatic));

        var deconstruct = type.GetMembers("Deconstruct").OfType<IMethodSymbol>().FirstOrDefault();
        var names = deconstruct?.Parameters.Select(parameter => parameter.Name).ToList() ?? [];
        var primary = (type as INamedTypeSymbol)?.InstanceConstructors.FirstOrDefault(constructor =>
            constructor.Parameters.Select(parameter => parameter.Name).SequenceEqual(names)
        );
        var positional =
            from parameter in primary?.Parameters ?? []
            select new DataMember(properties.First(property => property.Name == parameter.Name), parameter);
        var others =
            from property in properties
            where !names.Contains(property.Name)
            where property.SetMethod is not null || property.FindAttribute("Field") is not null
            select new DataMember(property, null);
        return [.. positional, .. others];
    }

    /// <summary>Returns the expression that creates a record from one expression for each member.</summary>
    public static string Construct(this ITypeSymbol type, IEnumerable<(DataMember Member, string Value)> values)
    {
        var byIsPositional = values.ToLookup(one => one.Member.Parameter is not null);
        var arguments = string.Join(", ", byIsPositional[true].Select(one => $"{one.Member.Name}: {one.Value}"));
        var setters = string.Join(
            ", ",
            byIsPositional[false]
                .Where(one => !one.Member.Property.IsReadOnly)
                .Select(one => $"{one.Member.Name} = {one.Value}")
        );
        return $"new {type.FullName()}({arguments})" + (setters.Length == 0 ? "" : $" {{ {setters} }}");
    }
}
