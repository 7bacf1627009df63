using System.Collections.Concurrent;
using System.Net;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// Simulated users who continuously upload, update and read files, and never retry. Every failed request counts as a
/// fault.
/// </summary>
internal sealed class SteadyUsers : IAsyncDisposable
{
    private const string Top = "/eos/dev/steady";
    private const int FileSize = 300_000;

    private readonly EosNodes _nodes;
    private readonly EosClient _client;
    private readonly HttpFiles _http = new();
    private readonly HttpClient _balancer = new(DirectHttp.Handler(TimeSpan.FromSeconds(30)));
    private readonly ConcurrentDictionary<string, byte[]> _stored = new();
    private readonly ConcurrentDictionary<string, int> _done = new();
    private readonly ConcurrentQueue<string> _faults = new();
    private readonly List<Task> _users = [];
    private volatile bool _isOver;

    private SteadyUsers(EosNodes nodes)
    {
        _nodes = nodes;
        var root = new GatewayProtocol.Claim(0, 0, "root", "localhost", "steady");
        _client = new EosClient(ClusterLink.To(nodes.Addresses, nodes[0].Keytab), root, TimeSpan.FromSeconds(60));
    }

    /// <summary>A client that acts as root.</summary>
    public EosClient Client => _client;

    /// <summary>The current test phase, which is included in fault messages.</summary>
    public string Phase { get; set; } = "start";

    /// <summary>The number of successful requests of each user, as text.</summary>
    public string Counts => string.Join(", ", _done.OrderBy(user => user.Key).Select(u => $"{u.Value} x {u.Key}"));

    /// <param name="alsoByHttp">Adds two HTTP users behind a load balancer that checks <c>/health</c>.</param>
    public static async Task<SteadyUsers> StartAsync(EosNodes nodes, bool alsoByHttp)
    {
        var users = new SteadyUsers(nodes);
        await users._client.MakeDirectoryAsync(Top, mode: 0x1ff);
        await users.PrepareAsync("library");
        users.Start("upload and download", users.UploadAsync);
        users.Start("change in place", users.ChangeAsync);
        if (!alsoByHttp)
            return users;

        await users.PrepareAsync("http");
        users.Start("upload and download by HTTP", users.UploadByHttpAsync);
        users.Start("change in place by HTTP", users.ChangeByHttpAsync);
        return users;
    }

    /// <summary>Waits until every user has completed a request that began after this call.</summary>
    public async Task WaitForProgressAsync()
    {
        var before = _done.ToDictionary();
        await Eventually.True(
            () => !_faults.IsEmpty || _done.All(user => user.Value > before[user.Key] + 1),
            $"all users go on after: {Phase}"
        );
    }

    /// <summary>Stops the users and verifies every file that they have stored.</summary>
    /// <returns>The faults.</returns>
    public async Task<string[]> FinishAsync()
    {
        _isOver = true;
        await Task.WhenAll(_users);
        foreach (var (path, bytes) in _stored)
            if (!(await ReadAsync(path)).SequenceEqual(bytes))
                _faults.Enqueue($"{path} has other bytes than were written");
        return [.. _faults];
    }

    public async ValueTask DisposeAsync()
    {
        _isOver = true;
        await _client.DisposeAsync();
        await Task.WhenAll(_users);
        _http.Dispose();
        _balancer.Dispose();
    }

    /// <summary>Creates several files to update, so that each pair of nodes holds the replicas of one.</summary>
    private async Task PrepareAsync(string user)
    {
        for (var i = 0; i < 6; i++)
        {
            var path = $"{Top}/{user}-changed-{i}";
            _stored[path] = HttpFiles.Bytes(i, FileSize);
            await _client.PutAsync(path, new MemoryStream(_stored[path]), new PutOptions { Mode = 0x1b6 });
        }
    }

    private void Start(string user, Func<int, Task> request)
    {
        _done[user] = 0;
        _users.Add(RunAsync());

        async Task RunAsync()
        {
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
            for (var turn = 0; !_isOver; turn++)
            {
                try
                {
                    await request(turn);
                    _done[user]++;
                }
                catch (Exception e)
                {
                    _faults.Enqueue($"{DateTime.UtcNow:HH:mm:ss.fff} {Phase}: {user}: {e.Message}");
                }
                await pace.WaitForNextTickAsync();
            }
        }
    }

    private async Task UploadAsync(int turn)
    {
        var path = $"{Top}/library-{turn}";
        var bytes = HttpFiles.Bytes(turn, 20_000);
        await _client.PutAsync(path, new MemoryStream(bytes));
        _stored[path] = bytes;
        Assert.Equal(bytes, await ReadAsync(path));
    }

    private async Task ChangeAsync(int turn)
    {
        var (path, offset, bytes) = PlanChange("library", turn);
        await using (var file = await _client.OpenAsync(path, OpenIntent.Update))
        {
            await file.WriteAsync(bytes, offset);
            await file.SyncAsync();
        }
        bytes.CopyTo(_stored[path], offset);
    }

    private async Task UploadByHttpAsync(int turn)
    {
        var path = $"{Top}/http-{turn}";
        var bytes = HttpFiles.Bytes(turn, 20_000);
        var answer = await _http.PutAsync(await ChooseAsync(turn), path, bytes);
        Assert.True(answer.Status == HttpStatusCode.Created, $"{answer}");
        _stored[path] = bytes;
        Assert.Equal(bytes, await _http.ReadAsync(await ChooseAsync(turn + 1), path));
    }

    private async Task ChangeByHttpAsync(int turn)
    {
        var (path, offset, bytes) = PlanChange("http", turn);
        var answer = await _http.PatchAsync(await ChooseAsync(turn), path, (offset, bytes));
        Assert.True(answer.Status == HttpStatusCode.NoContent, $"{answer}");
        bytes.CopyTo(_stored[path], offset);
    }

    private static (string Path, int Offset, byte[] Bytes) PlanChange(string user, int turn) =>
        ($"{Top}/{user}-changed-{turn % 6}", turn * 7919 % (FileSize - 1000), HttpFiles.Bytes(turn, 1000));

    /// <summary>Returns the HTTP address of the next node whose <c>/health</c> check succeeds.</summary>
    private async Task<string> ChooseAsync(int turn)
    {
        for (var i = 0; i < _nodes.All.Count; i++)
        {
            var node = _nodes[(turn + i) % _nodes.All.Count].Status.Http;
            try
            {
                using var health = await _balancer.GetAsync($"http://{node}/health");
                if (health.IsSuccessStatusCode)
                    return node;
            }
            catch (HttpRequestException)
            {
                // The node is down; try the next one.
            }
        }
        throw new InvalidOperationException("no node wants clients");
    }

    private async Task<byte[]> ReadAsync(string path)
    {
        var read = new MemoryStream();
        await _client.GetAsync(path, read);
        return read.ToArray();
    }
}
