using System.Net;
using System.Net.Sockets;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests a node as a process: startup, rejected starts, shutdown, and clients that conflict or die.</summary>
public sealed class NodeProcessTests(OneNode one) : IClassFixture<OneNode>
{
    private EosProcess Node => one.Node;

    private Task<Outcome> Curl(params string[] args) =>
        Child.RunAsync("curl", ["-sS", "--noproxy", "*", "--max-time", "60", "-H", TestUser.Header, .. args]);

    [CurlFact]
    public async Task A_node_with_16_cores_uses_the_server_garbage_collector()
    {
        await using var large = new EosProcess { Environment = [("DOTNET_PROCESSOR_COUNT", "16")] };
        await large.StartAsync();

        var metrics = await Curl($"http://{large.Status.Http}/metrics");

        Assert.Contains("\ndotnet_gc_server 1\n", metrics.Output);
    }

    [CurlFact]
    public async Task The_curl_examples_in_the_readme_work()
    {
        var file = Node.Scratch("file");
        var back = Node.Scratch("back");
        var url = $"http://{Node.Status.Http}/eos/dev/readme";
        var bytes = HttpFiles.Bytes(1, 100_000);
        await File.WriteAllBytesAsync(file, bytes);
        Assert.Equal("201", (await Curl("-T", file, "-L", url, "-w", "%{http_code}")).Output);
        await Curl("-L", url, "-o", back);
        Assert.Equal(bytes, await File.ReadAllBytesAsync(back));
        Assert.Equal("206", (await Curl("-L", "-r", "0-99", url, "-o", back, "-w", "%{http_code}")).Output);
        Assert.Equal(bytes[..100], await File.ReadAllBytesAsync(back));
        await Curl("-L", "-r", "-10", url, "-o", back);
        Assert.Equal(bytes[^10..], await File.ReadAllBytesAsync(back));
        Assert.Equal("416", (await Curl("-L", "-r", "100000-", url, "-o", back, "-w", "%{http_code}")).Output);
        var head = (await Curl("-I", url)).Output;
        Assert.Contains("HTTP/1.1 200", head);
        Assert.Contains("Content-Length: 100000", head);
        Assert.Contains("Digest: adler32=", head);
        Assert.Contains("ETag: ", head);
        Assert.Contains("Content-Length: 100000", (await Curl("-L", "-I", url)).Output);
        Assert.Equal("204", (await Curl("-X", "DELETE", url, "-w", "%{http_code}")).Output);
        var gone = (await Curl("-L", url, "-w", "%{http_code}")).Output;
        Assert.Contains("(errc=2)", gone);
        Assert.EndsWith("404", gone);
        Assert.Contains("\"state\":\"up\"", (await Curl($"http://{Node.Status.Http}/health")).Output);
        var metrics = (await Curl($"http://{Node.Status.Http}/metrics")).Output;
        foreach (
            var name in new[]
            {
                "akka_actors",
                "akka_mailbox_messages",
                "akka_remote_connections",
                "akka_remote_messages_sent_total",
            }
        )
            Assert.Contains($"\n{name}{{system=\"", metrics);
        foreach (var name in new[] { "writes_total", "commits_total", "commit_duration_bucket" })
            Assert.Contains($"\nakka_persistence_{name}", metrics);
    }

    [Fact]
    public async Task When_two_writers_create_the_same_name_one_wins_and_the_other_gets_an_error()
    {
        using var http = new HttpFiles();
        for (var i = 0; i < 10; i++)
        {
            var name = $"/eos/dev/race{i}";
            var contents = new[] { HttpFiles.Bytes(i, 200_000), HttpFiles.Bytes(-i - 1, 200_001) };
            var answers = await Task.WhenAll(
                contents.Select(c => http.PutAsync(Node.Status.Http, name, c, onlyNew: true))
            );
            var winner = Assert.Single(Enumerable.Range(0, 2), w => answers[w].Status == HttpStatusCode.Created);
            var loser = answers[1 - winner];
            Assert.True(
                loser is (HttpStatusCode.Conflict, "16", _) or (HttpStatusCode.PreconditionFailed, "17", _),
                $"{loser}"
            );
            Assert.NotEqual("", loser.Text);
            Assert.Equal(contents[winner], await http.ReadAsync(Node.Status.Http, name));
        }
    }

