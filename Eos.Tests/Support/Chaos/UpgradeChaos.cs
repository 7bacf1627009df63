using System.IO.Pipelines;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Tests.Support.Chaos;

/// <summary>`./eos chaos --upgrade`: three nodes are upgraded as docs/upgrade.md says, while users work.</summary>
/// <param name="next">The path of the node's program of the next version.</param>
internal sealed class UpgradeChaos(EosNodes nodes, SteadyUsers users, string next, Action<string> say)
{
    private static readonly int Format = Levels.OfThisBuild.Formats.Highest;
    private static readonly int Level = Levels.OfThisBuild.Messages.Highest;

    /// <param name="program">Of a build with the next format; null: <see cref="NextBuild"/>.</param>
    /// <returns>The requests that have failed.</returns>
    public static async Task<string[]> RunAsync(string? program, Action<string> say)
    {
        using var folder = new TemporaryFolder();
        await using var nodes = await EosNodes.StartedOnFixedPortsAsync(3);
        await using var users = await SteadyUsers.StartAsync(nodes, alsoByHttp: true);
        var run = new UpgradeChaos(nodes, users, program ?? NextBuild.Create(folder), say);

        await run.UpgradeAsync();
        var faults = await users.FinishAsync();
        say(users.Counts);
        if (faults.Length > 0)
            say(string.Join('\n', nodes.All.Select(node => $"{node.Name}:\n{node.LastLines(1000)}")));
        await run.RefuseTheWayBackAsync();
        return faults;
    }

    private async Task UpgradeAsync()
    {
        await DrainUnderAnUploadAsync(nodes[0]);
        await RestartAsync(0, next);
        await ExpectAsync("upgrade status -m", $"state=mixed format={Format} messages={Level}");
        await ExpectAsync("upgrade finish", "not known to node2, node3", Errno.Busy);
        await RestartAsync(1, next);
        await RestartAsync(0, EosProcess.ThisBuild);
        await RestartAsync(2, next);
        await RestartAsync(0, next);
        await ExpectAsync("upgrade status -m", $"state=ready format={Format} messages={Level + 1}");
        Assert.All(nodes.All, node => Assert.Equal($"{Format}\n", FormatOf(node)));

        users.Phase = "upgrade finish";
        await ExpectAsync("upgrade finish", $"success: the instance has format {Format + 1}");
        Assert.All(nodes.All, node => Assert.Equal($"{Format + 1}\n", FormatOf(node)));
        await ExpectAsync(
            "upgrade status",
            $"format {Format + 1}, messages of level {Level + 1}: all nodes have the same"
        );
        await users.GoOnAsync();
    }

    /// <summary>The drain waits for an upload that has begun, and no later one is sent to the node.</summary>
    private async Task DrainUnderAnUploadAsync(EosProcess node)
    {
        await ExpectAsync($"ns master {node.Name}", "");
        var bytes = new Pipe();
        var everywhere = new PutOptions
        {
            Query = GatewayProtocol.NoOptions.Add("eos.layout.type", "replica").Add("eos.layout.nstripes", "3"),
        };
        var upload = users.Client.PutAsync("/eos/dev/slow", bytes.Reader.AsStream(), everywhere);
        await bytes.Writer.WriteAsync(new byte[2 << 20]);

        var drain = ExpectAsync($"node drain {node.Name}", "may stop");
        await Eventually.Stays(() => !drain.IsCompleted, TimeSpan.FromSeconds(3), "the drain has not waited");
        await bytes.Writer.CompleteAsync();
        await Task.WhenAll(upload, drain);

        await Eventually.Is(
            () => nodes.NsAsync(0, "master_id"),
            nodes.Places.Skip(1).Contains,
            "the master role has moved"
        );
        for (var i = 0; i < 10; i++)
            Assert.DoesNotContain(new FsId(1), (await users.Client.OpenReadAsync("/eos/dev/slow")).Locations[..1]);
        for (var i = 0; i < 10; i++)
            Assert.DoesNotContain(
                new FsId(1),
                (await users.Client.OpenWriteAsync($"/eos/dev/later{i}", new PutOptions())).Locations
            );
    }

    private async Task RestartAsync(int index, string program)
    {
        var node = nodes[index];
        users.Phase = $"{node.Name} to {(program == next ? "the next" : "this")} version";
        say(users.Phase);
        await ExpectAsync($"node drain {node.Name}", "may stop");
        await ExpectAsync($"node drain {nodes[(index + 1) % 3].Name}", $"{node.Name} is drained", Errno.Busy);
        Assert.Equal(0, await node.StopAsync());
        node.Program = program;
        await nodes.StartAsync(index);
        await ExpectAsync($"node resume {node.Name}", "is not drained");
        await users.GoOnAsync();
    }

    /// <summary>By the mark of the data folder, and without it by the group.</summary>
    private async Task RefuseTheWayBackAsync()
    {
        await nodes[2].StopAsync();
        nodes[2].Program = EosProcess.ThisBuild;
        foreach (var subject in new[] { $"the data folder {nodes[2].Data}", "the instance" })
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => nodes.StartAsync(2));
            var text = $"{subject} has format {Format + 1}, this version of Eos knows {Levels.OfThisBuild.Formats}";
            await Eventually.True(() => nodes[2].Log.Contains(text, StringComparison.Ordinal), text);
            File.Delete(Path.Combine(nodes[2].Data, "format"));
        }
        say("after the finish, the earlier version refuses to start");
    }

    private static string FormatOf(EosProcess node) => File.ReadAllText(Path.Combine(node.Data, "format"));

    private async Task ExpectAsync(string line, string text, Errno code = Errno.None) =>
        (await nodes.CliAsync(line.Split(' '))).MustBe(code, text);
}
