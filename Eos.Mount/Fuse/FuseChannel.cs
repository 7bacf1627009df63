using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Eos.Mount;

/// <summary>The descriptor of `/dev/fuse`: each read is one request, each write one answer or notice.</summary>
internal sealed class FuseChannel(SafeFileHandle device)
{
    /// <summary>The most that one request writes: the kernel's 256 pages.</summary>
    public const int MostWritten = 1 << 20;

    private const int InvalidateInode = 2,
        InvalidateEntry = 3;

    private readonly byte[] _received = new byte[MostWritten + 4096];

    /// <summary>Blocks until a request comes; null: the file system is unmounted. For one thread.</summary>
    public FuseRequest? Receive()
    {
        while (true)
        {
            var length = (int)Libc.Read(device, _received, _received.Length);
            if (length > 0)
            {
                var bytes = ArrayPool<byte>.Shared.Rent(length);
                _received.AsSpan(0, length).CopyTo(bytes);
                return new FuseRequest(this, bytes, length);
            }

            // ENOENT: the request was taken back
            if (
                length == 0
                || (Errno)Marshal.GetLastPInvokeError() is not (Errno.Interrupted or Errno.TryAgain or Errno.NoEntry)
            )
                return null;
        }
    }

    /// <summary>The kernel asks for the attributes of the node when it needs them next.</summary>
    public void ExpireAttributes(ulong node) => Invalidate(node, -1);

    /// <summary>The same for its bytes. That waits for reads under way, so another thread does it.</summary>
    public Task ExpireBytesAsync(ulong node) => Task.Run(() => Invalidate(node, 0));

    /// <summary>The kernel drops names and their nodes. That waits for requests in their directories.</summary>
    public Task ForgetNamesAsync(List<(ulong Parent, string Name)> names) =>
        Task.Run(() =>
        {
            foreach (var (parent, name) in names)
            {
                var bytes = Encoding.UTF8.GetBytes(name);
                Send(
                    0,
                    InvalidateEntry,
                    new FuseAnswer().U64(parent).U32((uint)bytes.Length).U32(0).Add(bytes).Zeros(1).Bytes
                );
            }
        });

    /// <returns>False: the kernel does not wait for it any more.</returns>
    public unsafe bool Send(ulong request, int code, ReadOnlySpan<byte> body)
    {
        var header = stackalloc int[4] { 16 + body.Length, code, (int)request, (int)(request >> 32) };
        fixed (byte* bytes = body)
        {
            var pieces = stackalloc Libc.Piece[2] { new((byte*)header, 16), new(bytes, body.Length) };
            return Libc.Write(device, pieces, 2) > 0;
        }
    }

    private void Invalidate(ulong node, long from) =>
        Send(0, InvalidateInode, new FuseAnswer().U64(node).U64((ulong)from).U64(0).Bytes);
}
