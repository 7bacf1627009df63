using System.Globalization;
using System.Text.RegularExpressions;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>`ns check` as a program of its own, against a real node.</summary>
[Collection(AloneCollection.Name)]
public sealed class KilledCheckTests
{
    [Fact]
    public async Task After_kill_9_of_check_and_node_the_next_check_goes_on_and_ranges_add_up()
    {
        await using var node = await EosProcess.StartedAsync("--set", "eos.gateway.walk-pause=10ms");
        var made = await Task.WhenAll(
            Enumerable
                .Range(0, 30)
                .Select(top =>
                    node.CliAsync(["mkdir", "-p", .. Enumerable.Range(0, 30).Select(i => $"/eos/dev/{top}/{i}")])
                )
        );
        Assert.All(made, outcome => Assert.Equal(0, outcome.Code));
        var whole = await node.CliAsync("ns", "check");
        Assert.Equal(0, whole.Code);

        string[] words = ["--mgm", node.Status.Remoting, "--key", node.Keytab, "ns", "check", "--store-every", "0"];
        var program = Path.Combine(AppContext.BaseDirectory, "eos-cli.dll");
        await using var check = NodeProcess.Start("check", "dotnet", [program, .. words]);
        await StopOnceStoredAsync(node, check);
        Assert.StartsWith(
            $"info: another check is running (process {check.Id} ",
            (await node.CliAsync("ns", "check")).Error
        );
        await check.Kill();
        await node.KillAsync();
        await node.StartAsync();

        var rest = await node.CliAsync("ns", "check");
        Assert.StartsWith("info: an interrupted check goes on", rest.Error);
        Assert.Equal((0, whole.Output), (rest.Code, rest.Output));
        var halves = await Task.WhenAll(
            node.CliAsync("ns", "check", "--slots", "0-2047"),
            node.CliAsync("ns", "check", "--slots", "2048-4095")
        );
        Assert.All(halves, half => Assert.InRange(DirectoriesOf(half), 30, 900));
        Assert.Equal(DirectoriesOf(whole), halves.Sum(DirectoriesOf));
    }

    /// <summary>The check runs only for one question at a time, and the node waits for it.</summary>
    private static async Task StopOnceStoredAsync(EosProcess node, NodeProcess check)
    {
        using var limit = new CancellationTokenSource(Eventually.Patience);
        do
        {
            check.Continue();
            await node.CliAsync("stat", "/").WaitAsync(limit.Token);
            check.Pause();
        } while (!(await node.CliAsync("attr", "ls", "/")).Output.Contains("slot:", StringComparison.Ordinal));
    }

    private static int DirectoriesOf(Outcome check) =>
        int.Parse(
            Regex.Match(check.Output, @"(\d+) directories, 0 differences").Groups[1].Value,
            CultureInfo.InvariantCulture
        );
}
