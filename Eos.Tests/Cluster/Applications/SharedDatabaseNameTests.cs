using Akka.Hosting;
using Eos.Hosting;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.Application;

namespace Eos.Tests.Cluster;

/// <summary>Tests paths and repair on two embedded nodes that have a shared database instead of Raft.</summary>
public sealed class SharedDatabaseNameTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task After_a_move_on_one_node_the_other_acts_on_the_directory_that_now_has_the_path()
    {
        await using var one = await StartAsync(akka => Share(Joinable(akka), "one"));
        await RunAsync(one.Files, "mkdir /eos/dev/out");
        await using var two = await StartAsync(akka => Share(Join(akka, one), "two"));

        foreach (var round in Enumerable.Range(0, 6))
        {
            var (mover, writer) = round % 2 == 0 ? (one.Files, two.Files) : (two.Files, one.Files);
            await RunAsync(writer, "mkdir /eos/dev/out/early");
            await RunAsync(mover, $"mv /eos/dev/out /eos/dev/old{round}");

            var missing = await Assert.ThrowsAsync<EosException>(() => writer.StatAsync("/eos/dev/out/early"));
            await RunAsync(mover, "mkdir /eos/dev/out");
            await RunAsync(writer, $"mkdir /eos/dev/out/late{round}");

            Assert.Equal(Errno.NoEntry, missing.Why);
            Assert.Equal($"late{round}", await RunAsync(mover, "ls /eos/dev/out"));
            Assert.DoesNotContain($"late{round}", await RunAsync(mover, $"ls /eos/dev/old{round}"));
        }
    }

    [Fact]
    public async Task A_file_gets_a_replica_on_a_new_node_which_is_rebuilt_after_it_is_damaged()
    {
        const string path = "/eos/dev/f";
        var text = string.Concat(Enumerable.Range(0, 300_000));
        await using var one = await StartAsync(akka => Share(Joinable(akka), "one"));
        await WriteTextAsync(one.Files, path, text);
        await using var two = await StartAsync(akka => Share(Join(akka, one), "two"));
        await Eventually.Is(() => two.Files.StatAsync(path), file => file.Replicas == 2, "the file has two replicas");
        Assert.Equal([text], ReplicasOn("two").Select(File.ReadAllText));

        using (var replica = File.OpenWrite(ReplicasOn("two").Single()))
            replica.Write("damage"u8);

        await Eventually.Is(
            async () =>
            {
                Assert.Equal(text, await ReadTextAsync(two.Files, path));
                return ReplicasOn("two").Select(File.ReadAllText).SequenceEqual([text]);
            },
            isRebuilt => isRebuilt,
            "a read finds the damage, and the replica is rebuilt"
        );

        IEnumerable<string> ReplicasOn(string node) =>
            new DirectoryInfo(_folder.Of(node))
                .EnumerateFiles("*", SearchOption.AllDirectories)
                .Where(file => file is { Extension: "", Exists: true } && file.Length == text.Length)
                .Select(file => file.FullName);
    }

    private AkkaConfigurationBuilder Share(AkkaConfigurationBuilder akka, string node) =>
        akka.AddHocon(SqlitePlugins.Hocon(_folder.Of("shared.db")), HoconAddMode.Prepend)
            .WithEos(_folder.Of(node), eos =>
                eos.Shared = new SharedStores(
                    "akka.persistence.journal.sql",
                    "akka.persistence.snapshot-store.sql",
                    "a secret that both of them know, and nobody else"
                )
            );
}
