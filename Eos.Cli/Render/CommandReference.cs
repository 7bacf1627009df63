using System.CommandLine;
using System.CommandLine.Help;
using System.Text;

namespace Eos.Cli.Render;

/// <summary>Generates the Markdown command reference (docs/reference/cli.md) from the command definitions.</summary>
internal static class CommandReference
{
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
        Options(text, root);
        foreach (var command in root.Subcommands.Where(c => !c.Hidden).OrderBy(c => c.Name, StringComparer.Ordinal))
            Describe(text, command, "eos", 2);
        return text.ToString();
    }

    private static void Describe(StringBuilder text, Command command, string above, int level)
    {
        var name = $"{above} {command.Name}";
        text.Append(new string('#', level)).Append(' ').Append(name).Append("\n\n");
        if (command.Description is { Length: > 0 } description)
            text.Append(Escape(description)).Append("\n\n");
        if (command.Aliases.Count > 0)
            text.Append("Aliases: ")
                .AppendJoin(", ", command.Aliases.Order(StringComparer.Ordinal).Select(a => $"`{a}`"))
                .Append(".\n\n");
        if (command.Action is not null)
            text.Append("    ").Append(Usage(command, name)).Append("\n\n");
        foreach (var argument in command.Arguments.Where(a => !a.Hidden && a.Description is { Length: > 0 }))
            text.Append($"- `{argument.Name}`: {Escape(argument.Description!)}\n");
        if (command.Arguments.Any(a => !a.Hidden && a.Description is { Length: > 0 }))
            text.Append('\n');
        Options(text, command);
        foreach (var below in command.Subcommands.Where(c => !c.Hidden).OrderBy(c => c.Name, StringComparer.Ordinal))
            Describe(text, below, name, Math.Min(level + 1, 4));
    }

    private static void Options(StringBuilder text, Command command)
    {
        var options = command.Options.Where(o => !o.Hidden && o is not HelpOption).ToList();
        foreach (var option in options)
        {
            var value = ValueOf(option);
            text.Append("- ")
                .AppendJoin(
                    ", ",
                    option
                        .Aliases.Prepend(option.Name)
                        .Distinct()
                        .Order(StringComparer.Ordinal)
                        .Select(n => $"`{n}{value}`")
                );
            text.Append(option.Description is { Length: > 0 } description ? $": {Escape(description)}\n" : "\n");
        }
        if (options.Count > 0)
            text.Append('\n');
    }

    /// <summary>Returns the usage line of a command that is invoked as <paramref name="name"/>.</summary>
    public static string Usage(Command command, string name)
    {
        var options = command.Options.Where(o => !o.Hidden && o is not HelpOption).ToList();
        return string.Join(
            ' ',
            [
                name,
                .. options.Any(o => !o.Required) ? ["[options]"] : Array.Empty<string>(),
                .. options.Where(o => o.Required).Select(o => o.Name + ValueOf(o)),
                .. command.Arguments.Where(a => !a.Hidden).Select(Usage),
            ]
        );
    }

    /// <summary>Returns the value placeholder of an option, or an empty string for a flag.</summary>
    public static string ValueOf(Option option) =>
        option.Arity.MaximumNumberOfValues == 0 || option.ValueType == typeof(bool)
            ? ""
            : $" <{option.HelpName ?? "value"}>";

    /// <summary>Formats an argument for a usage line.</summary>
    private static string Usage(Argument argument)
    {
        var name = argument.Arity.MaximumNumberOfValues > 1 ? $"<{argument.Name}>…" : $"<{argument.Name}>";
        return argument.Arity.MinimumNumberOfValues == 0 ? $"[{name}]" : name;
    }

    /// <summary>Escapes angle brackets and asterisks for Markdown.</summary>
    private static string Escape(string text) =>
        text.Replace("<", "\\<", StringComparison.Ordinal).Replace("*", "\\*", StringComparison.Ordinal);
}
