using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using Akka.Configuration;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>
/// Manages a node's Akka.NET remoting port. The port is part of the node's Raft member name, so an automatically chosen
/// port is stored and reused at every later start.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class RemotingPort
{
    private const string Key = "akka.remote.dot-netty.tcp.port";

    /// <summary>The range of ports to choose from. It lies below the ephemeral port range.</summary>
    private const int FirstPort = 20_000,
        PortCount = 10_000;

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Waits until the configured, stored or newly chosen port is free, and returns it.</summary>
    /// <exception cref="EosException">EBUSY: another process still uses the port after the timeout.</exception>
    public static async Task<int> TakeAsync(Config config, DataFolder folder, TimeSpan patience)
    {
        var configured = config.GetInt(Key);
        if (configured == 0 && folder.RemotingPort() is null)
            folder.KeepRemotingPort(Choose());
        var port = configured != 0 ? configured : folder.RemotingPort()!.Value;
        var address = NodeAddresses
            .Resolve(config.GetString(NodeConfig.RemotingBindKey) ?? "0.0.0.0")
            .FirstOrDefault(IPAddress.Any);
        using var timer = new PeriodicTimer(RetryInterval);
        for (
            var waited = TimeSpan.Zero;
            NodeAddresses.TryListen(address, port) == SocketError.AddressAlreadyInUse;
            waited += RetryInterval
        )
        {
            if (waited >= patience)
                throw new EosException(
                    Errno.Busy,
                    $"the node's remoting port {port} is in use by another process ({Key})"
                );
            await timer.WaitForNextTickAsync();
        }
        return port;
    }

    private static int Choose()
    {
        while (true)
        {
            var port = FirstPort + Random.Shared.Next(PortCount);
            if (NodeAddresses.TryListen(IPAddress.Any, port) == SocketError.Success)
                return port;
        }
    }
}
