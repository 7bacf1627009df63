using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Eos.Tests.Architecture;

/// <summary>Enforces, by syntax alone, the Akka analyzer rules that are too slow to run in the build.</summary>
public sealed class ActorUsageTests
{
    [Fact]
    public void No_source_file_violates_an_Akka_analyzer_rule() =>
        Assert.Empty(
            from file in SourceTree.Of([.. SourceTree.Product, "Eos.Benchmarks", "Eos.Tests"])
            where file.Text.Contains("Actor", StringComparison.Ordinal)
            from violation in ViolationsIn(file.Text)
            select $"{file.Path}: {violation}"
        );

    [Theory]
    [InlineData("ReceiveAsync<int>(async _ => await Self.GracefulStop(time));", "AK1002")]
    [InlineData("foreach (var one in all) Persist(one, _ => { });", "AK1006")]
    [InlineData("Context.System.ActorOf(props);", "AK1008")]
    [InlineData("Receive<int>(async _ => await Run());", "AK2003")]
    [InlineData("Command<int>(async _ => await Run());", "AK2003")]
    public void Each_kind_of_violation_is_detected(string statement, string rule) =>
        Assert.StartsWith(rule, Assert.Single(ViolationsIn($"class A {{ A() {{ {statement} }} }}")));

    private static IEnumerable<string> ViolationsIn(string source) =>
        from call in CSharpSyntaxTree.ParseText(source).GetRoot().DescendantNodes().OfType<InvocationExpressionSyntax>()
        let violation = ViolationOf(call)
        where violation is not null
        select $"{violation} (line {call.GetLocation().GetLineSpan().StartLinePosition.Line + 1})";

    private static string? ViolationOf(InvocationExpressionSyntax call) =>
        NameOf(call.Expression) switch
        {
            "GracefulStop" when call.Ancestors().OfType<InvocationExpressionSyntax>().Any(IsAsyncHandler) =>
                "AK1002: awaiting GracefulStop in a handler can deadlock",
            "Persist" or "PersistAsync" when call.Ancestors().Any(IsLoop) => "AK1006: use PersistAll, not a loop",
            "ActorOf" when $"{call.Expression}".StartsWith("Context.System.", StringComparison.Ordinal) =>
                "AK1008: an actor creates its children with Context.ActorOf",
            "Receive"
            or "ReceiveAny"
            or "Command"
            or "CommandAny" when call.ArgumentList.Arguments.Any(IsAsyncLambda) =>
                "AK2003 to AK2005: this handler is async void; use the method that ends in Async",
            _ => null,
        };

    private static string? NameOf(ExpressionSyntax method) =>
        ((method as MemberAccessExpressionSyntax)?.Name ?? method as SimpleNameSyntax)?.Identifier.Text;

    private static bool IsAsyncHandler(InvocationExpressionSyntax call) =>
        NameOf(call.Expression) is "ReceiveAsync" or "ReceiveAnyAsync" or "CommandAsync" or "CommandAnyAsync";

    private static bool IsLoop(SyntaxNode node) =>
        node is ForStatementSyntax or CommonForEachStatementSyntax or WhileStatementSyntax or DoStatementSyntax;

    private static bool IsAsyncLambda(ArgumentSyntax argument) =>
        argument.Expression is AnonymousFunctionExpressionSyntax lambda
        && lambda.Modifiers.Any(SyntaxKind.AsyncKeyword);
}
