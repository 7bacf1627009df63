using System.IO.Pipelines;
using System.Text.RegularExpressions;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// <c>./eos chaos --upgrade</c>: upgrades three nodes under load, as docs/guides/upgrade.md describes.
/// </summary>
internal sealed class UpgradeChaos(EosNodes nodes, SteadyUsers users, UpgradeChaos.Step step, Action<string> say)
{
    /// <summary>The node programs before and after the upgrade. They must differ in version or in levels.</summary>
    public sealed record Step(string Older, Levels OlderLevels, string Newer, Levels NewerLevels)
    {
        /// <summary>Returns the step from the last release, with the levels of 0.8.0, to this build.</summary>
        public static Step FromLastRelease(string program) =>
            new(program, Levels.Parse("messages 3..3, formats 8..9")!, EosProcess.ThisBuild, Levels.Current);

        public static Step FromThisBuild(string newer) =>
            new(EosProcess.ThisBuild, Levels.Current, newer, NextBuild.Levels);
    }

    private static readonly PutOptions ThreeReplicas = new()
    {
        Query = GatewayProtocol.NoOptions.Add("eos.layout.type", "replica").Add("eos.layout.nstripes", "3"),
    };

    private int _files;

    private int Format => step.OlderLevels.Formats.Highest;

    private int NewerFormat => step.NewerLevels.Formats.Highest;

    private bool ChangesFormat => NewerFormat > Format;

    private int NewerLevel => step.NewerLevels.Messages.Highest;

    private int Level => step.OlderLevels.Messages.Highest;

    /// <returns>The failed requests.</returns>
    public static async Task<string[]> RunAsync(Step step, Action<string> say)
    {
        await using var nodes = await EosNodes.StartedWithProgramAsync(3, step.Older, []);
        await using var users = await SteadyUsers.StartAsync(nodes, alsoByHttp: true);
        var run = new UpgradeChaos(nodes, users, step, say);

        await run.UpgradeAsync();
        var faults = await users.FinishAsync();
        say(users.Counts);
        if (faults.Length > 0)
            say(string.Join('\n', nodes.All.Select(node => $"{node.Name}:\n{node.LastLines(1000)}")));
        if (run.ChangesFormat)
            await run.AssertDowngradeFailsAsync();
        return faults;
    }

    private async Task UpgradeAsync()
    {
        await WaitUntilHealthyAsync();
        await DrainUnderAnUploadAsync(nodes[0]);
        await RestartAsync(0, step.Newer);
        await ExpectAsync("upgrade status -m", $"state=mixed format={Format} messages={Level}");
        if (ChangesFormat)
            await ExpectAsync("upgrade finish", " node2, node3", Errno.Busy);
        await RestartAsync(1, step.Newer);
        await RestartAsync(0, step.Older);
        await RestartAsync(2, step.Newer);
        await RestartAsync(0, step.Newer);
        var state = ChangesFormat ? "ready" : "finished";
        await ExpectAsync("upgrade status -m", $"state={state} format={Format} messages={NewerLevel}");
        Assert.All(nodes.All, node => Assert.Equal($"{Format}\n", FormatOf(node)));

        users.Phase = "upgrade finish";
        await ExpectAsync("upgrade finish", $"success: the instance has format {NewerFormat}");
        Assert.All(nodes.All, node => Assert.Equal($"{NewerFormat}\n", FormatOf(node)));
        await ExpectAsync(
            "upgrade status",
            $"format {NewerFormat}, messages of level {NewerLevel}: all nodes have the same"
        );
        await users.WaitForProgressAsync();

        // Without a format change, a node can still be downgraded after `upgrade finish`.
        if (!ChangesFormat)
            await RestartAsync(2, step.Older);
    }

