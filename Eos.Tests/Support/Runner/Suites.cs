namespace Eos.Tests.Support;

/// <summary>Assigns every test to one part of the gate or to one suite, as `Eos.Tests/suites.txt` says.</summary>
internal static class Suites
{
    /// <summary>The tests of `./eos test`: all that the table does not assign.</summary>
    public const string Quick = "quick";

    /// <summary>The gate's tests with real processes.</summary>
    public const string Smoke = "smoke";

    /// <summary>The trait that `dotnet test --filter` selects a suite by.</summary>
    public const string Trait = "Suite";

    private const string RootNamespace = "Eos.Tests.";

    /// <summary>The table's rows. A prefix is the beginning of a test's full name, after "Eos.Tests.".</summary>
    public static IReadOnlyList<(string Suite, string Prefix)> Rows { get; } = [.. Read()];

    /// <summary>The row with the longest prefix that matches a test, or an empty prefix for a quick test.</summary>
    public static (string Suite, string Prefix) RowOf(string testClass, string method)
    {
        var name = $"{testClass}.{method}"[RootNamespace.Length..];
        return Rows.Where(row => name.StartsWith(row.Prefix, StringComparison.Ordinal))
            .Append((Suite: Quick, Prefix: ""))
            .MaxBy(row => row.Prefix.Length);
    }

    /// <summary>Whether a name is in a namespace whose tests start nodes as processes.</summary>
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
