using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Program;

namespace Eos.Tests.Unit.Setup;

/// <summary>Tests the shell completions and the man page, which are generated from the command definitions.</summary>
public sealed class ManualPagesTests
{
    private readonly System.CommandLine.Command _client = new CommandLine(
        new Session(
            new Terminal(TextWriter.Null, TextWriter.Null, Stream.Null, Stream.Null, false, false),
            _ => throw new InvalidOperationException("nobody is asked"),
            new Names("/nonexistent", "/nonexistent")
        )
    ).Root;

    [Theory]
    [InlineData("eos se", "server service")]
    [InlineData("eos qdb l", "lead ls")]
    [InlineData("eos --mgm host1  fs re", "replace retire")]
    [InlineData("eos backup --fo", "--folder")]
    [InlineData("eos server --d", "--data --disk")]
    [InlineData("eos cp /et", "")]
    public void Completion_suggests_matching_commands_and_options(string line, string args) =>
        Assert.Equal(
            args,
            string.Join(
                ' ',
                Completion.Of(
                    line,
                    _client,
                    new Dictionary<string, string[]> { ["server"] = ["--data", "--disk", "--join"] }
                )
            )
        );

    [Fact]
    public void The_man_page_lists_every_command_and_escapes_roff_control_characters()
    {
        var lines = ManPage.Write([("up", ".so /etc/passwd\n'x \\fB")], _client).ToList();
        Assert.All(_client.Subcommands.Where(c => !c.Hidden), c =>
            Assert.Contains(lines, line => line.StartsWith($@"\fB\&eos {c.Name}"))
        );
        Assert.Contains(@"\&'x \efB", lines);
        Assert.Equal(
            [".RE", ".RS", ".SH", ".TH", ".TP", ".fi", ".nf"],
            lines
                .Where(line => line[0] is '.' or '\'')
                .Select(line => line[..3])
                .Distinct()
                .Order(StringComparer.Ordinal)
        );
    }
}
