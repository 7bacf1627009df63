using System.Text;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Persistence;
using Akka.Persistence.Hosting;
using Akka.Remote.Hosting;
using Eos.Client;
using Eos.Hosting;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.Application;

namespace Eos.Tests.Cluster;

/// <summary>Tests Eos in applications that use Akka.Hosting.</summary>
public sealed class HostingTests : IDisposable
{
    private const string File = "/eos/dev/letters/first";

    private readonly TemporaryFolder _folder = new();

    private string Data => _folder.Of("data1");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Eos_and_the_application_share_an_actor_system_in_either_configuration_order(bool eosFirst)
    {
        await using (var application = await StartAsync(Compose))
        {
            var system = application.System;
            var self = Akka.Cluster.Cluster.Get(system);
            Assert.Equal("localhost", self.SelfAddress.Host);
            Assert.Equal(["web"], self.SelfRoles);
            var counter = system.ActorOf(Props.Create(() => new Counter()), "counter");
            Assert.Equal("counted 1", await counter.Ask<string>("count", Eventually.Timeout));

            await application.Files.MakeDirectoryAsync("/eos/dev/letters");
            await application.Files.PutAsync(File, new MemoryStream("hello"u8.ToArray()));
        }

        // The application's journal is in memory, but the Eos journal is persistent.
        await using (var again = await StartAsync(Compose))
            Assert.Equal("hello", await ReadAsync(again.Files));

        void Compose(AkkaConfigurationBuilder akka)
        {
            if (eosFirst)
                akka.WithEos(Data);
            akka.WithRemoting("localhost", 0).WithClustering(new ClusterOptions { Roles = ["web"] });
            akka.WithInMemoryJournal().WithInMemorySnapshotStore();
            if (!eosFirst)
                akka.WithEos(Data);
        }
    }

    [Fact]
    public async Task A_configuration_error_prevents_startup_with_a_clear_message()
    {
        await using var first = await StartAsync(akka => akka.WithEos(Data));
        var port = (await first.Files.FilesystemsAsync()).Rows[0].Report.Identity.Port;

        Assert.Contains("in use by another process", await RefusalAsync(akka => akka.WithEos(Data)));
        Assert.Contains(
            $"port {port} is in use by another process (eos.http.fst-port)",
            await RefusalAsync(akka =>
                akka.WithEos(_folder.Of("data2")).AddHocon($"eos.http.fst-port = {port}", HoconAddMode.Append)
            )
        );
        Assert.Contains(
            "eos.node.group",
            await RefusalAsync(akka =>
                akka.AddHocon("eos.node.group = -1", HoconAddMode.Prepend).WithEos(_folder.Of("data3"))
            )
        );
        Assert.Contains("twice", await RefusalAsync(akka => akka.WithEos(Data).WithEos(Data)));
        Assert.Contains("WithEos", await RefusalAsync(_ => { }));
        var tooShort = Assert.Throws<ConfigurationException>(() => new SharedStores("journal", "snapshots", "short"));
        Assert.Contains("32 characters", tooShort.Message);
    }

