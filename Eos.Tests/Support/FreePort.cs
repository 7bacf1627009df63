using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Eos.Tests.Support;

/// <summary>Finds free ports for processes that need each other's ports before they start.</summary>
public static class FreePort
{
    /// <summary>
    /// The range lies below the ephemeral ports and those that nodes choose from (RemotingPort), so that neither takes
    /// a port before its process binds it.
    /// </summary>
    private const int First = 10_000,
        End = 20_000;

    private static readonly ConcurrentDictionary<int, bool> Given = new();

    /// <summary>
    /// Returns distinct ports that were free just now. No port is returned twice, as tests run in parallel.
    /// </summary>
    public static int[] Take(int count)
    {
        var listeners = new List<TcpListener>();
        while (listeners.Count < count)
        {
            var port = Random.Shared.Next(First, End);
            if (!Given.TryAdd(port, true))
                continue;
            var listener = new TcpListener(IPAddress.Any, port);
            try
            {
                listener.Start();
                listeners.Add(listener);
            }
            catch (SocketException)
            {
                listener.Dispose();
            }
        }
        var ports = listeners.Select(l => ((IPEndPoint)l.LocalEndpoint).Port).ToArray();
        listeners.ForEach(l => l.Stop());
        return ports;
    }
}
