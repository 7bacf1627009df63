using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Eos.Fst;
using Eos.Gateway;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Cluster;

/// <summary>Applications that start each component of a node themselves.</summary>
public sealed class ComponentsTests
{
    [Fact]
    public async Task An_application_with_its_own_actor_system_stores_and_reads_files()
    {
        using var folder = new TemporaryFolder();

        // The application's own configuration, with that of Eos as the fallback.
        var database = $"Data Source={folder.Path}/journal.db";
        var config = ConfigurationFactory
            .ParseString(
                $$"""
                akka {
                  loglevel = WARNING
                  actor.provider = cluster
                  remote.dot-netty.tcp { hostname = "127.0.0.1", port = 0 }
                  cluster.roles = [mgm, fst]
                  persistence {
                    journal.plugin = "akka.persistence.journal.sql"
                    journal.sql.connection-string = "{{database}}"
                    snapshot-store.plugin = "akka.persistence.snapshot-store.sql"
                    snapshot-store.sql.connection-string = "{{database}}"
                  }
                }
                eos.http { bind = "127.0.0.1", mgm-port = 0, fst-port = 0 }
                """
            )
            .WithFallback(EosNode.Configuration);
        using var system = ActorSystem.Create("application", config);
        var cluster = Akka.Cluster.Cluster.Get(system);
        cluster.Join(cluster.SelfAddress); // a single-node cluster

        // Start the namespace and gateway, a client, the data port and a filesystem.
        var key = new CapabilityKey(1, [.. new byte[32]]);
        var eos = EosNode.Start(system, cluster.SelfRoles, () => key);
        var caller = new GatewayProtocol.Claim(0, 0, "root", "localhost", "example");
        await using var client = EosNode.Connect(system, eos, caller, TimeSpan.FromSeconds(60));
        IFilesystemGate? gate = null;
        var settings = HttpSettings.From(new Eos.Kernel.Settings(config, "eos.http"));
        var data = new DataParts(_ => gate, () => new CapabilityKeys(key, null), SystemClock.Instance)
        {
            Gateway = () => client,
            Filesystems = () => gate is null ? [] : [gate],
        };
        await using var endpoints = await HttpDoors.StartAsync(
            settings,
            null,
            data,
            () => new Health("node1", ["mgm", "fst"], "up", []),
            null,
            CancellationToken.None
        );
        var disk = Directory.CreateDirectory(folder.Of("disk")).FullName;
        var identity = new FstProtocol.FsIdentity(
            new FsId(1),
            "my-disk",
            "127.0.0.1",
            endpoints.FstPort,
            disk,
            "default",
            "default.0",
            "here"
        );
        gate = EosNode
            .StartFilesystem(system, eos, identity, FstProtocol.ConfigStatus.ReadWrite, new FolderDisk(disk))
            .Gate;

        // Clients in other processes use the same class.
        await client.MakeDirectoryAsync("/eos/dev/letters/2026", parents: true);
        await Eventually.Is(
            () => client.FilesystemsAsync(),
            f => f.Rows.Any(r => r.Active == Eos.Api.Activity.Online),
            "a filesystem is online"
        );
        var stored = await client.PutAsync("/eos/dev/letters/2026/first", new MemoryStream("hello"u8.ToArray()));
        Assert.Equal(new Checksum(ChecksumType.Adler32, "062c0215"), stored.Checksum);

        var read = new MemoryStream();
        await client.GetAsync("/eos/dev/letters/2026/first", read);
        Assert.Equal("hello", Encoding.UTF8.GetString(read.ToArray()));

        await client.RemoveTreeAsync("/eos/dev/letters");
        Assert.Equal(
            Errno.NoEntry,
            (await Assert.ThrowsAsync<EosException>(() => client.StatAsync("/eos/dev/letters"))).Why
        );
        await CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance);
    }
}
