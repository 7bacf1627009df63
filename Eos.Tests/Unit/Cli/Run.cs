using Eos.Cli;
using Eos.Cli.Shell;
using Eos.Client;

namespace Eos.Tests.Unit.Cli;

/// <summary>Runs command lines against a <see cref="FakeGateway"/> with in-memory streams.</summary>
internal sealed class Run(IGatewayLink gateway, string input = "")
{
    private readonly StringWriter _output = new() { NewLine = "\n" };
    private readonly StringWriter _error = new() { NewLine = "\n" };

    public string Output => _output.ToString();
    public string Error => _error.ToString();

    /// <summary>Runs a command line and returns its exit code. Clears the previous output and errors first.</summary>
    public async Task<int> Line(params string[] args)
    {
        _output.GetStringBuilder().Clear();
        _error.GetStringBuilder().Clear();
        using var rawOutput = new MemoryStream();
        var terminal = new Terminal(
            _output,
            _error,
            rawOutput,
            new MemoryStream(System.Text.Encoding.UTF8.GetBytes(input)),
            false,
            false
        );
        await using var session = new Session(
            terminal,
            options => new EosClient(gateway, options.Claim with { Name = "ann", Host = "here" }),
            new Names("/nonexistent", "/nonexistent")
        );
        return await new CommandLine(session, args.FirstOrDefault()).RunAsync(
            ["-r", "4001", "5001", .. args],
            inShell: false,
            CancellationToken.None
        );
    }
}
