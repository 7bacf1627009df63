using System.CommandLine;
using System.Text;
using static Eos.Cli.Render.UsageText;

namespace Eos.Tests.Golden;

/// <summary>Generates the Markdown command reference (docs/reference/cli.md) from the command definitions.</summary>
internal static class CommandReference
{
    /// <summary>An argument that this many commands describe alike is described once, at the top.</summary>
    private const int CommonArgumentUses = 4;

    /// <summary>A repeated list of this many options only names them, and links to its first command.</summary>
    private const int MinLinkedOptions = 3;

    public static string Write(Command root)
    {
        var text = new StringBuilder();
        text.Append("# Command-line reference\n\n");
        text.Append(
            "This page lists the client commands of `eos` with their arguments and options. See\n"
                + "[command permissions](command-permissions.md) for who can run each one. The page is generated\n"
                + "from the help texts; to update it, run the test `CommandReferenceTests` with `EOS_ACCEPT=1`.\n\n"
        );
        text.Append(root.Description).Append("\n\n");
        text.Append("    eos [options] [command …]\n\n");
        text.Append(ListOf(OptionsOf(root).Select(Describe)));

        var commands = CommandsBelow(root, "eos").ToList();
        var common = FindCommonArguments(commands.Select(one => one.Command));
        text.Append("Where a command's usage shows `[-m]` or `[-j]`, that option can also follow the command.\n");
        text.Append("These arguments mean the same for all commands that do not describe them:\n\n");
        text.Append(ListOf(common));

        var firstUses = new Dictionary<string, string>();
        foreach (var (name, command) in commands)
        {
            var formats = OptionsOf(command).FindAll(option => IsOutputFormat(option, root));
            var options = OptionsOf(command).Except(formats).ToList();
            var start = name + string.Concat(formats.Select(option => $" [{option.Name}]"));
            AppendHeading(text, command, name);
            if (command.Action is not null)
                text.Append($"    {Usage(command, start, options)}\n\n");
            text.Append(ListOf(ArgumentsOf(command).Select(Describe).Except(common)));

            List<string> lines = [.. options.Select(Describe)];
            var list = ListOf(lines);
            if (options.Count >= MinLinkedOptions && firstUses.TryGetValue(list, out var first))
                lines = [$"{NamesOf(options)}: As for [`{first}`](#{first.Replace(' ', '-')})."];
            firstUses.TryAdd(list, name);
            if (formats.Count > 0)
                lines.Add($"{NamesOf(formats)}: The output format.");
            text.Append(ListOf(lines));
        }

        return text.ToString();
    }

    private static IEnumerable<(string Name, Command Command)> CommandsBelow(Command parent, string name) =>
        parent
            .Subcommands.Where(c => !c.Hidden)
            .OrderBy(c => c.Name, StringComparer.Ordinal)
            .SelectMany(c => CommandsBelow(c, $"{name} {c.Name}").Prepend(($"{name} {c.Name}", c)));

    /// <summary>Returns the most frequent description of each argument name, if it is frequent enough.</summary>
    private static List<string> FindCommonArguments(IEnumerable<Command> commands) =>
        [
            .. commands
                .SelectMany(ArgumentsOf)
                .Where(argument => argument.Name != "arguments") // This name stands for any syntax.
                .GroupBy(argument => argument.Name)
                .Select(named => named.CountBy(Describe).MaxBy(uses => uses.Value))
                .Where(uses => uses.Value >= CommonArgumentUses)
                .Select(uses => uses.Key)
                .Order(StringComparer.Ordinal),
        ];

    private static void AppendHeading(StringBuilder text, Command command, string name)
    {
        text.Append('#', Math.Min(name.Split(' ').Length, 4)).Append($" {name}\n\n");
        if (command.Description is { Length: > 0 } description)
            text.Append(Escape(description)).Append("\n\n");
        if (command.Aliases.Count > 0)
            text.Append("Aliases: ")
                .AppendJoin(", ", command.Aliases.Order(StringComparer.Ordinal).Select(a => $"`{a}`"))
                .Append(".\n\n");
    }

    private static IEnumerable<Argument> ArgumentsOf(Command command) =>
        command.Arguments.Where(a => !a.Hidden && a.Description is { Length: > 0 });

    /// <summary>Checks for <c>-m</c> or <c>-j</c> with the same names and meaning as before a command.</summary>
    private static bool IsOutputFormat(Option option, Command root) =>
        option.Name is "-m" or "-j"
        && root.Options.Any(other => option.Aliases.Contains(other.Name) && other.Description == option.Description);

    private static string Describe(Argument argument) => $"`{argument.Name}`: {Escape(argument.Description!)}";

    private static string Describe(Option option) =>
        NamesOf([option]) + (option.Description is { Length: > 0 } description ? $": {Escape(description)}" : "");

    private static string NamesOf(List<Option> options) =>
        string.Join(
            ", ",
            from option in options
            from name in option.Aliases.Prepend(option.Name).Distinct().Order(StringComparer.Ordinal)
            select $"`{name}{ValueOf(option)}`"
        );

    private static string ListOf(IEnumerable<string> items)
    {
        var lines = string.Concat(items.Select(item => $"- {item}\n"));
        return lines.Length == 0 ? "" : $"{lines}\n";
    }

    /// <summary>Escapes angle brackets and asterisks for Markdown.</summary>
    private static string Escape(string text) =>
        text.Replace("<", "\\<", StringComparison.Ordinal).Replace("*", "\\*", StringComparison.Ordinal);
}
