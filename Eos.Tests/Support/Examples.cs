using System.Text.RegularExpressions;

namespace Eos.Tests.Support;

/// <summary>
/// Lines of the documentation that call `eos`: what stands in a code block and begins so, or has it behind a pipe.
/// </summary>
internal static partial class Examples
{
    /// <summary>The README and all pages of docs.</summary>
    public static IEnumerable<string> Pages =>
        Directory
            .GetFiles(RepositoryFile.Path("docs"), "*.md", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
            .Select(file => $"docs/{Path.GetRelativePath(RepositoryFile.Path("docs"), file)}")
            .Prepend("README.md");

    /// <summary>The examples of all pages, each with its file.</summary>
    public static IEnumerable<(string File, string Line)> All =>
        Pages.SelectMany(file => Of(file).Select(line => (file, line)));

    /// <summary>Commands that stand within the text of a page, as `eos fs rm ID`.</summary>
    public static IEnumerable<(string File, string Line)> InText =>
        from file in Pages
        from Match code in InlineCall().Matches(File.ReadAllText(RepositoryFile.Path(file)))
        select (file, code.Groups[1].Value.Replace("\\|", "|"));

    /// <param name="heading">Only below this heading; empty: everywhere.</param>
    public static IEnumerable<string> Of(string file, string heading = "")
    {
        var isFenced = false;
        var isMeant = heading.Length == 0;
        foreach (var line in File.ReadLines(RepositoryFile.Path(file)))
        {
            if (line.StartsWith("```", StringComparison.Ordinal))
                isFenced = !isFenced;
            else if (!isFenced && line.StartsWith('#') && heading.Length > 0)
                isMeant = line.TrimStart('#', ' ') == heading;
            else if (isMeant && (isFenced || line.StartsWith("    ", StringComparison.Ordinal)) && Call().IsMatch(line))
                yield return line.Trim();
        }
    }

    /// <summary>The words behind `eos`, without the comment and what follows a pipe or a redirection.</summary>
    public static IReadOnlyList<string> ArgumentsOf(string line)
    {
        var rest = Call().Match(line).Groups["words"].Value;
        if (Comment().Match(rest) is { Success: true } comment)
            rest = rest[..comment.Index];
        Assert.True(Eos.Cli.Shell.ArgumentSplitter.TrySplit(rest, out var args, out var problem), $"{line}: {problem}");
        return [.. args.TakeWhile(arg => arg is not ("|" or ">" or "&&" or "&"))];
    }

    [GeneratedRegex(@"^(\s*|.*\|\s*)(\./)?eos(\s+(?<words>.*))?$")]
    private static partial Regex Call();

    [GeneratedRegex(@"`(eos [^`\n]+)`")]
    private static partial Regex InlineCall();

    [GeneratedRegex(@"(^|\s)#")]
    private static partial Regex Comment();
}
