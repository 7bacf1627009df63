using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>A node whose Raft member is removed by Redis commands goes on as a client of the other members.</summary>
public sealed class RemovedMemberTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Both_nodes_serve_after_a_member_is_added_promoted_and_removed_under_writes(bool removesFounder)
    {
        var ports = FreePort.Take(2);
        var addresses = ports.Select(port => $"127.0.0.1:{port}").ToArray();
        await using var founder = new EosProcess("node1");
        await using var added = new EosProcess("node2");
        await founder.StartAsync(ArgumentsFor(0));
        Directory.CreateDirectory(added.Data);
        File.Copy(founder.Keytab, added.Keytab);
        await added.StartAsync(ArgumentsFor(1));
        var (removed, kept) = removesFounder ? (founder, added) : (added, founder);

        using var stop = new CancellationTokenSource();
        var writes = Task.WhenAll(WriteAsync(founder, stop.Token), WriteAsync(added, stop.Token));
        await RepeatAsync(founder, $"raft-add-observer {addresses[1]}", "+OK");
        await RepeatAsync(founder, $"raft-promote-observer {addresses[1]}", "+OK");
        if (removesFounder)
            await RepeatAsync(added, "raft-attempt-coup", "+vive la revolution");
        await RepeatAsync(kept, $"raft-remove-member {addresses[removesFounder ? 0 : 1]}", "+OK");

        await RepeatAsync(removed, "raft-info leader", "$"); // Its election timeout has passed.
        await CheckAsync(removed);
        await stop.CancelAsync();
        await writes;
        await CheckAsync(kept);

        if (!removesFounder)
            return;

        // The founder's settings name no other member.
        await founder.KillAsync();
        await founder.StartAsync(ArgumentsFor(0));
        await CheckAsync(founder);

        string[] ArgumentsFor(int node) =>
            ["--member", addresses[0], "--set", $"akka.remote.dot-netty.tcp.port={ports[node]}"];
    }

    private static async Task WriteAsync(EosProcess node, CancellationToken stop)
    {
        for (var n = 0; !stop.IsCancellationRequested; n++)
        {
            var made = await node.CliAsync("mkdir", "-p", $"/eos/dev/{node.Name}/{n}");
            Assert.True(made.Code == 0, $"{made}\n{node.Log}");
        }
    }

    private static async Task CheckAsync(EosProcess node)
    {
        var check = await node.CliAsync("ns", "check");
        Assert.True(check.Code == 0, $"{check}\n{node.Log}");
    }

    /// <summary>Sends a command until it succeeds, since a member must first catch up or be elected.</summary>
    private static async Task RepeatAsync(EosProcess node, string command, string expected)
    {
        using var redis = await node.ConnectToRedisAsync();
        await Eventually.Is(() => redis.AskAsync(command), answer => answer == expected, command);
    }
}
