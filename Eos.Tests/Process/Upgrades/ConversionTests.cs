using System.Security.Cryptography;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;

namespace Eos.Tests.Processes;

/// <summary>
/// Converts instances of three nodes. Each was killed, its third node first, which therefore lacks the last log
/// entries. The instance of format 4 also has a disk-only node.
/// </summary>
public sealed class ConversionTests
{
    private const string Advice = "Put the old package back, finish that upgrade";

    [Theory]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public async Task Two_of_three_nodes_convert_an_older_format_and_the_third_follows_later(int format)
    {
        await using var nodes = await UnpackAsync(format);

        await nodes.StartAsync([.. Enumerable.Range(0, nodes.All.Count).Except([2])]);
        Assert.Equal(["9\n", "9\n", $"{format}\n"], nodes.All.Take(3).Select(FormatOf));
        await HasFilesAsync(nodes[0]);
        await MustAsync(nodes[0], "mkdir /eos/dev/lab/new");

        await nodes.StartAsync(2);
        Assert.All(nodes.All, node => Assert.Equal("9\n", FormatOf(node)));
        Assert.Contains("state=ready format=9 messages=3", await MustAsync(nodes[2], "upgrade status -m"));
        await Eventually.Is(
            () => nodes.CliAsync("health"),
            health => health.Output.StartsWith("health: OK"),
            "it is OK"
        );
        await Eventually.Is(() => nodes.CliAsync("ns", "check"), check => check.Code == 0, "no differences are left");
        await Eventually.True(
            () => nodes.All.Select(StoreIdOf).Distinct().ToList() is [not null],
            "all disks have the store's id"
        );
        await MustAsync(nodes[2], "rmdir /eos/dev/lab/new");
        await HasFilesAsync(nodes[2]);

        Assert.Contains("success: the instance has format 10", await MustAsync(nodes[2], "upgrade finish"));
        Assert.All(nodes.All, node => Assert.Equal("10\n", FormatOf(node)));
    }

    [Fact]
    public async Task A_node_beside_older_members_stores_nothing_and_starts_again_with_the_old_package()
    {
        using var programs = new TemporaryFolder();
        await using var nodes = await UnpackAsync(6);
        var old = nodes[0].Program = nodes[1].Program = CreateOlderProgram(programs, 6);
        await nodes.StartAsync(0, 1);
        var before = ContentsOf(nodes[2]);

        await Assert.ThrowsAsync<InvalidOperationException>(() => nodes.StartAsync(2));

        await Eventually.True(() => nodes[2].Log.Contains(Advice) && nodes[2].Log.Contains("errc=95"), "it has advice");
        Assert.Contains($"an older release runs at {nodes.AddressOf(0)}, {nodes.AddressOf(1)}", nodes[2].Log);
        Assert.Equal(before, ContentsOf(nodes[2]));
        Assert.DoesNotContain("formats=9", await MustAsync(nodes[0], "upgrade status -m"));

        nodes[2].Program = old;
        await nodes.StartAsync(2);
        Assert.Contains("success: the instance has format 6", await MustAsync(nodes[2], "upgrade finish"));
    }

    [Fact]
    public async Task A_majority_of_voters_does_not_convert_while_an_older_disk_node_runs()
    {
        using var programs = new TemporaryFolder();
        await using var nodes = await UnpackAsync(4);
        nodes[3].Program = CreateOlderProgram(programs, 4);
        _ = nodes.StartAsync(3);
        await Eventually.True(() => File.Exists(Path.Combine(nodes[3].Data, "node.status")), "the older node runs");

        // The first voter to exit leaves the other one without a quorum.
        var first = await Task.WhenAny(nodes.StartAsync(0), nodes.StartAsync(1));

        await Assert.ThrowsAsync<InvalidOperationException>(() => first);
        var error = $"an older release runs at {nodes.AddressOf(3)}";
        await Eventually.True(() => nodes.All.Any(node => node.Log.Contains(error)), "a voter names the older node");
        Assert.All(nodes.All, node => Assert.Equal("4\n", FormatOf(node)));
        Assert.All(nodes.All, node => Assert.DoesNotContain("converted the instance", node.Log));
    }

    private static string CreateOlderProgram(TemporaryFolder folder, int format) =>
        NextBuild.Create(folder, Levels.Current with { Formats = new LevelRange(format, format) });

    private static async Task HasFilesAsync(EosProcess node)
    {
        Assert.Equal(EarlierFolderTests.Numbers, await MustAsync(node, "cat /eos/dev/lab/large"));
        Assert.Equal("late\n", await MustAsync(node, "cat /eos/dev/lab/late"));
        foreach (var number in Enumerable.Range(1, 12))
            Assert.Equal($"small {number}\n", await MustAsync(node, $"cat /eos/dev/lab/d/{number}"));
        Assert.Contains("user.color=\"blue\"", await MustAsync(node, "attr ls /eos/dev/lab/large"));
        Assert.Contains("/eos/dev/lab/gone", await MustAsync(node, "recycle ls"));
    }

    private static async Task<string> MustAsync(EosProcess node, string line) =>
        (await node.CliAsync(line.Split(' '))).MustBe(Errno.None, "").Output;

    private static string FormatOf(EosProcess node) => File.ReadAllText(Path.Combine(node.Data, "format"));

    private static string? StoreIdOf(EosProcess node) =>
        StoreLabel.Read(new FolderDisk(Directory.GetDirectories(Path.Combine(node.Data, "fst")).Single()))?.Store;

    /// <summary>Returns a hash of each file, except for those that describe the process.</summary>
    private static List<string> ContentsOf(EosProcess node) =>
        [
            .. Directory
                .GetFiles(node.Data, "*", SearchOption.AllDirectories)
                .Where(file => Path.GetFileName(file) is not ("lock" or "host.pid" or "node.status"))
                .Order(StringComparer.Ordinal)
                .Select(file => $"{file} {Convert.ToHexString(SHA256.HashData(File.ReadAllBytes(file)))}"),
        ];

    private static async Task<EosNodes> UnpackAsync(int format)
    {
        using var unpacked = new TemporaryFolder();
        await EarlierFolderTests.UnpackAsync($"three-nodes-of-format-{format}", unpacked.Path);

        // The ports are part of the Raft members' ids.
        var count = Directory.GetDirectories(unpacked.Path).Length;
        var nodes = EosNodes.OnPorts([.. Enumerable.Range(9001 + (10 * format), count)], gateways: 3);
        foreach (var node in nodes.All)
        {
            Directory.Delete(node.Data, recursive: true);
            Directory.Move(unpacked.Of(node.Name), node.Data);
        }
        return nodes;
    }
}
