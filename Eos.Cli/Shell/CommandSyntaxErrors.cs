using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Parsing;
using Eos.Cli.Render;

namespace Eos.Cli.Shell;

/// <summary>Produces user-friendly syntax errors, because the parser's own messages mention .NET types.</summary>
internal static class CommandSyntaxErrors
{
    /// <summary>
    /// Returns the syntax error of a line, or null. The parser treats an unknown option as a path and rejects the next
    /// argument, so this method reports the option instead, unless it follows <c>--</c>.
    /// </summary>
    public static string? Find(ParseResult parsed, IReadOnlyList<string> args)
    {
        if (parsed.Action is HelpAction)
            return null;
        if (DescribeTypo(parsed, args) is { } typo)
            return typo;
        var options = args.TakeWhile(arg => arg != "--")
            .Where(arg => arg.Length > 1 && arg[0] == '-' && !EosSyntax.IsNumber(arg))
            .ToHashSet(StringComparer.Ordinal);
        var result = parsed.CommandResult;
        var unknown = result
            .Tokens.Select(t => t.Value)
            .Concat(parsed.UnmatchedTokens)
            .FirstOrDefault(options.Contains);
        if (unknown is not null)
            return $"{result.Command.Name} has no option {unknown}";
        if (parsed.Errors.Count == 0)
            return null;
        var verb = Verb(result);
        var problem = parsed
            .Errors.Select(e => DescribeSymbolError(e.SymbolResult, verb))
            .FirstOrDefault(text => text is not null);
        if (problem is not null)
            return problem;
        if (parsed.UnmatchedTokens.FirstOrDefault() is { } arg)
            return DescribeUnmatched(arg, result, verb);
        if (result.Command.Action is null)
            return $"{verb} requires a subcommand: {SubcommandNames(result.Command)}";
        return $"usage: {UsageText.Usage(result.Command, verb)}";
    }

    /// <summary>Reports a mistyped command, which the parser skips, so that its other errors would mislead.</summary>
    private static string? DescribeTypo(ParseResult parsed, IReadOnlyList<string> args)
    {
        if (parsed.UnmatchedTokens is not [[not '-', ..] typed, ..])
            return null;
        var isFirst = typed == args.ElementAtOrDefault(EosSyntax.IndexOfCommand(args));
        var parent = isFirst ? parsed.RootCommandResult : parsed.CommandResult;
        if (CommandSuggestions.For(typed, parent.Command) is not [_, ..] names)
            return null;
        var problem = isFirst ? "unknown command" : $"{Verb(parent)} has no command";
        return $"{problem} '{typed}'; did you mean '{string.Join("' or '", names)}'?";
    }

    private static string DescribeUnmatched(string arg, CommandResult result, string verb)
    {
        if (result.Parent is null)
            return $"unknown command '{arg}'; run 'eos help' for a list of commands";
        return result.Command.Subcommands.Count > 0 && result.Command.Action is null
            ? $"{verb} has no command '{arg}'; use one of {SubcommandNames(result.Command)}"
            : $"{verb}: unexpected argument '{arg}'; usage: {UsageText.Usage(result.Command, verb)}";
    }

    private static string? DescribeSymbolError(SymbolResult? symbol, string verb) =>
        symbol switch
        {
            ArgumentResult { Parent: OptionResult option } => DescribeSymbolError(option, verb),
            OptionResult option when option.Tokens.Count < option.Option.Arity.MinimumNumberOfValues =>
                $"{verb}: {NameOf(option)} needs <{option.Option.HelpName ?? "value"}>",
            OptionResult option =>
                $"{verb}: invalid value '{string.Join(' ', option.Tokens.Select(t => t.Value))}' for {NameOf(option)}",
            ArgumentResult { Tokens.Count: > 0 } argument
                when argument.Tokens.Count >= argument.Argument.Arity.MinimumNumberOfValues =>
                $"{verb}: invalid {argument.Argument.Name} '{string.Join(' ', argument.Tokens.Select(t => t.Value))}'",
            _ => null,
        };

    private static string NameOf(OptionResult option) => option.IdentifierToken?.Value ?? option.Option.Name;

    /// <summary>Returns the full command name, such as <c>file drop</c>, or <c>eos</c> for the root command.</summary>
    private static string Verb(CommandResult result)
    {
        var names = new List<string>();
        for (SymbolResult? at = result; at is CommandResult { Parent: not null } command; at = command.Parent)
            names.Insert(0, command.Command.Name);
        return names.Count > 0 ? string.Join(' ', names) : "eos";
    }

    private static string SubcommandNames(Command command) =>
        string.Join(", ", command.Subcommands.Where(c => !c.Hidden).Select(c => c.Name).Order(StringComparer.Ordinal));
}