    [Fact]
    public async Task Cluster_nodes_form_one_instance_with_shared_stores_and_otherwise_the_second_node_stops()
    {
        await using var alone = await StartAsync(akka => Joinable(akka).WithEos(Data));
        await using var second = await StartAsync(akka => Join(akka, alone).WithEos(_folder.Of("data2")));
        var refusal = await Assert.ThrowsAsync<EosException>(() => second.Files.StatAsync("/eos/dev"));
        Assert.Contains("EosOptions.Shared", refusal.Message);
        await second.System.WhenTerminated.WaitAsync(Eventually.Timeout);

        // All nodes of an application use the same folder name.
        await using var one = await StartAsync(akka => Share(Joinable(akka), "host-a/data"));
        await one.Files.MakeDirectoryAsync("/eos/dev/letters");
        await one.Files.PutAsync(File, new MemoryStream("hello"u8.ToArray()));
        await using var two = await StartAsync(akka => Share(Join(akka, one), "host-b/data"));
        Assert.Equal("hello", await ReadAsync(two.Files));
        await Eventually.Is(() => two.Files.FilesystemsAsync(), fs => fs.Rows.Length == 2, "both filesystems are seen");
        await two.Files.PutAsync("/eos/dev/letters/second", new MemoryStream([1]));
        Assert.Equal(2u, (await two.Files.StatAsync("/eos/dev/letters/second")).Replicas);

        await using var third = await StartAsync(akka =>
            Share(Join(akka, one), "host-c/data").AddHocon("eos.node.filesystem = 1", HoconAddMode.Prepend)
        );
        var taken = await Assert.ThrowsAsync<EosException>(() => third.Files.StatAsync("/eos/dev"));
        Assert.Contains("that id is taken", taken.Message);

        // The first file was stored when there was only one node, so the repair has to add its second replica.
        await Eventually.Is(() => two.Files.StatAsync(File), file => file.Replicas == 2, "the first file is repaired");
        await one.DisposeAsync();
        var health = await Eventually.Is(
            () => two.Files.AdministerAsync("health", "", []),
            report => report.Lines.Any(line => line.Contains("2 files are degraded")),
            "the absence is seen"
        );
        var counts = health.Records[0].Pairs.ToDictionary(pair => pair.Key, pair => pair.Value);
        Assert.Equal(("0", "0"), (counts["files.offline"], counts["files.lost"]));

        // After a restart, the offline disk is recorded only in the configuration.
        await two.DisposeAsync();
        await using var again = await StartAsync(akka =>
            Share(Joinable(akka), "host-b/data")
                .AddHocon("eos.services.grace = 1s, eos.gateway.learning = 1s", HoconAddMode.Prepend)
        );
        Assert.Equal("hello", await ReadAsync(again.Files));
        Assert.Contains((await again.Files.AdministerAsync("health", "", [])).Lines, line =>
            line.Contains("2 files are degraded")
        );

        await using var replacement = await StartAsync(akka => Share(Join(akka, again), "host-d/data"));
        await Eventually.Is(
            () => again.Files.AdministerAsync("health", "", []),
            report => report.Records[0]["files.degraded"] == "0",
            "the replicas of the lost node are rebuilt"
        );

        AkkaConfigurationBuilder Share(AkkaConfigurationBuilder akka, string node) =>
            akka.AddHocon(SqlitePlugins.Hocon(_folder.Of("shared.db")), HoconAddMode.Prepend)
                .WithEos(_folder.Of(node), eos =>
                    eos.Shared = new SharedStores(
                        "akka.persistence.journal.sql",
                        "akka.persistence.snapshot-store.sql",
                        "a secret that both of them know, and nobody else"
                    )
                );
    }

    [Fact]
    public async Task A_lost_journal_is_rejected_an_old_one_reuses_no_id_and_a_renamed_folder_keeps_its_fsid()
    {
        await using (var first = await StartAsync(akka => akka.WithEos(Data)))
        {
            await first.Files.MakeDirectoryAsync("/eos/dev/letters");
            await first.Files.PutAsync(File, new MemoryStream("hello"u8.ToArray()));
        }
        CopyJournal(Data, _folder.Of("old"));
        FileId forgotten;
        await using (var second = await StartAsync(akka => akka.WithEos(Data)))
            forgotten = await PutAsync(second, "/eos/dev/forgotten");

        Array.ForEach(Directory.GetFiles(Data, "journal.db*"), System.IO.File.Delete);
        Assert.Contains("the metadata store is empty", await RefusalAsync(akka => akka.WithEos(Data)));

        var renamed = Directory.CreateDirectory(_folder.Of("data7")).FullName;
        Directory.Move(Path.Combine(Data, "fst"), Path.Combine(renamed, "fst"));
        CopyJournal(_folder.Of("old"), renamed);
        await using var again = await StartAsync(akka => akka.WithEos(renamed));
        Assert.Equal("hello", await ReadAsync(again.Files));
        Assert.Equal(new FsId(1), Assert.Single((await again.Files.FilesystemsAsync()).Rows).Id);
        Assert.True((await PutAsync(again, "/eos/dev/later")).Value > forgotten.Value);

        async Task<FileId> PutAsync(Application application, string path)
        {
            var stored = await application.Files.PutAsync(path, new MemoryStream([1, 2, 3]));
            return stored.File;
        }

        static void CopyJournal(string from, string to)
        {
            Directory.CreateDirectory(to);
            foreach (var file in Directory.GetFiles(from, "journal.db*"))
                System.IO.File.Copy(file, Path.Combine(to, Path.GetFileName(file)));
        }
    }

    private static async Task<string> ReadAsync(EosClient files)
    {
        var read = new MemoryStream();
        await files.GetAsync(File, read);
        return Encoding.UTF8.GetString(read.ToArray());
    }

    /// <summary>A persistent actor of the application.</summary>
    private sealed class Counter : ReceivePersistentActor
    {
        private int _count;

        public Counter()
        {
            Recover<string>(_ => _count++);
            Command<string>(what => Persist(what, _ => Sender.Tell($"counted {++_count}")));
        }

        public override string PersistenceId => "counter";
    }
}
