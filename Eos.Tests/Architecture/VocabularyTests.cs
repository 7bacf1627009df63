using System.Buffers;
using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Eos.Tests.Architecture;

/// <summary>Keeps nonstandard terms out of new names. docs/reference/glossary.md has their replacements.</summary>
public sealed partial class VocabularyTests
{
    private static readonly HashSet<string> Banned = new(
        "most usual door card word proof shape patience mend mended anew against".Split(' '),
        StringComparer.OrdinalIgnoreCase
    );

    private static readonly SearchValues<string> AnyBanned = SearchValues.Create(
        [.. Banned],
        StringComparison.OrdinalIgnoreCase
    );

    /// <summary>
    /// The list contains released public names, their implementations, a field that Hyperion serializes by name, and
    /// the shell's cursor movements. Add a line only for a term in its everyday sense.
    /// </summary>
    [Fact]
    public void Only_the_listed_declarations_use_nonstandard_terms()
    {
        var found = SourceTree
            .Of([.. SourceTree.Product, "Eos.Benchmarks", "Eos.Tests"])
            .Where(file => file.Text.AsSpan().ContainsAny(AnyBanned))
            .SelectMany(file => BannedNames(file.Text).Select(name => $"{Path.GetFileName(file.Path)} {name}"))
            .ToHashSet();
        found.SymmetricExceptWith(File.ReadLines(Path.Combine(SourceTree.Root, "Eos.Tests/Golden/older-names.txt")));
        Assert.True(found.Count == 0, $"new, or no longer declared:\n{string.Join('\n', found.Order())}");
    }

    [Theory]
    [InlineData("class S3Door;", "S3Door")]
    [InlineData("class C { int _mostFiles, password, discarded; }", "_mostFiles")]
    [InlineData("record R(int Patience);", "Patience")]
    [InlineData("class C { void M() { foreach (var words in Other.Usual) { } } }", "words")]
    [InlineData("class C { bool At_most_one_passes(object o) => o is { } against; }", "against")]
    public void Every_kind_of_declaration_is_checked(string source, string name) =>
        Assert.Equal([name], BannedNames(source));

    private static IEnumerable<string> BannedNames(string source) =>
        from token in CSharpSyntaxTree.ParseText(source).GetRoot().DescendantTokens()
        where token.IsKind(SyntaxKind.IdentifierToken) && token.Parent is not SimpleNameSyntax
        where token.Text.AsSpan().ContainsAny(AnyBanned) && !IsTestSentence(token)
        where NamePart().Matches(token.Text).Any(part => Banned.Contains(part.Value.TrimEnd('s')))
        select token.Text;

    private static bool IsTestSentence(SyntaxToken name) =>
        name.Parent is MethodDeclarationSyntax && name.Text.Contains('_');

    [GeneratedRegex("[A-Z]?[a-z]+")]
    private static partial Regex NamePart();
}