    /// <summary>Checks that a drain waits for an upload in progress and that no new upload goes to the node.</summary>
    private async Task DrainUnderAnUploadAsync(EosProcess node)
    {
        await ExpectAsync($"ns master {node.Name}", "");
        var bytes = new Pipe();
        var upload = users.Client.PutAsync("/eos/dev/slow", bytes.Reader.AsStream(), ThreeReplicas);
        await bytes.Writer.WriteAsync(new byte[2 << 20]);

        var drain = ExpectAsync($"node drain {node.Name}", "may stop");
        await Eventually.Stays(() => !drain.IsCompleted, TimeSpan.FromSeconds(3), "the drain has not waited");
        await bytes.Writer.CompleteAsync();
        await Task.WhenAll(upload, drain);

        await Eventually.Is(
            () => nodes.NsAsync(0, "master_id"),
            nodes.Addresses.Skip(1).Contains,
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
        users.Phase = $"{node.Name} to {(program == step.Newer ? "the newer" : "the older")} version";
        say(users.Phase);
        await ExpectAsync($"node drain {node.Name}", "may stop");
        await ExpectAsync($"node drain {nodes[(index + 1) % 3].Name}", $"{node.Name} is drained", Errno.Busy);
        Assert.Equal(0, await node.StopAsync());
        node.Program = program;
        await nodes.StartAsync(index);
        await ExpectAsync($"node resume {node.Name}", "is not drained");
        await WaitUntilHealthyAsync();
        await WriteThreeReplicasAsync();
        await users.WaitForProgressAsync();
    }

    /// <summary>
    /// Uploads and updates files through each gateway. Only with three replicas does a node receive an upload that it
    /// could forward, so only then does it show whether both versions agree on who sends to whom.
    /// </summary>
    private async Task WriteThreeReplicasAsync()
    {
        var root = new GatewayProtocol.Claim(0, 0, "root", "localhost", "upgrade");
        foreach (var address in nodes.Addresses)
        {
            await using var client = new EosClient(
                ClusterLink.To([address], nodes[0].Keytab),
                root,
                Eventually.Timeout
            );

            // Several files of each size, because the order of the replicas changes from file to file.
            foreach (var size in Enumerable.Repeat<int[]>([20_000, 3_000_000], 3).SelectMany(sizes => sizes))
            {
                var path = $"/eos/dev/three-replicas-{++_files}";
                var bytes = HttpFiles.Bytes(_files, size);
                await client.PutAsync(path, new MemoryStream(bytes), ThreeReplicas);
                await AssertThreeReplicasAsync(client, path, bytes);

                var change = HttpFiles.Bytes(-_files, 1000);
                await using (var file = await client.OpenAsync(path, OpenIntent.Update))
                {
                    await file.WriteAsync(change, 100);
                    await file.SyncAsync();
                }
                change.CopyTo(bytes, 100);
                await AssertThreeReplicasAsync(client, path, bytes);
            }
        }
    }

    private static async Task AssertThreeReplicasAsync(EosClient client, string path, byte[] bytes)
    {
        var stored = Assert.IsType<GatewayProtocol.FileInformation>(await client.InfoAsync(path));
        Assert.Equal(3, stored.File.Content.Locations.Length);

        using var read = new MemoryStream();
        await client.GetAsync(path, read);
        Assert.True(read.ToArray().AsSpan().SequenceEqual(bytes), $"{path} has other bytes than were written");
    }

    /// <summary>Checks that the data folder's format file, or else the group, rejects a downgrade.</summary>
    private async Task AssertDowngradeFailsAsync()
    {
        await nodes[2].StopAsync();
        nodes[2].Program = step.Older;
        foreach (var subject in new[] { $"the data folder {nodes[2].Data}", "the instance" })
        {
            await Assert.ThrowsAsync<InvalidOperationException>(() => nodes.StartAsync(2));

            // Releases word the rest of the sentence differently.
            var text =
                $@"{Regex.Escape(subject)} has format {NewerFormat}, .* {Regex.Escape($"{step.OlderLevels.Formats}")}";
            await Eventually.True(() => Regex.IsMatch(nodes[2].Log, text), text);
            File.Delete(Path.Combine(nodes[2].Data, "format"));
        }
        say("after the finish, the earlier version refuses to start");
    }

    private async Task WaitUntilHealthyAsync()
    {
        try
        {
            await Eventually.Is(
                () => nodes.CliAsync("health"),
                health => health.Output.StartsWith("health: OK", StringComparison.Ordinal),
                "health is OK"
            );
        }
        catch (TimeoutException)
        {
            foreach (var (index, node) in nodes.All.Index())
                say($"{node.Name}:\n{node.Log}\n{(await nodes.CliAsync("fs", "status", $"{index + 1}")).Output}");
            throw;
        }
    }

    private static string FormatOf(EosProcess node) => File.ReadAllText(Path.Combine(node.Data, "format"));

    private async Task ExpectAsync(string line, string text, Errno code = Errno.None) =>
        (await nodes.CliAsync(line.Split(' '))).MustBe(code, text);
}
