using System.CommandLine;

namespace Eos.Program;

/// <summary>Implements <c>eos --complete LINE</c>, which shell completion scripts call to list candidates.</summary>
internal static class Completion
{
    /// <param name="line">The command line up to the cursor, including the program name.</param>
    /// <param name="own">The non-client commands and their options.</param>
    public static IEnumerable<string> Of(string line, Command client, IReadOnlyDictionary<string, string[]> own)
    {
        var args = line.TrimStart().Split(' ').Skip(1).ToList();
        var begun = args.LastOrDefault() ?? "";
        var before = args.SkipLast(1).Where(arg => arg.Length > 0).ToList();
        var command = before.Aggregate(client, (above, arg) =>
            above.Subcommands.FirstOrDefault(below => below.Name == arg || below.Aliases.Contains(arg)) ?? above
        );
        var all =
            before is [var first, ..] && own.TryGetValue(first, out var options)
                ? options.Where(_ => begun.StartsWith('-'))
            : begun.StartsWith('-') ? command.Options.Where(o => !o.Hidden).SelectMany(o => o.Aliases.Prepend(o.Name))
            : command.Subcommands.Where(c => !c.Hidden).Select(c => c.Name).Concat(before.Count == 0 ? own.Keys : []);
        return all.Where(arg => arg.StartsWith(begun, StringComparison.Ordinal))
            .Distinct()
            .Order(StringComparer.Ordinal);
    }
}
