using System.Net;
using System.Net.Sockets;

namespace Eos.Kernel;

/// <summary>Connects to a host name that may have several addresses, some of them unreachable.</summary>
internal static class HostSockets
{
    /// <summary>The delay before the next address is tried in parallel with earlier attempts (RFC 8305).</summary>
    private static readonly TimeSpan AttemptDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Tries the addresses of each family in random order, so that retries do not keep reaching the same hung node.
    /// </summary>
    /// <exception cref="SocketException">No address accepts the connection.</exception>
    public static async Task<Socket> ConnectAsync(string host, int port, CancellationToken cancel)
    {
        if (IPAddress.TryParse(host, out var literal))
            return await ConnectAsync(new IPEndPoint(literal, port), cancel).ConfigureAwait(false);
        var addresses = await Dns.GetHostAddressesAsync(host, cancel).ConfigureAwait(false);
        return await RaceAsync(
                addresses
                    .GroupBy(address => address.AddressFamily)
                    .SelectMany(family => family.Shuffle())
                    .Select(address => new IPEndPoint(address, port)),
                cancel
            )
            .ConfigureAwait(false);
    }

    public static async Task<Socket> RaceAsync(IEnumerable<IPEndPoint> endpoints, CancellationToken cancel)
    {
        using var losers = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var (waiting, running) = (new Queue<IPEndPoint>(endpoints), new List<Task<Socket>>());
        try
        {
            while (waiting.Count + running.Count > 0)
            {
                if (waiting.TryDequeue(out var next))
                    running.Add(ConnectAsync(next, losers.Token));
                Task[] delay = waiting.Count > 0 ? [Task.Delay(AttemptDelay, losers.Token)] : [];
                var first = await Task.WhenAny([.. running, .. delay]).ConfigureAwait(false);
                if (running.Find(attempt => attempt == first) is not { } ended)
                    continue;
                running.Remove(ended);
                if (ended.IsCompletedSuccessfully || waiting.Count + running.Count == 0)
                    return await ended.ConfigureAwait(false);
            }

            throw new SocketException((int)SocketError.HostNotFound);
        }
        finally
        {
            await losers.CancelAsync().ConfigureAwait(false);
            foreach (var attempt in running)
            {
                await ((Task)attempt).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (attempt.IsCompletedSuccessfully)
                    (await attempt.ConfigureAwait(false)).Dispose();
            }
        }
    }

    private static async Task<Socket> ConnectAsync(IPEndPoint endpoint, CancellationToken cancel)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            TcpKeepAlive.Outgoing.ApplyTo(socket);
            await socket.ConnectAsync(endpoint, cancel).ConfigureAwait(false);
            // .NET reads this property next, and would leak a SocketException if the server had reset the connection by
            // then.
            _ = socket.RemoteEndPoint;
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
