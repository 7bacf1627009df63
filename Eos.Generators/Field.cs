using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Eos.Generators;

/// <summary>A member with the arguments of its <c>[Field]</c> attribute, which documents them.</summary>
internal sealed class Field(DataMember member, AttributeData attribute, Compilation compilation)
{
    public DataMember Member => member;

    public int[] Numbers { get; } =
    [.. attribute.ConstructorArguments.SelectMany(list => list.Values).Select(number => number.Value).OfType<int>()];

    public int? After => Option(nameof(After)) as int?;

    public bool? Signed => Option(nameof(Signed)) as bool?;

    public bool Is32Bit => Option(nameof(Is32Bit)) is true;

    /// <summary>The codec field or the method that <c>As</c> names, or null without that argument.</summary>
    public ISymbol? FindCustomCodec()
    {
        if (Option("As") is null)
            return null;

        // The value of nameof lacks the class, so only the syntax identifies the member.
        var syntax = attribute.ApplicationSyntaxReference?.GetSyntax();
        if (syntax?.DescendantNodes().OfType<ArgumentSyntax>().FirstOrDefault() is { } name)
        {
            var found = compilation.GetSemanticModel(name.SyntaxTree).GetSymbolInfo(name.Expression);
            if ((found.Symbol ?? found.CandidateSymbols.FirstOrDefault()) is { } symbol)
                return symbol;
        }
        throw Error("needs As = nameof(Class.Member), with a hand-written codec or pair of methods");
    }

    public InvalidFieldException Error(string problem) => new(member.Property, problem);

    private object? Option(string name) => attribute.NamedArguments.FirstOrDefault(one => one.Key == name).Value.Value;
}
