using System.Net;
using System.Net.Sockets;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests how <c>./eos</c> and the commands for local instances handle their arguments.</summary>
public sealed class StartScriptTests : IDisposable
{
    private readonly StartScript _script = StartScript.OfThisBuild();

    public void Dispose()
    {
        _script.RunAsync("./eos down --data data").GetAwaiter().GetResult();
        _script.Dispose();
    }

    [Fact]
    public async Task A_client_explains_how_to_start_an_instance_that_is_missing_or_stopped()
    {
        // In its own network namespace, the client cannot find another node on the default port.
        var none = await _script.RunAsync("unshare -rn ./eos --timeout 3 ls /eos");
        Assert.Equal(64, none.Code);
        Assert.Contains("'eos up'", none.Error, StringComparison.Ordinal);

        var up = await _script.RunAsync("./eos up --data data");
        Assert.Matches(@"http://127\.0\.0\.1:\d+/console/#login=\w+", up.Output);
        var http = NodeStatus.Read(_script.Of("data/node1/node.status"))!.Http;
        Assert.Contains($"    curl http://{http}/health\n", up.Output, StringComparison.Ordinal);
        Assert.Contains("    ./eos down\n", up.Output, StringComparison.Ordinal);
        Assert.Equal(0, (await _script.RunAsync("./eos down")).Code);

        var stopped = await _script.RunAsync("./eos --timeout 1 ls /eos");
        Assert.Equal(64, stopped.Code);
        Assert.Contains(
            $"is stopped: start it with './eos up --data {_script.Of("data")}'",
            stopped.Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_command_finds_a_first_node_that_is_still_starting()
    {
        var outcome = await _script.RunAsync(
            """
            export EOS_DATA=$PWD/data; ./eos up > up.log & up=$!
            until ./eos status | grep -q 'pid=[0-9]'; do kill -0 $up || exit 1; done
            ./eos --timeout 120 whoami && wait $up
            """
        );

        Assert.True(outcome.Code == 0, outcome.Error);
    }

    [Fact]
    public async Task A_node_starts_although_outgoing_connections_use_its_previous_ports()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var connections = ((string[])["http", "fst", "redis", "root", "rootfst", "dav", "s3"]).ToDictionary(
            name => name,
            _ => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        );
        try
        {
            foreach (var socket in connections.Values)
                await socket.ConnectAsync(server.LocalEndpoint);
            var places = connections.Select(one => $"{one.Key}={one.Value.LocalEndPoint}").ToList();
            Directory.CreateDirectory(_script.Of("data/node1"));
            await File.WriteAllTextAsync(_script.Of("data/node1/node.ports"), $"node1 {string.Join(' ', places)}");

            var outcome = await _script.RunAsync(
                "./eos up --data data && echo stored | ./eos cp - /eos/dev/f && ./eos cat /eos/dev/f"
            );

            outcome.MustBe(Kernel.Errno.None, "\nstored\n");
            var kept = await File.ReadAllTextAsync(_script.Of("data/node1/node.ports"));
            Assert.Empty(kept.Split(' ').Intersect(places));
        }
        finally
        {
            foreach (var socket in connections.Values)
                socket.Dispose();
        }
    }

    [Fact]
    public async Task An_instance_starts_after_repeated_restores_into_the_folder_of_its_first_node()
    {
        var outcome = await _script.RunAsync(
            """
            set -e; ./eos up --data data; ./eos mkdir /eos/dev/kept; ./eos backup; ./eos down
            mv data/node1/qdb lost; ./eos restore data/node1/fst/1 --data data --cluster two
            ./eos restore data/node1/fst/1 --data data/node1 --cluster three
            ./eos up --data data; ./eos ls /eos/dev
            """
        );

        outcome.MustBe(Kernel.Errno.None, "\nkept\n");
    }

    [Fact]
    public async Task Unknown_arguments_are_rejected_in_one_line_and_the_instance_keeps_running()
    {
        Assert.Equal(0, (await _script.RunAsync("./eos up --data data")).Code);
        string[] lines =
        [
            "down nonsense",
            "down --dat data",
            "down --data",
            "down --data data nonsense",
            "status nonsense",
            "up nonsense",
            "up --nodes",
            "up --nodes some",
            "up --node 3",
            "demo nonsense",
            "build nonsense",
            "package nonsense",
            "restore --nonsense",
            "restore data",
            "restore --cluster",
            "test --nonsense",
            "chaos nonsense",
            "bench --nonsense",
            "setup nonsense",
        ];
        foreach (var line in lines)
        {
            var refused = await _script.RunAsync($"./eos {line}");
            Assert.Equal((line, 22, ""), (line, refused.Code, refused.Output));
            Assert.StartsWith("eos: ", refused.Error, StringComparison.Ordinal);
            Assert.Single(refused.Error.TrimEnd().Split('\n'));
        }
        Assert.Contains(
            "state=up",
            (await _script.RunAsync("./eos status --data data")).Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Help_for_every_command_prints_its_usage_and_has_no_side_effects()
    {
        foreach (
            var command in (string[])
                [
                    "server",
                    "package",
                    "up",
                    "status",
                    "down",
                    "restore",
                    "demo",
                    "build",
                    "test",
                    "chaos",
                    "bench",
                    "setup",
                ]
        )
        foreach (var help in (string[])["--help", "--data data -h"])
        {
            var (code, output, _) = await _script.RunAsync($"./eos {command} {help}");
            Assert.Equal(0, code);
            Assert.StartsWith($"./eos {command}", output, StringComparison.Ordinal);
            Assert.Single(output.Split('\n'), line => line.StartsWith("./eos ", StringComparison.Ordinal));
        }
        var all = await _script.RunAsync("./eos build && ./eos --help");
        foreach (var command in (string[])["up", "down", "status", "demo"])
            Assert.Contains($"\n./eos {command}", "\n" + all.Output, StringComparison.Ordinal);
        Assert.False(Directory.Exists(_script.Of("data")));
    }
}
