using System.Text.RegularExpressions;
using Eos.Benchmarks;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

/// <summary>Tests the loss of replicas of a file that is being written. Node N has the one filesystem N.</summary>
public sealed class BusyFileRepairTests(ITestOutputHelper output)
{
    private const string Log = "/eos/dev/log";
    private const int Size = 128 << 20;

    /// <summary>At this speed, a copy of the file takes more than two minutes.</summary>
    private static readonly DiskSpeed Slow = new(SeekMilliseconds: 0, SyncMilliseconds: 0, BytesPerSecond: 1_000_000);

    private static readonly TimeSpan RepairTimeout = TimeSpan.FromMinutes(3);

    [CompilerFact]
    public async Task Writes_do_not_wait_for_a_copy_and_survive_the_loss_of_the_only_complete_replica()
    {
        using var hardDisks = await SimulatedHardDisks.CreateAsync();
        await using var nodes = await EosNodes.StartedAsync(3, _ => hardDisks.Environment);
        var disks = nodes.All.Select((node, i) => hardDisks.Add($"{node.Data}/fst/{i + 1}")).ToList();
        await using var client = new EosClient(
            ClusterLink.To(nodes.Addresses, nodes[0].Keytab),
            new GatewayProtocol.Claim(0, 0, "root", "localhost", "test"),
            Eventually.Timeout
        );
        var writer = new SteadyWriter(client, Log, appendShare: 0.5, new Random(1), PrintFailure);
        await WaitUntilAllOnlineAsync(nodes);
        await writer.CreateAsync(Size);
        var locations = await writer.ReadLocationsAsync();
        var (returning, dying) = (locations[0], locations[1]);
        var target = Enumerable.Range(1, 3).Select(id => new FsId((uint)id)).Except(locations).Single();

        disks.ForEach(disk => disk.Set(Slow));
        using var end = new CancellationTokenSource();
        var writing = writer.WorkAsync(end.Token);
        try
        {
            await writer.WaitForWritesAsync(2);
            await nodes[NodeOf(returning)].KillAsync();
            await Eventually.Is(
                writer.ReadLocationsAsync,
                now => now.Length == 1,
                "an update drops the absent replica"
            );
            await WritesContinueWithOneLocationAsync(nodes, writer, dying);

            await nodes.StartAsync(NodeOf(returning));
            await WaitUntilAllOnlineAsync(nodes);
            await WritesContinueWithOneLocationAsync(nodes, writer, dying);
            output.WriteLine($"longest stall: {writer.LongestStall.TotalSeconds:0.0} s");
            await nodes[NodeOf(dying)].KillAsync();
        }
        finally
        {
            await end.CancelAsync();
        }

        Assert.InRange(disks[NodeOf(target)].BytesWritten, 1, Size - 1);
        disks.ForEach(disk => disk.Set(DiskSpeed.Unlimited));
        await SucceedsAsync(nodes, $"fs config {dying} configstatus=draindead");
        await writing;
        await Eventually.Is(
            writer.ReadLocationsAsync,
            now => now.ToHashSet().SetEquals([returning, target]),
            "the file is repaired",
            RepairTimeout
        );
        Assert.True(await writer.HasAllWritesAsync(), "an acknowledged write is missing");
        await SucceedsAsync(nodes, $"file check {Log}");
    }

    private static int NodeOf(FsId fs) => (int)fs.Value - 1;

    private static async Task WritesContinueWithOneLocationAsync(EosNodes nodes, SteadyWriter writer, FsId complete)
    {
        await writer.WaitForWritesAsync(3);

        (await nodes.CliAsync("fileinfo", Log)).MustBe(Errno.None, "locations::incomplete");
        Assert.Equal(complete, Assert.Single(await writer.ReadLocationsAsync()));
    }

    private static Task WaitUntilAllOnlineAsync(EosNodes nodes) =>
        Eventually.Is(
            () => nodes.CliAsync("fs", "ls"),
            listing => Regex.Count(listing.Output, "booted.*online") == 3,
            "all disks are online"
        );

    private static Task SucceedsAsync(EosNodes nodes, string command) =>
        Eventually.Is(() => nodes.CliAsync(command.Split(' ')), outcome => outcome.Code == 0, command);

    private void PrintFailure(string what, EosException failure) => output.WriteLine($"{what}: {failure.Message}");
}
