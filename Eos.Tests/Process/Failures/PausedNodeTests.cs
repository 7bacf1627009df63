using System.Net;
using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests one of three nodes that is paused until its session expires and then resumed.</summary>
[Collection(AloneCollection.Name)]
public sealed class PausedNodeTests : IAsyncLifetime
{
    private const int Directories = 12;
    private const int FilesEach = 5;

    private readonly EosProcess[] _nodes;
    private readonly HttpClient _http = TestUser.LogIn(OwnHttp.Client());

    public PausedNodeTests() => _nodes = [.. Enumerable.Range(1, 3).Select(n => new EosProcess($"node{n}"))];

    public async Task InitializeAsync()
    {
        var ports = FreePort.Take(_nodes.Length);
        string[] members = [.. ports.SelectMany(p => new[] { "--member", $"127.0.0.1:{p}" })];
        foreach (var node in _nodes)
            Directory.CreateDirectory(node.Data);
        Keytab.OpenOrCreate(_nodes[0].Keytab);
        foreach (var node in _nodes[1..])
            File.Copy(_nodes[0].Keytab, node.Keytab);
        await Task.WhenAll(
            _nodes.Select(
                (node, i) => node.StartAsync(["--set", $"akka.remote.dot-netty.tcp.port={ports[i]}", .. members])
            )
        );
        await TestUser.AddAsync(_nodes[0].CliAsync, _nodes);
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        foreach (var node in _nodes)
            await node.DisposeAsync();
    }

    /// <summary>
    /// The paused node's directories move to other nodes and change. Requests to the node, including those queued
    /// during the pause, must return the change or fail.
    /// </summary>
    [Fact]
    public async Task A_resumed_node_returns_nothing_stale_and_recovers_automatically()
    {
        var paused = _nodes[1];
        var awake = _nodes[0];
        for (var i = 0; i < Directories; i++)
            await MakeAsync(awake, $"d{i}");
        for (var i = 0; i < Directories; i++)
            Assert.Equal(
                "",
                Lines(
                    await Eventually.Is(
                        () => ListAsync(paused, $"d{i}"),
                        answer => answer.Status == HttpStatusCode.OK,
                        $"d{i} is listed"
                    )
                )
            );

        await using var line = new CommandLineInProcess([awake.Status.Remoting], awake.Keytab);
        await Task.WhenAll(
            Files.Select(async file => Assert.Equal(0, (await line.RunAsync(["touch", "-n", file.From])).Code))
        );
        var first = new TaskCompletionSource();
        var moves = Task.WhenAll(
            Files.Select(async file =>
            {
                var said = await line.RunAsync(["file", "rename", file.From, file.To]);
                first.TrySetResult();
                return said;
            })
        );
        await first.Task;
        await paused.PauseAsync();
        for (var i = 0; i < Directories; i++)
            await MakeAsync(awake, $"d{i}/new");
        var moved = await moves;
        var waiting = Enumerable.Range(0, Directories).Select(i => ListAsync(paused, $"d{i}")).ToList();
        await paused.ContinueAsync();
        var asked = Enumerable.Range(0, Directories).Select(i => ListAsync(paused, $"d{i}"));
        foreach (var answer in await Task.WhenAll(waiting.Concat(asked)))
            Assert.True(
                answer.Status != HttpStatusCode.OK || Lines(answer).Contains("new", StringComparison.Ordinal),
                $"stale: {answer}"
            );

        for (var i = 0; i < Directories; i++)
            await Eventually.Is(
                () => ListAsync(paused, $"d{i}"),
                answer => answer.Status == HttpStatusCode.OK && Lines(answer).Contains("new", StringComparison.Ordinal),
                $"d{i} through the node that was paused"
            );
        foreach (var ((from, to), said) in Files.Zip(moved))
        {
            var places = new[] { await IsThereAsync(line, from), await IsThereAsync(line, to) };
            Assert.True(
                places[0] != places[1] && (said.Code != 0 || places[1]) && (said.Code != (int)Errno.Busy || places[0]),
                $"{from} to {to}: {said}; it is in {string.Join(", ", places)}"
            );
        }
    }

    /// <summary>The moves from each directory into the next, which is probably hosted on another node.</summary>
    private static IEnumerable<(string From, string To)> Files =>
        Enumerable
            .Range(0, Directories * FilesEach)
            .Select(i => ($"/eos/dev/d{i % Directories}/f{i}", $"/eos/dev/d{(i + 1) % Directories}/m{i}"));

    private static async Task<bool> IsThereAsync(CommandLineInProcess line, string path)
    {
        var said = await line.RunAsync(["stat", path]);
        return said.Code == 0
            // `eos stat` exits with EFAULT if the path does not exist.
            || (said.Code == (int)Errno.Fault ? false : throw new InvalidOperationException($"{said}"));
    }

    /// <summary>Creates a directory, retrying until it is created or already exists.</summary>
    private Task MakeAsync(EosProcess node, string name) =>
        Eventually.Is(
            async () =>
            {
                using var request = new HttpRequestMessage(
                    new HttpMethod("MKCOL"),
                    $"http://{node.Status.Http}/eos/dev/{name}"
                );
                using var answer = await _http.SendAsync(request);
                return answer.StatusCode;
            },
            status => status is HttpStatusCode.Created or HttpStatusCode.Conflict or HttpStatusCode.MethodNotAllowed,
            $"make {name}"
        );

    private async Task<(HttpStatusCode Status, string Text)> ListAsync(EosProcess node, string name)
    {
        try
        {
            using var answer = await _http.GetAsync($"http://{node.Status.Http}/eos/dev/{name}/");
            return (answer.StatusCode, await answer.Content.ReadAsStringAsync());
        }
        catch (HttpRequestException e)
        {
            return (HttpStatusCode.ServiceUnavailable, e.Message); // The node is restarting.
        }
    }

    private static string Lines((HttpStatusCode Status, string Text) answer) => answer.Text.Trim();
}