    [Fact]
    public async Task A_client_that_dies_during_an_upload_leaves_no_entry_and_no_data()
    {
        using var http = new HttpFiles();
        using var namespaceEndpoint = await RawHttp.ConnectAsync(PortOf(Node.Status.Http));
        await namespaceEndpoint.SendAsync(
            $"PUT /eos/dev/dying HTTP/1.1\r\nHost: x\r\n{TestUser.Header}\r\nExpect: 100-continue\r\nContent-Length: 5000000\r\n\r\n"
        );
        var answer = await namespaceEndpoint.ReadAsync("\r\n\r\n");
        var target = new Uri(
            answer.Split("\r\n").Single(l => l.StartsWith("Location: ", StringComparison.OrdinalIgnoreCase))[
                "Location: ".Length..
            ]
        );
        using var dataEndpoint = await RawHttp.ConnectAsync(target.Port);
        await dataEndpoint.SendAsync(
            $"PUT {target.PathAndQuery} HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 5000000\r\n\r\n"
        );
        Assert.Contains("100 Continue", await dataEndpoint.ReadAsync("\r\n\r\n"));
        await dataEndpoint.SendAsync(HttpFiles.Bytes(1, 1_000_000));
        await Eventually.True(() => Parts() > 0, "bytes on disk");
        dataEndpoint.Die();
        await Eventually.True(() => Parts() == 0, "bytes gone");
        Assert.DoesNotContain(await http.ListAsync(Node.Status.Http, "/eos/dev"), f => f.Name == "dying");
        Assert.Equal(
            HttpStatusCode.Created,
            (await http.PutAsync(Node.Status.Http, "/eos/dev/dying", HttpFiles.Bytes(2, 10))).Status
        );

        int Parts() => Directory.GetFiles(Path.Combine(Node.Data, "fst"), "*.part", SearchOption.AllDirectories).Length;
    }

