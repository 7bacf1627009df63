using System.Buffers;
using System.Text.RegularExpressions;

namespace Eos.Tests.Architecture;

/// <summary>Checks that the product and the tests run a directory's turn through one function.</summary>
public sealed class TurnTests
{
    private const string TurnFile = "Eos.Actors/Namespace/DirectoryTurn.cs",
        RulesFile = "Eos.Actors/Namespace/DirectoryRules.cs",
        TestsFile = "Eos.Tests/Unit/Namespace/TurnStepTests.cs";

    private const string Call = @"\b(?!Events\.)([A-Z]\w+\.[A-Z]\w+)\(";

    /// <summary>The methods of other classes that the turn calls.</summary>
    private static readonly List<string> Steps = Find(Call, TurnFile);

    [Fact]
    public void Only_the_turn_calls_its_steps() =>
        Assert.Empty(CallsOf(Steps, SourceTree.Product).Where(call => call.Path != TurnFile).ToList());

    [Fact]
    public void No_test_double_or_simulation_calls_a_step_or_the_rule_of_a_message()
    {
        var rules = Find(@"\b(\w+Rules\.[A-Z]\w+)\(", RulesFile);
        string[] parts =
        [
            "DirectoryTurn.Decide",
            "DirectoryRules.Decide",
            "DirectoryRules.Tick",
            "MoveRules.HandleDecided",
            "FeedRules.Changes",
        ];
        string[] folders = ["Eos.Tests/Support", "Eos.Tests/Simulation", "Eos.Tests/Properties"];

        Assert.Empty(CallsOf([.. Steps, .. rules, .. parts], folders));
    }

    [Fact]
    public void Every_step_has_a_test() => Assert.Equal(Steps, Find(@"Trait\(Step, ""(.+)""\)", TestsFile));

    private static List<string> Find(string pattern, string file) =>
        [
            .. Regex
                .Matches(File.ReadAllText(Path.Combine(SourceTree.Root, file)), pattern)
                .Select(match => match.Groups[1].Value)
                .Distinct()
                .Order(StringComparer.Ordinal),
        ];

    private static IEnumerable<(string Path, string Call)> CallsOf(List<string> methods, string[] folders)
    {
        var anyCall = SearchValues.Create(
            [.. methods.Select(method => $"{method}(")],
            StringComparison.OrdinalIgnoreCase
        );
        return from file in SourceTree.Of(folders)
            let text = Regex.Replace(file.Text, @"\n *\.", ".")
            where text.AsSpan().ContainsAny(anyCall)
            from method in methods
            where text.Contains($"{method}(", StringComparison.OrdinalIgnoreCase)
            select (file.Path, method);
    }
}
