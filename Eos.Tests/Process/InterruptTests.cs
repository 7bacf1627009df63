using System.Text;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>
/// Tests Ctrl-C in a real terminal: a tree walk shows progress, stops with the client, and can be rerun.
/// </summary>
public class InterruptTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    [Fact]
    public async Task A_removal_shows_progress_stops_on_Ctrl_C_and_is_completed_by_a_second_run()
    {
        // Walk one directory at a time, so that the removal lasts long enough to interrupt.
        await using var node = await EosProcess.StartedAsync(
            "--set",
            "eos.gateway.walk-width=1",
            "--set",
            "eos.gateway.walk-width-per-node=1",
            "--set",
            "eos.gateway.walk-window=1",
            "--set",
            "eos.gateway.walk-pause=10ms"
        );
        await MustSucceedAsync(node, "mkdir", "/eos/dev/w");
        var commands = node.Scratch("make.eos");
        await File.WriteAllTextAsync(commands, "cd /eos/dev/w\ntest mkdir 120\n");
        await MustSucceedAsync(node, commands);
        Assert.Equal("nfiles=0 ndirectories=1212\n", await MustSucceedAsync(node, "find", "--count", "/eos/dev/w"));

        var cli = Child.PathOf("eos-cli.dll");
        using var terminal = Child.Start(
            "script",
            ["-qefc", $"env --default-signal=INT dotnet '{cli}' rm -r --no-confirmation /eos/dev/w", "/dev/null"],
            node.Client
        );
        var shown = new StringBuilder();
        var buffer = new char[4096];
        while (!shown.ToString().Contains("removed ", StringComparison.Ordinal))
        {
            var read = await terminal.StandardOutput.ReadAsync(buffer.AsMemory()).AsTask().WaitAsync(Limit);
            Assert.True(read > 0, $"no progress was shown: {shown}");
            shown.Append(buffer, 0, read);
        }
        await terminal.StandardInput.WriteAsync('\u0003'); // The terminal turns this into SIGINT.
        await terminal.StandardInput.FlushAsync();
        await terminal.StandardOutput.ReadToEndAsync().WaitAsync(Limit);
        await terminal.WaitForExitAsync().WaitAsync(Limit);
        Assert.Equal(130, terminal.ExitCode);

        // Wait until this query is the only request running in the gateway.
        await Eventually.Is(
            () => MustSucceedAsync(node, "ns", "-m"),
            figures => figures.Contains("ns.requests.running=0\n", StringComparison.Ordinal),
            "the walk has ended"
        );
        var left = await MustSucceedAsync(node, "find", "--count", "/eos/dev/w");
        Assert.NotEqual("nfiles=0 ndirectories=0\n", left);
        Assert.Equal(left, await MustSucceedAsync(node, "find", "--count", "/eos/dev/w"));
        await MustSucceedAsync(node, "rm", "-r", "/eos/dev/w");
        Assert.Equal(14, (await node.CliAsync("stat", "/eos/dev/w")).Code);
    }

    private static async Task<string> MustSucceedAsync(EosProcess node, params string[] args)
    {
        var outcome = await node.CliAsync(args);
        Assert.True(
            outcome.Code == 0,
            $"eos {string.Join(' ', args)}: {outcome.Code}\n{outcome.Output}{outcome.Error}\n{node.Log}"
        );
        return outcome.Output;
    }
}
