using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Client;
using Eos.Identity;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Accounts;

/// <summary>An in-memory instance with the users ann and bob, homes of 100 bytes, and the team physics.</summary>
internal sealed class Lab
{
    public const uint Ann = AccountTable.FirstId,
        Bob = Ann + 1;

    public const string Home = "/eos/dev/home/ann",
        Team = "/eos/dev/teams/physics";

    public Lab()
    {
        Must(0, "user add ann", "quota=100");
        Must(0, "user add bob", "quota=100");
        Must(0, "team add physics ann bob", "quota=500");
    }

    public NamespaceInMemory Eos { get; } = new();

    /// <summary>Builds an admin request from a command, and options of the form <c>name=value</c>.</summary>
    public Administer Request(uint uid, string command, params string[] options)
    {
        var parts = command.Split(' ');
        var pairs = options.Select(one => one.Split('=', 2)).Select(one => KeyValuePair.Create(one[0], one[1]));
        return new(
            Eos.Head(uid),
            parts[0],
            parts.ElementAtOrDefault(1) ?? "",
            [.. parts.Skip(2)],
            NoOptions.AddRange(pairs)
        );
    }

    public Report Must(uint uid, string command, params string[] options) =>
        Assert.IsType<Report>(Eos.Do(Request(uid, command, options)));

    /// <summary>Runs a line of the command line client as a user.</summary>
    public async Task<Outcome> RunAsync(uint uid, string line)
    {
        var (output, error) = (new StringWriter(), new StringWriter());
        var terminal = new Terminal(output, error, Stream.Null, Stream.Null, false, false);
        await using var session = new Session(
            terminal,
            options => new EosClient(new LinkInMemory(Eos), options.Claim),
            new Names("/nonexistent", "/nonexistent")
        );
        string[] args = ["-r", $"{uid}", $"{uid}", .. line.Split(' ')];
        var code = await new CommandLine(session).RunAsync(args, inShell: false, CancellationToken.None);
        return new(code, $"{output}", $"{error}");
    }

    public async Task MustRunAsync(uint uid, string line)
    {
        var outcome = await RunAsync(uid, line);
        Assert.True(outcome.Code == 0, $"{line}: {outcome.Error}");
    }
}
