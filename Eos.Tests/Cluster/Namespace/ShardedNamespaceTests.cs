using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Tests the namespace's guarantees across directories that are sharded over several nodes.</summary>
public sealed class ShardedNamespaceTests
{
    private const string Top = "/eos/dev/t";

    [Fact]
    public async Task A_tree_walk_returns_the_stored_entries_without_waking_any_directory()
    {
        const int count = 20;
        await using var nodes = await ShardedNodes.StartedAsync(2);
        var directories = new List<DirectoryId>();
        for (var i = 0; i < count; i++)
        {
            await nodes.Client(i).MakeDirectoryAsync($"{Top}/d{i}/e", parents: true);
            await nodes.Client(i).TouchAsync($"{Top}/d{i}/f", placed: false);
            foreach (var name in (string[])["", "/e"])
                directories.Add(
                    ((DirectoryInformation)await nodes.Client(0).InfoAsync($"{Top}/d{i}{name}")).Directory.Id
                );
        }
        var used = await nodes.AwakeAsync(DirectorySharding.TypeName);
        Assert.Contains(directories, d => used.Contains(d.ToString()));

        // Usage totals that are still propagating also wake directories, so retry if needed.
        var expected = Enumerable
            .Range(0, count)
            .SelectMany(i => (string[])[$"{Top}/d{i}/", $"{Top}/d{i}/e/", $"{Top}/d{i}/f"])
            .Append($"{Top}/")
            .Order(StringComparer.Ordinal);
        await Eventually.Is(
            async () =>
            {
                await nodes.SleepAsync(directories);
                Assert.Equal(expected, (await FoundAsync(nodes, Top)).Order(StringComparer.Ordinal));
                var awake = await nodes.AwakeAsync(DirectorySharding.TypeName);
                return directories.Where(d => awake.Contains(d.ToString())).ToList();
            },
            woken => woken.Count == 0,
            "a walk wakes nobody"
        );

        // A write wakes its directory, and the next walk shows the change.
        await nodes.Client(1).TouchAsync($"{Top}/d7/e/new", placed: false);
        Assert.Contains($"{Top}/d7/e/new", await FoundAsync(nodes, Top));
    }

    [Fact]
    public async Task Each_moved_directory_has_exactly_one_path_after_the_mover_node_crashes()
    {
        const int count = 30;
        await using var nodes = await ShardedNodes.StartedAsync(3);
        for (var i = 0; i < count; i++)
            await nodes.Client(i).MakeDirectoryAsync($"{Top}/from/d{i}/below", parents: true);
        await nodes.Client(0).MakeDirectoryAsync($"{Top}/to");
        await nodes.Client(0).RenameAsync($"{Top}/from/d0", $"{Top}/to/d0");
        var home = await nodes.HomeOfAsync(Mover.Name, Mover.Name);
        Assert.True(home >= 0, "the mover is awake");
        var client = nodes.Client(home + 1);

        var first = new TaskCompletionSource();
        var moves = Task.WhenAll(
            Enumerable
                .Range(1, count - 1)
                .Select(async i =>
                {
                    await client.RenameAsync($"{Top}/from/d{i}", $"{Top}/to/d{i}");
                    first.TrySetResult();
                })
        );
        await Task.WhenAny(first.Task, moves);
        await nodes.CrashAsync(home);
        await moves;

        var found = await FoundAsync(nodes, Top);
        var expected = Enumerable
            .Range(0, count)
            .SelectMany(i => (string[])[$"{Top}/to/d{i}/", $"{Top}/to/d{i}/below/"])
            .Concat([$"{Top}/", $"{Top}/from/", $"{Top}/to/"])
            .Order(StringComparer.Ordinal);
        Assert.Equal(expected, found.Order(StringComparer.Ordinal));
        foreach (var i in Enumerable.Range(0, count)) // the path built from parent links is also correct
            Assert.Equal(
                $"{Top}/to/d{i}/below",
                ((DirectoryInformation)await nodes.Client(i).InfoAsync($"{Top}/to/d{i}/below")).Path
            );
    }

    /// <summary>These nodes have no Raft group, so one node hosts the configuration actor.</summary>
    [Fact]
    public async Task A_configuration_change_reaches_the_other_node_and_survives_a_crash_of_its_host_node()
    {
        await using var nodes = await ShardedNodes.StartedAsync(2);
        await nodes.Client(0).AdministerAsync("map", "link", ["/store/", "/eos/dev/s/"]);
        await Eventually.Is(() => MapsAsync(1), maps => maps == "/store/", "the other node follows");
        await nodes.CrashAsync(await nodes.HomeOfAsync(ConfigurationActor.Name, ConfigurationActor.Name));
        await nodes.Client(0).AdministerAsync("map", "link", ["/more/", "/eos/dev/m/"]);
        Assert.Equal("/more/ /store/", await MapsAsync(0));

        async Task<string> MapsAsync(int node) =>
            string.Join(
                ' ',
                (await nodes.Client(node).AdministerAsync("map", "ls", [])).Lines.Select(l => l.Split(' ')[0])
            );
    }

    private static async Task<List<string>> FoundAsync(ShardedNodes nodes, string path)
    {
        var found = new List<string>();
        var done = await nodes
            .Client(0)
            .FindAsync(path, FindQuery.Everything, part =>
            {
                found.AddRange(part.Rows.Select(r => r.Path.TrimEnd('/') + (r.Kind == EntryKind.Directory ? "/" : "")));
                return ValueTask.CompletedTask;
            });
        Assert.Equal(0ul, done.Faults);
        return found;
    }
}
