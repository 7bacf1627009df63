namespace Eos.Benchmarks;

/// <summary>Three local Eos nodes that run only the metadata store.</summary>
internal sealed class EosServers : IAsyncDisposable
{
    private const int Count = 3;
    private const int Tries = 20;
    private readonly int[] _redis = ServerProcess.FreePorts(Count);
    private HostNodes? _nodes;
    private int _leader;

    /// <param name="program">The Eos.Host.dll of another build, or null for this build.</param>
    public static async Task<EosServers> StartAsync(string folder, string? program = null)
    {
        if (!ServerProcess.Exists("redis-benchmark"))
            throw new InvalidOperationException("needs redis-benchmark (Debian package redis-tools)");
        var servers = new EosServers();
        try
        {
            servers._nodes = await HostNodes.StartAsync(
                folder,
                Count,
                "qdb",
                i => [$"eos.resp.port={servers._redis[i]}"],
                program
            );
            await ServerProcess.UntilAsync(servers.FindLeaderAsync, "a leader");
            return servers;
        }
        catch
        {
            await servers.DisposeAsync();
            throw;
        }
    }

    /// <summary>Runs redis-benchmark against the leader. A leader change aborts the run, so it is retried.</summary>
    public async Task<LoadResult> LoadAsync(IReadOnlyList<string> arguments, int requests)
    {
        for (var tries = 1; ; tries++)
        {
            await ServerProcess.UntilAsync(FindLeaderAsync, "a leader");
            try
            {
                return await ServerProcess.RedisBenchmarkAsync(
                    _redis[_leader],
                    arguments,
                    requests,
                    [_nodes!.All[_leader], .. _nodes.All.Where((_, i) => i != _leader)]
                );
            }
            catch (InvalidOperationException) when (tries < Tries)
            {
                Console.Error.WriteLine("  the leader changed; retrying");
            }
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_nodes is not null)
            await _nodes.DisposeAsync();
    }

    private async Task<bool> FindLeaderAsync()
    {
        for (var i = 0; i < Count; i++)
        {
            if (
                !(await ServerProcess.RunAsync("redis-cli", "-p", $"{_redis[i]}", "set", "leader", "here")).StartsWith(
                    "OK",
                    StringComparison.Ordinal
                )
            )
                continue;
            _leader = i;
            return true;
        }
        return false;
    }
}
