using System.Net;

namespace Eos.Benchmarks;

/// <summary>
/// A private network for clients, in which servers appear under their usual addresses, but behind a
/// <see cref="SlowLink"/>. Logins, TLS and redirects therefore work as they do nearby. Needs root.
/// </summary>
internal sealed class DistantNetwork(TimeSpan roundTrip) : IAsyncDisposable
{
    private readonly Stack<IAsyncDisposable> _started = new();

    public NetworkNamespace Namespace { get; private set; } = null!;

    public Task StartAsync(string folder)
    {
        var script = $"ip link set lo up && ip address add {GlusterServers.Address}/32 dev lo && touch ready";
        var owner = ServerProcess.Start("unshare", folder, "log", "--net", "sh", "-c", $"{script} && exec sleep 1d");
        _started.Push(owner);
        Namespace = new NetworkNamespace(owner);
        return ServerProcess.UntilAsync(() => Task.FromResult(File.Exists($"{folder}/ready")), "the private network");
    }

    /// <param name="servers">The network of the servers, or null for that of the benchmark.</param>
    public async Task LinkAsync(IPAddress address, IEnumerable<int> ports, NetworkNamespace? servers = null)
    {
        foreach (var endpoint in ports.Select(port => new IPEndPoint(address, port)))
        {
            var listener = await Namespace.CreateSocketAsync(endpoint);
            _started.Push(new SlowLink(listener, endpoint, endpoint, roundTrip, servers));
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var part in _started)
            await part.DisposeAsync();
    }
}
