using Eos.Client;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests a real disk-only node that cannot reach the one gateway of three to which it has no uplink.</summary>
[Collection(AloneCollection.Name)]
public sealed class ThirdGatewayTests
{
    private const int DiskNode = 3;

    /// <summary>Enough directories that every gateway hosts some.</summary>
    private const int Directories = 24;

    [Fact]
    public async Task Commits_commands_and_deletions_are_routed_around_a_cut_link()
    {
        await using var nodes = await EosNodes.StartedWithDiskNodesAsync(gateways: 3, diskNodes: 1);
        var third = await nodes.FindGatewayAsync(DiskNode, isLinked: false);
        await using var line = new CommandLineInProcess(SocketLink.To(Path.Combine(nodes[third].Data, "socket")));
        await Eventually.Is(() => MustAsync("fs ls -m"), all => all.Split("active=online").Length == 5, "all serve");
        foreach (var fs in Enumerable.Range(1, 3))
            await MustAsync($"fs config {fs} configstatus=ro");
        await MustAsync("attr set sys.forced.layout=plain /eos/dev");
        var source = nodes[third].Scratch("source");
        await File.WriteAllTextAsync(source, "small");

        nodes.Links![DiskNode, third].Cut();
        nodes.Links[third, DiskNode].Cut();
        var paths = Enumerable.Range(0, Directories).Select(i => $"/eos/dev/d{i}").ToList();
        await Task.WhenAll(paths.Select(path => MustAsync($"mkdir {path}")));
        await Task.WhenAll(paths.Select(path => MustAsync($"cp {source} {path}/f")))
            .WaitAsync(TimeSpan.FromSeconds(25));
        await CountsAsync(Directories);

        Assert.DoesNotContain("not done", await MustAsync($"file verify {paths[0]}/f"));
        await MustAsync("fs config 1 configstatus=rw");
        await Eventually.Is(
            () => nodes.CliAsync("ns", "master", nodes[third].Name),
            said => said.Code == 0,
            "it rules"
        );
        await MustAsync("fs config 4 configstatus=drain");
        await CountsAsync(0);

        Task CountsAsync(int files) =>
            Eventually.Is(
                () => MustAsync("fs ls -m 4"),
                text => text.Contains($"usedfiles={files} "),
                $"{files} files"
            );

        async Task<string> MustAsync(string command)
        {
            var outcome = await line.RunAsync(command.Split(' '));
            Assert.True(outcome.Code == 0, $"{command}: {outcome}");
            return outcome.Output;
        }
    }
}
