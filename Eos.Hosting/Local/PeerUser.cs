using System.ComponentModel;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Eos.Host.Local;

/// <summary>The uid and gid of a Unix socket's peer process, as recorded by the kernel at connect time.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct PeerUser(uint Uid, uint Gid)
{
    private const int SolSocket = 1,
        SoPeerCred = 17,
        CredentialBytes = 12;

    /// <exception cref="SocketException">The kernel does not provide peer credentials.</exception>
    public static PeerUser Read(Socket socket)
    {
        Span<byte> credentials = stackalloc byte[CredentialBytes]; // pid, uid, gid
        if (socket.GetRawSocketOption(SolSocket, SoPeerCred, credentials) != CredentialBytes)
            throw new SocketException((int)SocketError.OperationNotSupported);
        return new PeerUser(MemoryMarshal.Read<uint>(credentials[4..]), MemoryMarshal.Read<uint>(credentials[8..]));
    }
}