    [Fact]
    public void The_local_journal_runs_on_Akka_Persistence_Sql()
    {
        var mapped = File.ReadAllText($"/proc/{Node.Pid}/maps");
        string[] libraries = ["Akka.Persistence.Sql.dll", "linq2db.dll", "Microsoft.Data.Sqlite.dll"];
        Assert.All(libraries, library => Assert.Contains(library, mapped, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_second_process_on_the_same_data_directory_is_rejected()
    {
        var second = await Child.RunAsync("Eos.Host.dll", ["--data", Node.Data]);
        Assert.Equal(22, second.Code);
        Assert.StartsWith($"error: the data folder {Node.Data} is in use by another process", second.Error);
    }

    /// <summary>
    /// An upgrade requires stopping all nodes first. An operator who forgets must be able to restart the old version.
    /// </summary>
    [Fact]
    public async Task A_node_among_older_nodes_reports_them_exits_and_leaves_its_data_directory_unchanged()
    {
        using var earlier = new TcpListener(IPAddress.Loopback, 0);
        earlier.Start();
        var place = earlier.LocalEndpoint.ToString()!;
        var refusing = RefuseLikeAnEarlierVersionAsync(earlier);
        using var folder = new TemporaryFolder();
        Directory.CreateDirectory(folder.Of("qdb"));
        foreach (var file in new[] { "lock", "keytab", "journal.db", "qdb/log.db" })
            await File.WriteAllTextAsync(folder.Of(file), file == "lock" ? "" : $"the old {file}");
        var before = Contents(folder.Path);

        var outcome = await Child.RunAsync(
            "Eos.Host.dll",
            ["--data", folder.Path, "--member", "127.0.0.1:1", "--member", place]
        );

        await refusing;
        Assert.Equal(95, outcome.Code);
        Assert.Contains($"an earlier version of Eos runs at {place}", outcome.Error);
        Assert.Contains("stop all nodes, then start them", outcome.Error);
        Assert.Equal(before, Contents(folder.Path));

        static string[] Contents(string path) =>
            [
                .. Directory
                    .GetFiles(path, "*", SearchOption.AllDirectories)
                    .Order(StringComparer.Ordinal)
                    .Select(file => $"{file}: {File.ReadAllText(file)} {File.GetLastWriteTimeUtc(file):O}"),
            ];
    }

    /// <summary>Simulates an older node, which replies to any input with 0x44, a reason and a text.</summary>
    private static async Task RefuseLikeAnEarlierVersionAsync(TcpListener listener)
    {
        using var caller = await listener.AcceptTcpClientAsync();
        await caller.GetStream().ReadExactlyAsync(new byte[5]);
        await caller.GetStream().WriteAsync((byte[])[6, 0, 0, 0, 0x44, 1, 4, .. "no!"u8]);
    }

    [Theory]
    [InlineData("--data is missing")]
    [InlineData("there is no option --datta", "--datta", "/tmp/x")]
    [InlineData("--data needs a value", "--data")]
    [InlineData("there is no role 'king'", "--roles", "king", "--data", "DATA")]
    [InlineData("--set needs KEY=VALUE", "--set", "nothing", "--data", "DATA")]
    [InlineData("eos.node.restart-pause", "--set", "eos.node.restart-pause=soon", "--data", "DATA")]
    [InlineData("nosuch.conf", "--config", "DATA/nosuch.conf", "--data", "DATA")]
    public async Task Invalid_options_are_named_in_the_error_and_exit_with_22(string text, params string[] args)
    {
        using var folder = new TemporaryFolder();
        var outcome = await Child.RunAsync("Eos.Host.dll", args.Select(w => w.Replace("DATA", folder.Path)));
        Assert.True(outcome.Code == 22, $"{outcome}");
        Assert.Contains(text, outcome.Error);
        Assert.Contains("(errc=22)", outcome.Error);
    }

    [Fact]
    public async Task A_stopped_node_shuts_down_gracefully_and_has_all_files_after_a_restart()
    {
        await using var node = await EosProcess.StartedAsync();
        using var http = new HttpFiles();
        var files = Enumerable.Range(0, 10).ToDictionary(i => $"/eos/dev/f{i}", i => HttpFiles.Bytes(i, i * 10_000));
        for (var round = 0; round < 2; round++)
        {
            foreach (var (name, bytes) in files)
            {
                if (round == 0)
                    Assert.Equal(HttpStatusCode.Created, (await http.PutAsync(node.Status.Http, name, bytes)).Status);
                Assert.Equal(bytes, await http.ReadAsync(node.Status.Http, name));
            }

            using var clock = new MachineClock();
            Assert.Equal(0, await node.StopAsync());
            Assert.InRange(clock.Elapsed, TimeSpan.Zero, TimeSpan.FromSeconds(15));
            Assert.Contains("state=down", await File.ReadAllTextAsync(Path.Combine(node.Data, "node.status")));
            await node.StartAsync();
        }
    }

    [Fact]
    public async Task An_unwritable_status_file_does_not_stop_the_node_and_is_written_later()
    {
        await using var node = new EosProcess();
        var inTheWay = Path.Combine(node.Data, "node.status.part");
        Directory.CreateDirectory(inTheWay);
        var starting = node.StartAsync();
        await Eventually.True(() => node.Log.Contains("cannot write the node's status file"), "the node says so");
        Directory.Delete(inTheWay);
        await starting;
        Directory.CreateDirectory(inTheWay);
        Assert.Equal(0, await node.StopAsync());
    }

    private static int PortOf(string place) => int.Parse(place[(place.LastIndexOf(':') + 1)..]);
}
