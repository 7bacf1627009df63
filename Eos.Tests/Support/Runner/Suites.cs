namespace Eos.Tests.Support;

/// <summary>Assigns each test to a suite, as listed in <c>Eos.Tests/suites.txt</c>.</summary>
internal static class Suites
{
    /// <summary>The default suite for unlisted tests, which <c>./eos test</c> runs.</summary>
    public const string Quick = "quick";

    /// <summary>The suite of smoke tests, which use real processes.</summary>
    public const string Smoke = "smoke";

    /// <summary>The trait that `dotnet test --filter` selects a suite by.</summary>
    public const string Trait = "Suite";

    private const string RootNamespace = "Eos.Tests.";

    /// <summary>The rows of <c>suites.txt</c>. A prefix matches a test's full name after "Eos.Tests.".</summary>
    public static IReadOnlyList<(string Suite, string Prefix)> Rows { get; } = [.. Read()];

    /// <summary>Returns the row with the test's longest matching prefix, or the quick suite by default.</summary>
    public static (string Suite, string Prefix) RowOf(string testClass, string method)
    {
        var name = $"{testClass}.{method}"[RootNamespace.Length..];
        return Rows.Where(row => name.StartsWith(row.Prefix, StringComparison.Ordinal))
            .Append((Suite: Quick, Prefix: ""))
            .MaxBy(row => row.Prefix.Length);
    }

    /// <summary>Checks whether a name is in a namespace whose tests start node processes.</summary>
    public static bool StartsProcesses(string name) =>
        name.Contains("Eos.Tests.Processes.", StringComparison.Ordinal)
        || name.Contains("Eos.Tests.Scenarios.", StringComparison.Ordinal);

    private static IEnumerable<(string Suite, string Prefix)> Read()
    {
        var suite = Quick;
        foreach (var line in File.ReadLines(RepositoryFile.Path("Eos.Tests/suites.txt")))
        {
            var text = line.Split('#')[0].Trim();
            if (text is ['[', .. var name, ']'])
                suite = name;
            else if (text.Length > 0)
                yield return (suite, text);
        }
    }
}
