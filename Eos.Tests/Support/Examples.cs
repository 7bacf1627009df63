using System.Text.RegularExpressions;

namespace Eos.Tests.Support;

/// <summary>
/// Finds the <c>eos</c> commands in the documentation's code blocks, at the start of a line or after a pipe.
/// </summary>
internal static partial class Examples
{
    /// <summary>The README and all pages under <c>docs</c>.</summary>
    public static IEnumerable<string> Pages =>
        Directory
            .GetFiles(RepositoryFile.Path("docs"), "*.md", SearchOption.AllDirectories)
            .Order(StringComparer.Ordinal)
            .Select(file => $"docs/{Path.GetRelativePath(RepositoryFile.Path("docs"), file)}")
            .Prepend("README.md");

    /// <summary>The example commands of all pages, each with its file.</summary>
    public static IEnumerable<(string File, string Line)> All =>
        Pages.SelectMany(file => Of(file).Select(line => (file, line)));

    /// <summary>The commands in inline code, such as <c>eos fs rm ID</c>.</summary>
    public static IEnumerable<(string File, string Line)> InText =>
        from file in Pages
        from Match code in InlineCall().Matches(File.ReadAllText(RepositoryFile.Path(file)))
        select (file, code.Groups[1].Value.Replace("\\|", "|"));

    /// <param name="heading">The heading of the section to search, or empty for the whole page.</param>
    public static IEnumerable<string> Of(string file, string heading = "")
    {
        var isFenced = false;
        var isMeant = heading.Length == 0;
        foreach (var line in Continuation().Replace(File.ReadAllText(RepositoryFile.Path(file)), "").Split('\n'))
        {
            if (line.StartsWith("```", StringComparison.Ordinal))
                isFenced = !isFenced;
            else if (!isFenced && line.StartsWith('#') && heading.Length > 0)
                isMeant = line.TrimStart('#', ' ') == heading;
            else if (isMeant && (isFenced || line.StartsWith("    ", StringComparison.Ordinal)) && Call().IsMatch(line))
                yield return line.Trim();
        }
    }

    /// <summary>Returns the arguments after <c>eos</c>, up to any comment, pipe or redirection.</summary>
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

    [GeneratedRegex(@"\\\n *")]
    private static partial Regex Continuation();

    [GeneratedRegex(@"(^|\s)#")]
    private static partial Regex Comment();
}
