using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Amazon.S3;
using Eos.Client;
using Eos.Hosting;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.Application;

namespace Eos.Tests.Cluster;

/// <summary>Checks that an embedded node has all the features of a standalone node.</summary>
public sealed class EmbeddedNodeTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Options_enable_several_disks_every_protocol_the_console_and_a_socket(bool raft)
    {
        var options = new EosOptions(_folder.Of("data"))
        {
            Disks = [_folder.Of("disk1"), _folder.Of("disk2")],
            HttpPort = 0,
            S3Port = 0,
            WebDavPort = 0,
            RootPort = 0,
            SocketPath = _folder.Of("socket"),
        };
        if (raft)
            options.UseRaft(voters: 1);
        using var system = ActorSystem.Create(
            "application",
            EmbeddedNode.Configuration(options).WithFallback("akka.loglevel = WARNING")
        );
        var node = await EmbeddedNode.StartAsync(system, options);
        using var http = DirectHttp.Client(Eventually.Timeout);

        await using var command = new EosClient(
            SocketLink.To(options.SocketPath),
            node.Client.Claim,
            Eventually.Timeout
        );
        var disks = (await command.FilesystemsAsync()).Rows.Select(fs => fs.Report.Identity.Path);
        Assert.Equal(options.Disks, disks.Order());

        var key = Regex.Matches(await RunAsync(command, "s3 key add"), @"AWS_\w+=(\S+)");
        var endpoint = new AmazonS3Config { ServiceURL = $"http://127.0.0.1:{node.Ports.S3}", ForcePathStyle = true };
        using var s3 = new AmazonS3Client(key[0].Groups[1].Value, key[1].Groups[1].Value, endpoint);
        await s3.PutBucketAsync("bucket");
        await s3.PutBucketVersioningAsync(
            new()
            {
                BucketName = "bucket",
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        await s3.PutObjectAsync(
            new()
            {
                BucketName = "bucket",
                Key = "key",
                ContentBody = "by S3",
            }
        );
        Assert.Equal("by S3", await ReadTextAsync(node.Client, "/eos/dev/s3/bucket/key"));

        Assert.Single((await s3.ListVersionsAsync("bucket")).Versions);
        if (!raft)
            Assert.Equal(
                Errno.NotSupported,
                (await Assert.ThrowsAsync<EosException>(() => command.AdministerAsync("backup", "", []))).Why
            );

        await WriteTextAsync(node.Client, "/eos/dev/file", "hello");
        var token = await RunAsync(node.Client, "token --path /eos/dev/ --tree --expires 1d");
        Assert.Equal(
            "hello",
            await http.GetStringAsync($"http://127.0.0.1:{node.Ports.Dav}/eos/dev/file?authz={token}")
        );
        using var anonymous = await http.PutAsync(
            $"http://127.0.0.1:{node.Ports.Dav}/eos/dev/other",
            new StringContent("x")
        );
        Assert.False(anonymous.IsSuccessStatusCode);
        Assert.Contains("<html", await http.GetStringAsync($"http://127.0.0.1:{node.Ports.Mgm}/console/"));

        using var root = new TcpClient();
        await root.ConnectAsync(IPAddress.Loopback, node.Ports.Root);
        await root.GetStream().WriteAsync(Convert.FromHexString("00000000000000000000000000000004000007dc"));
        var handshake = new byte[16];
        await root.GetStream().ReadExactlyAsync(handshake);
        Assert.Equal(8, handshake[7]);
        await system.Terminate();
    }

    [Fact]
    public async Task A_node_opens_only_the_requested_ports_and_rejects_a_change_of_store_type()
    {
        await File.WriteAllTextAsync(_folder.Of("letter"), "no socket");
        var options = new EosOptions(_folder.Of("raft")) { SocketPath = _folder.Of("letter") };
        options.UseRaft(voters: 1);
        using (var system = ActorSystem.Create("application", EmbeddedNode.Configuration(options)))
        {
            var ports = (await EmbeddedNode.StartAsync(system, options)).Ports;
            Assert.Equal(new Host.NodePorts(ports.Remoting, 0, ports.Fst, 0), ports);
            await system.Terminate();
        }
        Assert.Equal("no socket", await File.ReadAllTextAsync(_folder.Of("letter")));
        await (await StartAsync(akka => akka.WithEos(_folder.Of("journal")))).DisposeAsync();

        Assert.Contains("has a Raft group", await RefusalAsync(akka => akka.WithEos(_folder.Of("raft"))));
        Assert.Contains(
            "has run without",
            await RefusalAsync(akka => akka.WithEos(_folder.Of("journal"), eos => eos.UseRaft(1)))
        );
        Assert.Contains(
            "lacks the role",
            await RefusalAsync(akka => akka.WithEos(_folder.Of("new"), eos => eos.Role = "storage"))
        );
        Assert.Contains(
            "there is no setting eos.s3.prot",
            await RefusalAsync(akka =>
                akka.AddHocon("eos.s3.prot = 1", HoconAddMode.Prepend).WithEos(_folder.Of("new"), eos => eos.UseRaft(1))
            )
        );
    }

    [Fact]
    public async Task A_proxy_and_a_cluster_client_can_use_a_three_node_instance_while_one_node_is_offline()
    {
        await using var one = await StartAsync(akka =>
            Storage(Joinable(akka).WithClustering(new ClusterOptions { Roles = ["storage"] }), "one")
        );
        await using var proxy = await StartAsync(akka => Join(akka, one).WithEosProxy("storage"));
        await using var two = await StartAsync(akka => Storage(Join(akka, one, "storage"), "two"));
        await Eventually.True(() => Membership.WithRole(one.System, "storage").Count == 2, "two members are up");
        await Eventually.Stays(
            () => !Directory.Exists(_folder.Of("one/qdb")),
            TimeSpan.FromSeconds(1),
            "two of three found"
        );
        await using var three = await StartAsync(akka => Storage(Join(akka, one, "storage"), "three"));

        await WriteTextAsync(proxy.Files.WithoutTimeout(), "/eos/dev/file", "hello").WaitAsync(3 * Eventually.Timeout);
        Assert.Equal(2u, (await proxy.Files.StatAsync("/eos/dev/file")).Replicas);
        Assert.Equal(2, Regex.Count(await RunAsync(proxy.Files, "qdb ls -m"), "role=voter"));

        // The listing is larger than the application's max frame size.
        await proxy.Files.MakeDirectoryAsync("/eos/dev/many");
        var names = Enumerable.Range(0, 600).Select(n => $"{n:d3}{new string('x', 250)}").ToList();
        await Parallel.ForEachAsync(names, async (name, cancel) =>
            await three.Files.TouchAsync($"/eos/dev/many/{name}", cancel: cancel)
        );
        Assert.Equal(names, await proxy.Files.ListAsync("/eos/dev/many").Select(entry => entry.Name).ToListAsync());
        foreach (var system in new[] { proxy.System, one.System })
        {
            Assert.False(system.Settings.Config.HasPath("akka.actor.serializers.eos"));
            Assert.Equal(128_000, system.Settings.Config.GetByteSize("akka.remote.dot-netty.tcp.maximum-frame-size"));
        }

        await one.DisposeAsync();
        var remoting = new Uri($"akka.tcp://{Host.StatusLine.Read(_folder.Of("two"))!["remoting"]}");
        await using var outside = EosClient.Connect(
            new EosClientOptions { Endpoints = [remoting], Keytab = _folder.Of("two/keytab") }
        );
        await WriteTextAsync(outside, "/eos/dev/later", "later");
        Assert.Equal("hello", await ReadTextAsync(proxy.Files, "/eos/dev/file"));
        Assert.Equal("later", await ReadTextAsync(proxy.Files, "/eos/dev/later"));

        // A node with a new folder joins, although too few nodes are up to create a new instance.
        await using var four = await StartAsync(akka => Storage(Join(akka, two, "storage"), "four"));
        Assert.Equal(
            "hello",
            await ReadTextAsync(four.Files.WithoutTimeout(), "/eos/dev/file").WaitAsync(3 * Eventually.Timeout)
        );
        Assert.EndsWith("one has been removed from the instance.", await RunAsync(four.Files, "node replace one"));
        await Eventually.Is(
            () => RunAsync(four.Files, "qdb ls -m"),
            members => Regex.Count(members, "role=(voter|leader)") == 3 && !members.Contains("name=one"),
            "the new node votes"
        );
    }

    [Fact]
    public async Task A_slow_writer_keeps_its_upload_and_a_stalled_writer_gets_an_explanatory_error()
    {
        const string settings = "eos { http.client-timeout = 8s, client.transfer { replay = 0, timeout = 7s } }";
        await using var application = await StartAsync(akka =>
            akka.AddHocon(settings, HoconAddMode.Prepend).WithEos(_folder.Of("data"))
        );
        await using var slow = await application.Files.CreateAsync("/eos/dev/slow");
        await using var stalled = await application.Files.CreateAsync("/eos/dev/stalled");
        await slow.WriteAsync(new byte[2 << 20]);
        await stalled.WriteAsync(new byte[2 << 20]);

        await Eventually.Stays(
            async () =>
            {
                await slow.WriteAsync(new byte[10]);
                return true;
            },
            TimeSpan.FromSeconds(12),
            ""
        );

        Assert.Equal((ulong)slow.Length, (await slow.CommitAsync()).Size);
        Assert.Contains(
            "its source provided no data",
            (await Assert.ThrowsAsync<EosException>(() => stalled.CommitAsync())).Message
        );
        Assert.Empty(application.Files.Suspects.Current);
    }

    [Fact]
    public async Task The_application_and_its_client_survive_a_restart_of_the_node()
    {
        var options = new EosOptions(_folder.Of("data"));
        options.UseRaft(voters: 1);
        using var system = ActorSystem.Create("application", EmbeddedNode.Configuration(options));
        var node = await EmbeddedNode.StartAsync(system, options);
        await WriteTextAsync(node.Client, "/eos/dev/file", "hello");
        var own = node.NodeSystem!;

        await CoordinatedShutdown.Get(own).Run(CoordinatedShutdown.ClusterDowningReason.Instance);

        Assert.Equal("hello", await ReadTextAsync(node.Client, "/eos/dev/file"));
        Assert.NotSame(own, node.NodeSystem);
        Assert.Null(CoordinatedShutdown.Get(system).ShutdownReason);
        await system.Terminate();
    }

    private void Storage(AkkaConfigurationBuilder akka, string name) => akka.WithEos(_folder.Of(name), eos =>
        {
            eos.Role = "storage";
            eos.UseRaft(voters: 3);
        });
}
