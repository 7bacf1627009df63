using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Eos.Tests.Architecture;

/// <summary>Keeps decisions off the wording of errors, so that rewording one cannot change what happens.</summary>
public sealed partial class ErrorDecisionTests
{
    private static readonly HashSet<string> Searches =
    [
        .. "Contains StartsWith EndsWith Equals IndexOf LastIndexOf Split IsMatch Match Matches".Split(' '),
    ];

    /// <summary>The uses of a <c>Text</c> or <c>Message</c> that are not decisions by one of Eos's errors.</summary>
    private static readonly string[] Exempt =
    [
        // This class words the exceptions of libraries, which have no reasons.
        "ErrorText.cs error.GetBaseException().Message",
        "ErrorText.cs error.Message",
        // These keep a repeated error out of the log.
        "LinkWatchdog.cs problem.Text",
        "TrafficActor.cs failure.Message",
        // These are not errors at all.
        "DirectoryPages.cs Text",
        "DiscoveringLink.cs .Credential.Text",
        "GrantList.cs Private(owner).Text",
        "GrantList.cs Text",
        "GridLink.cs current.Text",
        "KeyPins.cs Text",
        "LogState.cs l.Text",
        "ManPage.cs command.Text",
        "NameRequests.cs request.Text",
        "OpenedPaths.cs request.Text",
        "PrepareRequests.cs request.Text",
        "ProxySender.cs outgoing.Message",
        "QueueOperations.cs note.Text",
        "QueuedCopy.cs job.Text",
        "SecretRows.cs InstanceRows.Text",
        "StatusLine.cs Text",
        "TapeRules.cs c.Text",
        "TrafficStatistics.cs ask.Text",
        "TreeCopy.cs open.Text",
    ];

    [Fact]
    public void The_product_does_not_decide_by_the_text_of_an_error()
    {
        var found = SourceTree
            .Of(SourceTree.Product)
            .SelectMany(file => ComparedTexts(file.Text).Select(text => $"{Path.GetFileName(file.Path)} {text}"))
            .ToHashSet();

        found.SymmetricExceptWith(Exempt);
        Assert.True(found.Count == 0, $"use an ErrorReason, or update the list:\n{string.Join('\n', found.Order())}");
    }

    [Fact]
    public void The_console_does_not_decide_by_the_text_of_an_error()
    {
        var pages = Path.Combine(SourceTree.Root, "Eos.Hosting/Http/Console/Pages");
        var found =
            from file in Directory.EnumerateFiles(pages, "*.js")
            where !file.EndsWith(".esm.js", StringComparison.Ordinal)
            from match in ScriptComparison().Matches(File.ReadAllText(file))
            select $"{Path.GetFileName(file)}: {match.Value}";

        Assert.Empty(found);
    }

    [Theory]
    [InlineData("e.Message.EndsWith(Known)", 1)]
    [InlineData("e.Message.Trim().Contains(Known)", 1)]
    [InlineData("e.Refusal?.Text == Known", 1)]
    [InlineData("e.Refusal?.Text.StartsWith(Known)", 1)]
    [InlineData("Known != e.Message", 1)]
    [InlineData("e.Message is Texts.One or Texts.Two", 1)]
    [InlineData("e.Text switch { \"a\" => 1 }", 1)]
    [InlineData("e is { Text: Texts.Known }", 1)]
    [InlineData("e is { Refusal.Text: \"known\" }", 1)]
    [InlineData("Regex.IsMatch(e.Message, Known)", 1)]
    [InlineData("DiskBusy.Matches(e.Why, e.Message)", 1)]
    [InlineData("IsResentError(e.Message)", 1)]
    [InlineData("e.Text is null || e.Text == \"\" || e.Text is { } text", 0)]
    [InlineData("envelope.Message is IRequest", 0)]
    [InlineData("new Refusal(e.Why, $\"{path}: {e.Message}\")", 0)]
    public void Every_kind_of_comparison_is_checked(string expression, int expected) =>
        Assert.Equal(expected, ComparedTexts($"class C {{ object M() => {expression}; }}").Count());

    private static IEnumerable<string> ComparedTexts(string source) =>
        from name in CSharpSyntaxTree.ParseText(source).GetRoot().DescendantNodes().OfType<IdentifierNameSyntax>()
        where name.Identifier.Text is "Message" or "Text"
        let value = name.Parent switch
        {
            MemberAccessExpressionSyntax access when access.Name == name => access,
            MemberBindingExpressionSyntax binding => binding,
            _ => (ExpressionSyntax)name,
        }
        where IsCompared(value)
        select $"{value}";

    private static bool IsCompared(SyntaxNode value) =>
        value.Parent switch
        {
            ConditionalAccessExpressionSyntax access when access.WhenNotNull == value => IsCompared(access),
            ConditionalAccessExpressionSyntax access => access
                .WhenNotNull.DescendantNodes()
                .OfType<SimpleNameSyntax>()
                .Any(IsSearch),
            MemberAccessExpressionSyntax { Parent: InvocationExpressionSyntax call } access => IsSearch(access.Name)
                || IsCompared(call),
            ArgumentSyntax { Parent.Parent: InvocationExpressionSyntax call } => IsSearch(
                call.Expression.DescendantNodesAndSelf().OfType<SimpleNameSyntax>().Last()
            ),
            BinaryExpressionSyntax test when test.IsKind(SyntaxKind.IsExpression) => IsTextConstant(test.Right),
            BinaryExpressionSyntax { OperatorToken.Text: "==" or "!=" } test => !IsEmpty(test.Left)
                && !IsEmpty(test.Right),
            IsPatternExpressionSyntax test => HasTextConstant(test.Pattern),
            BaseExpressionColonSyntax { Parent: SubpatternSyntax test } => HasTextConstant(test.Pattern),
            SwitchExpressionSyntax choice => choice.Arms.Any(arm => HasTextConstant(arm.Pattern)),
            SwitchStatementSyntax choice => choice
                .Sections.SelectMany(section => section.Labels)
                .OfType<CaseSwitchLabelSyntax>()
                .Any(label => IsTextConstant(label.Value)),
            _ => false,
        };

    private static bool IsSearch(SimpleNameSyntax method) =>
        Searches.Contains(method.Identifier.Text) || Predicate().IsMatch(method.Identifier.Text);

    private static bool IsEmpty(ExpressionSyntax value) => $"{value}" is "null" or "\"\"";

    private static bool HasTextConstant(PatternSyntax pattern) =>
        pattern
            .DescendantNodesAndSelf(node => node is not RecursivePatternSyntax)
            .OfType<ConstantPatternSyntax>()
            .Any(constant => IsTextConstant(constant.Expression));

    /// <summary>Syntax alone cannot tell a constant from a type, so this goes by the form of the name.</summary>
    private static bool IsTextConstant(ExpressionSyntax value) =>
        !IsEmpty(value)
        && (value.IsKind(SyntaxKind.StringLiteralExpression) || QualifiedConstant().IsMatch($"{value}"));

    [GeneratedRegex("^(Is|Has|Covers)([A-Z]|$)")]
    private static partial Regex Predicate();

    [GeneratedRegex(@"^(?!\w*Protocol\.)[\w.]+\.(?!I[A-Z])\w+$")]
    private static partial Regex QualifiedConstant();

    [GeneratedRegex(
        @"(error|failure|problem)\)?\.message\s*(\.(match|includes|startsWith|endsWith|indexOf|search|split)|[=!]==)|\.(test|exec)\((error|failure|problem)"
    )]
    private static partial Regex ScriptComparison();
}
