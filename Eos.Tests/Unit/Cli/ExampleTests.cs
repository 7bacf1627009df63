using System.CommandLine;
using System.Text.RegularExpressions;
using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Cli;

/// <summary>Tests that the commands in the documentation are valid.</summary>
public sealed partial class ExampleTests
{
    private static readonly string[] NotOfTheClient =
    [
        "server",
        "package",
        "up",
        "status",
        "down",
        "restore",
        "demo",
        "mount",
        "umount",
        "build",
        "test",
        "chaos",
        "bench",
        "setup",
    ];

    private readonly CommandLine _commands = new(
        new Session(
            new Terminal(TextWriter.Null, TextWriter.Null, Stream.Null, Stream.Null, false, false),
            _ => throw new InvalidOperationException("nobody is asked"),
            new Names("/nonexistent", "/nonexistent")
        )
    );

    [Fact]
    public void Every_example_parses_as_a_valid_command()
    {
        var examples = Examples
            .All.Where(e => e.File != "docs/reference/cli.md")
            .Select(e => (e.File, e.Line, Arguments: Examples.ArgumentsOf(e.Line)))
            .ToList();
        Assert.True(examples.Count > 30, $"{examples.Count} examples were found");
        var wrong = examples
            .Where(e => !NotOfTheClient.Contains(e.Arguments.FirstOrDefault()))
            .Select(e => $"{e.Line}: {ProblemOf(e.Arguments)}")
            .Where(IsProblem)
            .ToList();
        Assert.Empty(wrong);
    }

    [Fact]
    public void Commands_and_options_mentioned_in_the_documentation_exist()
    {
        var calls = Examples.InText.Where(call => call.File != "docs/reference/cli.md").ToList();
        Assert.True(calls.Count > 60, $"{calls.Count} were found");
        var wrong =
            from call in calls
            let args = call.Line.Split(" -- ")[0].Split(' ')[1..]
            where !args[0].StartsWith('-') && !NotOfTheClient.Contains(args[0])
            from noun in args[0].Split('|')
            from problem in ProblemsOf(noun, args[1..])
            select $"{call.File}: {call.Line}: {problem}";
        Assert.Empty(wrong);
    }

    [Fact]
    public void Every_argument_and_option_has_a_description() =>
        Assert.Empty(
            from command in CommandsBelow(_commands.Root)
            from text in command
                .Arguments.Where(a => !a.Hidden)
                .Select(a => (a.Name, a.Description))
                .Concat(command.Options.Where(o => !o.Hidden).Select(o => (o.Name, o.Description)))
            where string.IsNullOrEmpty(text.Description)
            select $"{command.Name} {text.Name}"
        );

    [Fact]
    public void Every_usage_line_in_the_reference_parses_with_sample_arguments()
    {
        var usages = Examples.Of("docs/reference/cli.md").ToList();
        Assert.True(usages.Count > 100, $"{usages.Count} usages were found");
        var wrong = usages
            .Select(usage => $"{usage}: {ProblemOf(Examples.ArgumentsOf(WithArguments(usage)))}")
            .Where(IsProblem)
            .ToList();
        Assert.Empty(wrong);
    }

    /// <summary>Covers the forms that <c>docs/reference/cli.md</c> describes.</summary>
    [Theory]
    [InlineData("vid set membership 4713 -uids 4714,4715")]
    [InlineData("vid set membership 4713 -gids 4714")]
    [InlineData("vid set membership 4713 +sudo")]
    [InlineData("vid set membership 4713 -sudo")]
    [InlineData("vid set map -https CN=ann vuid:4713 vgid:4713")]
    [InlineData("vid set map -sss ann vuid:4713")]
    [InlineData("vid set geotag 10.1. here::there")]
    [InlineData("vid set --help")]
    [InlineData("access set limit 100 rate:user:*:OpenRead")]
    [InlineData("access set redirect other:2552:100 r")]
    [InlineData("ns update_quotanode /eos/dev uid:1 bytes:5")]
    [InlineData("file tag /eos/dev/f -12")]
    [InlineData("-r 0 0 quota set -u 5 -v 10G -p /eos/dev")]
    public void Arguments_that_look_like_options_are_parsed_as_arguments(string line)
    {
        Assert.Equal("", ProblemOf(line.Split(' ')));
        Assert.Equal("", ProblemOf(["--mgm", "node1:2552", "--comment", "why", .. line.Split(' ')]));
    }

    /// <summary>
    /// A subcommand's help would show its parent's arguments, as if they were required between the two.
    /// </summary>
    [Fact]
    public void Commands_with_subcommands_have_no_visible_arguments() =>
        Assert.Empty(
            _commands
                .Root.Subcommands.Where(c => c.Subcommands.Count > 0 && c.Arguments.Any(a => !a.Hidden))
                .Select(c => c.Name)
        );

    private static IEnumerable<Command> CommandsBelow(Command command) =>
        command.Subcommands.SelectMany(CommandsBelow).Append(command);

    /// <summary>Returns the unknown parts of <c>noun verb --option</c>. Uppercase words are placeholders.</summary>
    private IEnumerable<string> ProblemsOf(string noun, string[] args)
    {
        if (Find(_commands.Root, noun) is not { } command)
            return [$"no command {noun}"];
        foreach (var arg in args.TakeWhile(arg => Verbs().IsMatch(arg)))
        {
            if (command.Subcommands.Count == 0)
                break;
            var verbs = arg.Split('|');
            if (verbs.FirstOrDefault(verb => Find(command, verb) is null) is { } unknown)
                return [$"no command {noun} {unknown}"];
            command = Find(command, verbs[0])!;
        }
        return args.SelectMany(arg => arg.Trim('[', ']').Split('|'))
            .Where(arg => OptionName().IsMatch(arg))
            .Where(arg => !command.Options.Any(o => o.Name == arg || o.Aliases.Contains(arg)))
            .Select(arg => $"no option {arg}");
    }

    private static Command? Find(Command above, string name) =>
        above.Subcommands.FirstOrDefault(c => c.Name == name || c.Aliases.Contains(name));

    private static bool IsProblem(string line) => !line.EndsWith(": ", StringComparison.Ordinal);

    /// <summary>Fills in placeholders: <c>eos mv &lt;old&gt; &lt;new&gt;</c> becomes <c>eos mv 1 1</c>.</summary>
    private static string WithArguments(string usage) =>
        Arguments()
            .Replace(Options().Replace(usage, ""), argument =>
                string.Join(' ', argument.Value.Split(' ').Select(_ => "1"))
            );

    private string ProblemOf(IReadOnlyList<string> args) => _commands.Parse(args, inShell: false).Problem?.Text ?? "";

    [GeneratedRegex("^[a-z][a-z_|-]*$")]
    private static partial Regex Verbs();

    [GeneratedRegex("^--?[a-zA-Z-]+$")]
    private static partial Regex OptionName();

    [GeneratedRegex(@"\[[^\]]*\]…?")]
    private static partial Regex Options();

    [GeneratedRegex("<[^>]*>…?")]
    private static partial Regex Arguments();
}
