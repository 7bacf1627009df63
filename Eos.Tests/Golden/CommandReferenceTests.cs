using Eos.Cli;
using Eos.Cli.Commands;
using Eos.Cli.Shell;
using Eos.Tests.Support;

namespace Eos.Tests.Golden;

public class CommandReferenceTests
{
    /// <summary>
    /// After changing a command, regenerate the page: <c>EOS_ACCEPT=1 dotnet test --filter CommandReference</c>.
    /// </summary>
    [Fact]
    public void The_command_line_reference_matches_the_commands() =>
        RepositoryFile.MustEqual("docs/reference/cli.md", CommandReference.Write(new CommandLine(NewSession()).Root));

    [Theory]
    [InlineData("access ls", "--json")]
    [InlineData("access ls", "-m")]
    [InlineData("fileinfo", "--checksum")]
    public void A_command_names_the_options_that_are_described_elsewhere(string command, string option)
    {
        var page = CommandReference.Write(new CommandLine(NewSession()).Root);
        var section = page.Split($"# eos {command}\n")[1].Split("\n#")[0];
        Assert.Matches($"(?m)^- (`-[^`]+`, )*`{option}`", section);
    }

    [Fact]
    public void Only_the_command_named_by_the_first_argument_is_built()
    {
        var session = NewSession();
        foreach (var name in Nouns.All(session).Select(command => command.Name))
            Assert.Equal(name, Assert.Single(new CommandLine(session, name).Root.Subcommands).Name);
        foreach (var other in (string[])["help", "--json", "lss"])
            Assert.Equal(new CommandLine(session).CommandNames, new CommandLine(session, other).CommandNames);
    }

    private static Session NewSession()
    {
        var terminal = new Terminal(
            TextWriter.Null,
            TextWriter.Null,
            Stream.Null,
            Stream.Null,
            outputIsTerminal: false,
            inputIsTerminal: false
        );
        return new Session(
            terminal,
            _ => throw new InvalidOperationException("nobody is asked"),
            new Names("/nonexistent", "/nonexistent")
        );
    }
}
