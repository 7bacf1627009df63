using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Eos.Tests.Architecture;

/// <summary>A reference from a source file to a type that is declared in another folder.</summary>
internal sealed record FolderUse(string Folder, string File, string Type, string Other)
{
    public override string ToString() => $"{Folder} must not use {Other}: {File} uses {Type}";
}

/// <summary>
/// Finds the dependencies between source folders. A type belongs to the folder that declares it, whatever its namespace
/// is.
/// </summary>
/// <remarks>
/// Names are resolved by the compiler, but for speed method bodies are not bound. A type reached only through members
/// (<c>a.B.C</c>) shows up as a dependency of the folder that declares the member.
/// </remarks>
internal sealed class FolderGraph
{
    private readonly CSharpCompilation _sources;
    private readonly ILookup<string, string> _types;
    private readonly Dictionary<string, MethodDeclarationSyntax> _extensions;

    public FolderGraph(params string[] projects)
    {
        var options = new CSharpParseOptions(LanguageVersion.Latest, DocumentationMode.None);
        var trees = SourceTree
            .Of(projects)
            .AsParallel()
            .Select(file => CSharpSyntaxTree.ParseText(file.Text, options, file.Path))
            .ToList();
        _sources = CSharpCompilation.Create("folders", trees);
        var declared = trees.SelectMany(tree => tree.GetRoot().DescendantNodes(IsMemberContainer)).ToList();
        _types = declared
            .Where(node => node is BaseTypeDeclarationSyntax or DelegateDeclarationSyntax)
            .ToLookup(NameOf, FolderOf, StringComparer.Ordinal);
        var methods = declared.OfType<MethodDeclarationSyntax>().ToLookup(IsExtension);
        var plain = methods[false].Select(NameOf).ToHashSet(StringComparer.Ordinal);
        _extensions = methods[true]
            .Where(method => !plain.Contains(NameOf(method)))
            .GroupBy(NameOf)
            .Where(group => group.Select(FolderOf).Distinct().Count() == 1)
            .ToDictionary(group => group.Key, group => group.First(), StringComparer.Ordinal);
    }

    /// <summary>The references between folders, with one entry per file and referenced type.</summary>
    public IReadOnlyList<FolderUse> Uses =>
        [.. _sources.SyntaxTrees.AsParallel().SelectMany(UsesOf).Distinct().OrderBy(use => use.ToString())];

    /// <summary>The declarations of each top-level type that is split over several files.</summary>
    public IEnumerable<IGrouping<string, TypeDeclarationSyntax>> PartialTypes =>
        _sources
            .SyntaxTrees.SelectMany(tree => tree.GetRoot().DescendantNodes(IsMemberContainer))
            .OfType<TypeDeclarationSyntax>()
            .Where(type =>
                type.Parent is BaseNamespaceDeclarationSyntax && type.Modifiers.Any(SyntaxKind.PartialKeyword)
            )
            .GroupBy(type => $"{((BaseNamespaceDeclarationSyntax)type.Parent!).Name}.{NameOf(type)}")
            .Where(parts => parts.Count() > 1);

    public static string FolderOf(SyntaxNode node) => FolderOf(node.SyntaxTree.FilePath);

    public static string FolderOf(string file) => Path.GetDirectoryName(file)!;

    private IEnumerable<FolderUse> UsesOf(SyntaxTree tree)
    {
        var model = _sources.GetSemanticModel(tree);
        var here = FolderOf(tree.FilePath);
        var known = new Dictionary<(int, string, bool), ISymbol?>();
        foreach (var name in tree.GetRoot().DescendantNodes().OfType<SimpleNameSyntax>())
        {
            var text = name.Identifier.ValueText;
            if (name.Parent is MemberAccessExpressionSyntax member && member.Name == name)
            {
                if (
                    _extensions.TryGetValue(text, out var method)
                    && FolderOf(method) != here
                    && IsInScope(model, name, method)
                )
                    yield return new FolderUse(here, tree.FilePath, text, FolderOf(method));
                continue;
            }
            if (!NeedsLookup(name))
                continue;
            var isType = SyntaxFacts.IsInTypeOnlyContext(name);
            var key = (ScopeOf(name), text, isType);
            if (!known.TryGetValue(key, out var symbol))
                known[key] = symbol = Find(model, key.Item1, text, isType);
            if (symbol is INamespaceSymbol space)
                symbol = ResolveQualifiedName(space, name);
            if (symbol is not INamedTypeSymbol type || type.DeclaringSyntaxReferences.IsEmpty)
                continue;
            var folders = type.DeclaringSyntaxReferences.Select(part => FolderOf(part.SyntaxTree.FilePath)).ToList();
            if (folders.Contains(here))
                continue;
            foreach (var other in NestedFolders(type, name) ?? folders)
                if (other != here)
                    yield return new FolderUse(here, tree.FilePath, type.Name, other);
        }
    }

