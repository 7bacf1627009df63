using System.Globalization;
using System.Text.RegularExpressions;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

[Collection(AloneCollection.Name)]
public sealed class NamespaceCheckTests
{
    [Fact]
    public async Task A_check_resumes_after_it_and_its_node_are_killed_and_slot_ranges_add_up()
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

        string[] args = ["--mgm", node.Status.Remoting, "--key", node.Keytab, "ns", "check", "--store-every", "0"];
        var program = Path.Combine(AppContext.BaseDirectory, "eos-cli.dll");
        await using var check = NodeProcess.Start("check", "dotnet", [program, .. args]);
        await StopOnceStoredAsync(node, check);
        Assert.StartsWith(
            $"info: another check is running (process {check.Id} ",
            (await node.CliAsync("ns", "check")).Error
        );
        await check.Kill();
        await node.KillAsync();
        await node.StartAsync();

        var rest = await node.CliAsync("ns", "check");
        Assert.StartsWith("info: resuming an interrupted check", rest.Error);
        Assert.Equal((0, whole.Output), (rest.Code, rest.Output));
        var halves = await Task.WhenAll(
            node.CliAsync("ns", "check", "--slots", "0-2047"),
            node.CliAsync("ns", "check", "--slots", "2048-4095")
        );
        Assert.All(halves, half => Assert.InRange(DirectoriesOf(half), 30, 900));
        Assert.Equal(DirectoriesOf(whole), halves.Sum(DirectoriesOf));
        Assert.Matches(@"directories awake +\d\d?\n", (await node.CliAsync("ns")).Output);
    }

    [Fact]
    public async Task A_check_finds_no_differences_during_concurrent_renames_and_removals()
    {
        await using var node = await EosProcess.StartedAsync();
        var rounds = 0;
        var checks = 0;
        var users = Task.WhenAll(Enumerable.Range(0, 6).Select(user => ChangeAsync($"/eos/dev/{user}")));
        for (; !users.IsCompleted; Interlocked.Increment(ref checks))
            Assert.Matches("^ns check: .* 0 differences\n$", (await node.CliAsync("ns", "check")).Output);
        await users;

        async Task ChangeAsync(string top)
        {
            string[] round =
            [
                "mkdir -p @/a/d/e @/b",
                "touch @/a/f",
                "mv @/a/f @/b/f",
                "mv @/b/f @/a/f",
                "mv @/a/f @/b/f",
                "mv @/a/d @/b/d",
                "mv @/b/d @/a/d",
                "rmdir @/a/d/e",
                "rm -r @",
            ];
            while (Interlocked.Increment(ref rounds) < 60 || Volatile.Read(ref checks) < 10)
                foreach (var line in round)
                    Assert.Equal(
                        "",
                        (await node.CliAsync(line.Replace("@", top, StringComparison.Ordinal).Split(' '))).Error
                    );
        }
    }

    /// <summary>Pauses the check once it has stored progress, running it for only one request at a time.</summary>
    private static async Task StopOnceStoredAsync(EosProcess node, NodeProcess check)
    {
        using var limit = new CancellationTokenSource(Eventually.Timeout);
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
