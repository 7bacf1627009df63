using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Client;
using Eos.Gateway;

namespace Eos.Tests.Unit.Cli;

/// <summary>Tests that an unknown option in any position is named in the error, and nothing is sent.</summary>
public sealed class UnknownOptionTests
{
    public static TheoryData<string> Verbs()
    {
        var terminal = new Terminal(new StringWriter(), new StringWriter(), Stream.Null, Stream.Null, false, false);
        var line = new CommandLine(
            new Session(
                terminal,
                _ => new EosClient(new FakeGateway(), GatewayProtocol.Claim.Nobody),
                new Names("/nonexistent", "/nonexistent")
            )
        );
        var verbs = new TheoryData<string>();
        foreach (var name in line.CommandNames)
        {
            verbs.Add(name);
            foreach (var arg in line.CandidatesAfter(name).Where(arg => arg[0] != '-'))
                verbs.Add($"{name} {arg}");
        }
        return verbs;
    }

    [Theory]
    [MemberData(nameof(Verbs))]
    public async Task Every_command_reports_an_unknown_option_by_name(string verb)
    {
        string[] args = verb.Split(' ');
        foreach (
            string[] rest in (string[][])
                [
                    ["--nonsense"],
                    ["--nonsense", "/eos"],
                    ["--nonsense", "/eos", "/eos/dev"],
                    ["/eos", "--nonsense"],
                    ["--nonsense=3", "/eos", "7"],
                ]
        )
        {
            var gateway = new FakeGateway();
            var run = new Run(gateway);
            Assert.Equal(22, await run.Line([.. args, .. rest]));
            Assert.Contains(
                $" has no option {rest.First(arg => arg[0] == '-')} (errc=22) (Invalid argument)",
                run.Error
            );
            Assert.Empty(gateway.Requests);
        }
    }
}