    /// <summary>Checks whether the class of an extension method is in scope at the call site.</summary>
    private static bool IsInScope(SemanticModel model, SyntaxNode name, MethodDeclarationSyntax method) =>
        Find(model, ScopeOf(name), NameOf(method.Parent!), isType: true) is not null;

    private static ISymbol? Find(SemanticModel model, int scope, string text, bool isType)
    {
        var found = isType ? model.LookupNamespacesAndTypes(scope, name: text) : model.LookupSymbols(scope, name: text);
        return found.Length > 0 && found.All(symbol => symbol is INamespaceOrTypeSymbol or IAliasSymbol)
            ? found[0] is IAliasSymbol alias
                ? alias.Target
                : found[0]
            : null;
    }

    /// <summary>Resolves a namespace-qualified name, such as <c>Kv.SystemProtocol</c>, to its type.</summary>
    private static INamespaceOrTypeSymbol? ResolveQualifiedName(INamespaceSymbol space, SyntaxNode name)
    {
        INamespaceOrTypeSymbol? at = space;
        while (at is INamespaceSymbol && NameAfterDot(name) is { } next)
        {
            at = at.GetMembers(next.Identifier.ValueText).OfType<INamespaceOrTypeSymbol>().FirstOrDefault();
            name = name.Parent!;
        }
        return at;
    }

    /// <summary>Returns the identifier after the dot that follows a name, or null if no dot follows.</summary>
    private static SimpleNameSyntax? NameAfterDot(SyntaxNode name) =>
        name.Parent switch
        {
            QualifiedNameSyntax qualified when qualified.Left == name => qualified.Right,
            MemberAccessExpressionSyntax access when access.Expression == name => access.Name,
            _ => null,
        };

    /// <summary>
    /// For a partial type, returns the folders that declare the member being accessed. Returns null if the type has
    /// one part, or no member is named.
    /// </summary>
    private static IEnumerable<string>? NestedFolders(INamedTypeSymbol type, SyntaxNode name)
    {
        if (type.DeclaringSyntaxReferences.Length == 1)
            return null;
        if (NameAfterDot(name) is not { } nested)
            return name.FirstAncestorOrSelf<UsingDirectiveSyntax>() is null ? null : [];
        return type.GetMembers(nested.Identifier.ValueText)
            .SelectMany(member => member.DeclaringSyntaxReferences)
            .Select(part => FolderOf(part.SyntaxTree.FilePath))
            .Distinct();
    }

    /// <summary>Checks whether a name may refer to a type or namespace and so must be resolved.</summary>
    private bool NeedsLookup(SimpleNameSyntax name) =>
        name.Parent switch
        {
            QualifiedNameSyntax qualified => qualified.Left == name,
            MemberBindingExpressionSyntax or NameColonSyntax or NameEqualsSyntax => false,
            AssignmentExpressionSyntax { Parent: InitializerExpressionSyntax } set when set.Left == name => false,
            InvocationExpressionSyntax => false,
            _ => true,
        }
        && (
            _types.Contains(name.Identifier.ValueText)
            || name.Parent is QualifiedNameSyntax or MemberAccessExpressionSyntax
        );

    /// <summary>Returns the position at which to resolve a name. All names in a type's body share one.</summary>
    private static int ScopeOf(SyntaxNode name)
    {
        var type = name.FirstAncestorOrSelf<BaseTypeDeclarationSyntax>();
        if (type is null)
            return name.SpanStart;
        return type.OpenBraceToken is { IsMissing: false, RawKind: not 0 } open && open.SpanStart < name.SpanStart
            ? open.Span.End
            : type.Identifier.SpanStart;
    }

    private static bool IsMemberContainer(SyntaxNode node) =>
        node is CompilationUnitSyntax or BaseNamespaceDeclarationSyntax or TypeDeclarationSyntax;

    private static bool IsExtension(MethodDeclarationSyntax method) =>
        method.ParameterList.Parameters.FirstOrDefault()?.Modifiers.Any(SyntaxKind.ThisKeyword) == true;

    private static string NameOf(SyntaxNode node) =>
        node switch
        {
            BaseTypeDeclarationSyntax type => type.Identifier.ValueText,
            DelegateDeclarationSyntax type => type.Identifier.ValueText,
            MethodDeclarationSyntax method => method.Identifier.ValueText,
            _ => "",
        };
}
