using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Eos.Host.Local;

/// <summary>The user who runs the node can read its key and its disks, so he is root of the instance.</summary>
internal static partial class NodeUser
{
    /// <summary>Who the process at the other end of a Unix socket is to the instance.</summary>
    public static PeerUser Identify(Socket socket)
    {
        var peer = PeerUser.Read(socket);
        return peer.Uid == GetEuid() ? new PeerUser(0, 0) : peer;
    }

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetEuid();
}
