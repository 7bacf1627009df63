using System.CommandLine;
using System.CommandLine.Help;

namespace Eos.Cli.Render;

/// <summary>Formats the usage line of a command for errors, help and manual pages.</summary>
internal static class UsageText
{
    public static List<Option> OptionsOf(Command command) =>
        [.. command.Options.Where(o => !o.Hidden && o is not HelpOption)];

    /// <summary>Returns the usage line of a command that is invoked as <paramref name="name"/>.</summary>
    public static string Usage(Command command, string name) => Usage(command, name, OptionsOf(command));

    public static string Usage(Command command, string name, List<Option> options) =>
        string.Join(
            ' ',
            [
                name,
                .. options.Any(o => !o.Required) ? ["[options]"] : Array.Empty<string>(),
                .. options.Where(o => o.Required).Select(o => o.Name + ValueOf(o)),
                .. command.Arguments.Where(a => !a.Hidden).Select(Usage),
            ]
        );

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
}
