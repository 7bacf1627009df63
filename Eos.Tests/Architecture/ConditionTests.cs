using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Eos.Tests.Architecture;

/// <summary>Keeps sequences of steps out of conditions, where short-circuiting hides which of them run.</summary>
public sealed class ConditionTests
{
    [Fact]
    public void No_condition_in_the_product_has_two_awaits()
    {
        var found =
            from file in SourceTree.Of(SourceTree.Product)
            where file.Text.Contains("await", StringComparison.Ordinal)
            from condition in ConditionsWithTwoAwaits(file.Text)
            select $"{file.Path}:{condition.GetLocation().GetLineSpan().StartLinePosition.Line + 1}";

        var lines = string.Join('\n', found);
        Assert.True(lines.Length == 0, $"write each step as a statement:\n{lines}");
    }

    [Theory]
    [InlineData("if (await A() && b && await C()) { }", 1)]
    [InlineData("if ((await A() ?? await B()) is { } error) { }", 1)]
    [InlineData("while (await A(await B())) { }", 1)]
    [InlineData("do { } while (await A() == await B());", 1)]
    [InlineData("for (; await A() < await B(); ) { }", 1)]
    [InlineData("var x = await A() == await B() ? 1 : 2;", 1)]
    [InlineData("var x = y switch { 1 when await A() == await B() => 1 };", 1)]
    [InlineData("var x = await A() || await B();", 1)]
    [InlineData("Run(async () => await A() && await B());", 1)]
    [InlineData("if (await A()) await B();", 0)]
    [InlineData("var x = a ? await B() : await C();", 0)]
    [InlineData("if (await Run(async () => await A())) { }", 0)]
    public void Every_kind_of_condition_is_checked(string statement, int expected) =>
        Assert.Equal(expected, ConditionsWithTwoAwaits($"class C {{ async Task M() {{ {statement} }} }}").Count());

    private static IEnumerable<SyntaxNode> ConditionsWithTwoAwaits(string source) =>
        CSharpSyntaxTree
            .ParseText(source)
            .GetRoot()
            .DescendantNodes(node => !IsConditionWithTwoAwaits(node))
            .Where(IsConditionWithTwoAwaits);

    private static bool IsConditionWithTwoAwaits(SyntaxNode node) =>
        IsCondition(node)
        && node.DescendantNodesAndSelf(part => part is not AnonymousFunctionExpressionSyntax)
            .Count(part => part is AwaitExpressionSyntax) > 1;

    private static bool IsCondition(SyntaxNode node) =>
        node.Kind() is SyntaxKind.LogicalAndExpression or SyntaxKind.LogicalOrExpression
        || node == ConditionOf(node.Parent);

    private static ExpressionSyntax? ConditionOf(SyntaxNode? node) =>
        node switch
        {
            IfStatementSyntax branch => branch.Condition,
            WhileStatementSyntax loop => loop.Condition,
            DoStatementSyntax loop => loop.Condition,
            ForStatementSyntax loop => loop.Condition,
            ConditionalExpressionSyntax choice => choice.Condition,
            WhenClauseSyntax guard => guard.Condition,
            _ => null,
        };
}
