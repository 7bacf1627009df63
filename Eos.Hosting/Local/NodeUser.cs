using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Eos.Host.Local;

/// <summary>Maps the user who runs the node to root, since that user can read its key and disks anyway.</summary>
internal static partial class NodeUser
{
    /// <summary>Returns the instance identity of the process at the other end of a Unix socket.</summary>
    public static PeerUser Identify(Socket socket)
    {
        var peer = PeerUser.Read(socket);
        return peer.Uid == GetEuid() ? new PeerUser(0, 0) : peer;
    }

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetEuid();
}
