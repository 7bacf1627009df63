using System.CommandLine;
using System.CommandLine.Help;
using Eos.Cli.Render;

namespace Eos.Program;

/// <summary>Implements <c>eos --man-page</c>, which generates eos(1) in roff from the command definitions.</summary>
internal static class ManPage
{
    /// <param name="own">The usage lines and help texts of the non-client commands.</param>
    public static IEnumerable<string> Write(IEnumerable<(string Line, string Text)> own, Command client) =>
        [
            ".TH EOS 1",
            ".SH NAME",
            @"eos \- server and command-line client of the Eos distributed storage system",
            ".SH SYNOPSIS",
            "eos [options] [command ...]",
            ".SH DESCRIPTION",
            Escape($"{client.Description} The exit code is an errno value. The manual is in /usr/share/doc/eos."),
            ".SH RUNNING NODES",
            .. own.SelectMany(command =>
                (string[])[".TP", Bold($"eos {command.Line}"), ".nf", .. command.Text.Split('\n').Select(Escape), ".fi"]
            ),
            ".SH OPTIONS",
            .. Options(client),
            ".SH COMMANDS",
            .. DescribeSubcommands(client, "eos"),
        ];

    private static IEnumerable<string> DescribeSubcommands(Command above, string name) =>
        above
            .Subcommands.Where(command => !command.Hidden)
            .OrderBy(command => command.Name, StringComparer.Ordinal)
            .SelectMany(command => Describe(command, $"{name} {command.Name}"));

    private static IEnumerable<string> Describe(Command command, string name) =>
        [
            ".TP",
            Bold(command.Action is null ? name : UsageText.Usage(command, name)),
            Escape(command.Description ?? ""),
            ".RS",
            .. Options(command),
            ".RE",
            .. DescribeSubcommands(command, name),
        ];

    private static IEnumerable<string> Options(Command command) =>
        command
            .Options.Where(option => !option.Hidden && option is not HelpOption)
            .SelectMany(option =>
                (string[])
                    [
                        ".TP",
                        Bold(
                            string.Join(", ", option.Aliases.Prepend(option.Name).Distinct())
                                + UsageText.ValueOf(option)
                        ),
                        Escape(option.Description ?? ""),
                    ]
            );

    private static string Bold(string text) => $@"\fB{Escape(text)}\fR";

    private static string Escape(string text) =>
        @"\&" + text.Replace(@"\", @"\e").Replace("-", @"\-").Replace("…", "...").ReplaceLineEndings(" ");
}
