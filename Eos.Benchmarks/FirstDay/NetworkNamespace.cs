using System.ComponentModel;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Eos.Benchmarks;

/// <summary>The private network of a process. Entering it needs root.</summary>
internal sealed partial class NetworkNamespace(ServerProcess owner)
{
    private const int NetworkType = 0x40000000; // CLONE_NEWNET

    private string Path => $"/proc/{owner.Id}/ns/net";

    /// <summary>The command that runs its arguments in this network.</summary>
    public string[] Enter => ["nsenter", $"--net={Path}"];

    /// <summary>Lists the IPv4 ports on which servers listen.</summary>
    public IEnumerable<int> ListeningPorts =>
        from line in File.ReadLines($"/proc/{owner.Id}/net/tcp")
        let fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries)
        where fields[3] == "0A"
        select Convert.ToInt32(fields[1].Split(':')[1], 16);

    /// <summary>Creates a socket of this network. The thread that enters the network ends afterward.</summary>
    public Task<Socket> CreateSocketAsync(EndPoint endpoint) =>
        Task.Factory.StartNew(
            () =>
            {
                using var network = File.OpenHandle(Path);
                return setns(network, NetworkType) == 0
                    ? new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp)
                    : throw new Win32Exception(Marshal.GetLastPInvokeError());
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
            TaskScheduler.Default
        );

    [LibraryImport("libc", SetLastError = true)]
    private static partial int setns(SafeFileHandle file, int type);
}
