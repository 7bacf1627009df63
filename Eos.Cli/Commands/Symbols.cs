using System.CommandLine;

namespace Eos.Cli.Commands;

/// <summary>Declares the options of commands.</summary>
internal static class Symbols
{
    public static Option<bool> Flag(string name, string description) => new(name) { Description = description };

    public static Option<bool> Flag(string name, string alias, string description) =>
        new(name, alias) { Description = description };

    /// <param name="helpName">What the help calls the value, or null to use the option's name.</param>
    public static Option<string> Value(string name, string description, string? helpName = null) =>
        new(name) { Description = description, HelpName = helpName };
}
