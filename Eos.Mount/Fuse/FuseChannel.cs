using System.Buffers;
using System.Runtime.InteropServices;
using Eos.Client;
using Eos.Kernel;
using Microsoft.Win32.SafeHandles;

namespace Eos.Mount;

/// <summary>Wraps <c>/dev/fuse</c>: each read is one request, each write a response or notification.</summary>
internal sealed class FuseChannel(SafeFileHandle device)
{
    /// <summary>The max size of a write request, in bytes: the kernel's limit of 256 pages.</summary>
    public const int MaxWriteSize = 1 << 20;

    private const int InvalidateInode = 2,
        InvalidateEntry = 3,
        Store = 4,
        Resend = 7,
        Prune = 9;

    private const uint ExpireOnly = 1;

    /// <summary>The <c>FUSE_INIT</c> flag for a second word of flags, and DIRECT_IO_ALLOW_MMAP in that word.</summary>
    private const uint HasMoreFlags = 1 << 30,
        AllowsDirectMapping = 1 << 4;

    /// <summary>
    /// The <c>FUSE_INIT</c> flags: POSIX_LOCKS, ATOMIC_O_TRUNC, EXPORT_SUPPORT, BIG_WRITES, DONT_MASK, FLOCK_LOCKS,
    /// AUTO_INVAL_DATA, DO_READDIRPLUS, PARALLEL_DIROPS, MAX_PAGES and HANDLE_KILLPRIV_V2. ASYNC_READ is off, so that
    /// reads arrive in order.
    /// </summary>
    private const uint Features =
        (1 << 1)
        | (1 << 3)
        | (1 << 4)
        | (1 << 5)
        | (1 << 6)
        | (1 << 10)
        | (1 << 12)
        | (1 << 13)
        | (1 << 18)
        | (1 << 22)
        | (1 << 28);

    private static readonly TimeSpan PollTimeout = TimeSpan.FromMilliseconds(250);

    private readonly byte[] _received = new byte[MaxWriteSize + 4096];

    public delegate void ResponseCallback(FuseRequest request, int code, ReadOnlySpan<byte> body);

    /// <summary>A callback that runs before each response is sent to the kernel.</summary>
    public ResponseCallback? BeforeResponse { get; set; }

    /// <summary>Whether a file that bypasses the page cache can be mapped into memory, as from Linux 6.6 on.</summary>
    public bool MapsDirectFiles { get; set; }

    /// <summary>Replies to <c>FUSE_INIT</c>, negotiating protocol version 7.33 and its features.</summary>
    public void Initialize()
    {
        const uint backgroundRequests = 64 | (48 << 16);
        using var request = Receive(null)
            ?? throw new EosException(Errno.NoDevice, "the file system was unmounted before it was initialized");
        var readAhead = request.Skip(8).U32();
        var flags = request.U32() & (Features | HasMoreFlags);
        var moreFlags = (flags & HasMoreFlags) == 0 ? 0 : request.U32() & AllowsDirectMapping;
        MapsDirectFiles = moreFlags != 0;
        var answer = new FuseResponse().U32(7).U32(33).U32(readAhead).U32(flags).U32(backgroundRequests);
        request.Respond(answer.U32(MaxWriteSize).U32(1).U32(256).U32(moreFlags).Zeros(28));
    }

    /// <summary>Blocks until a request arrives. Only one thread may call this method.</summary>
    /// <returns>The request, or null if the file system was unmounted or <c>until</c> has completed.</returns>
    public FuseRequest? Receive(Task? until)
    {
        while (until is not { IsCompleted: true })
        {
            if (!Libc.AwaitReadable(device, PollTimeout))
                continue;

            var length = (int)Libc.Read(device, _received, _received.Length);
            if (length > 0)
            {
                var bytes = ArrayPool<byte>.Shared.Rent(length);
                _received.AsSpan(0, length).CopyTo(bytes);
                return new FuseRequest(this, bytes, length);
            }

            // ENOENT means that the kernel has withdrawn the request.
            if (
                length == 0
                || (Errno)Marshal.GetLastPInvokeError() is not (Errno.Interrupted or Errno.TryAgain or Errno.NoEntry)
            )
                break;
        }

        return null;
    }

    /// <summary>Makes the kernel resend all unanswered requests. Returns false before Linux 6.9.</summary>
    public bool TryResend() => Send(0, Resend, default);

    /// <summary>Makes the kernel evict the given nodes if they are unused. Returns false before Linux 6.18.</summary>
    public bool TryPrune(ulong[] nodes) =>
        Send(
            0,
            Prune,
            new FuseResponse().U32((uint)nodes.Length).Zeros(12).Add(MemoryMarshal.AsBytes(nodes.AsSpan())).Bytes
        );

    /// <summary>Invalidates the kernel's cached attributes of a node.</summary>
    public void InvalidateAttributes(ulong node) => Invalidate(node, -1);

    /// <summary>Stores data in the page cache, which may raise the size. This waits for pending reads.</summary>
    public Task StoreAsync(ulong node, long offset, byte[] bytes) =>
        Ambient.RunBlockingAsync(() =>
            Send(
                0,
                Store,
                new FuseResponse().U64(node).U64((ulong)offset).U32((uint)bytes.Length).U32(0).Add(bytes).Bytes
            )
        );

    /// <summary>Invalidates a node's cached data. This waits for pending reads, so it runs on another thread.</summary>
    public Task InvalidateDataAsync(ulong node, long from = 0) =>
        Ambient.RunBlockingAsync(() => Invalidate(node, from));

    /// <summary>Makes the kernel look up names again. This waits for requests in their directories.</summary>
    /// <param name="evicts">Whether to also evict the names and their nodes, as Linux always does before 6.2.</param>
    public Task InvalidateEntriesAsync(List<(ulong Parent, string Name)> names, bool evicts) =>
        Ambient.RunBlockingAsync(() =>
        {
            foreach (var (parent, name) in names)
            {
                var bytes = NameBytes.ToBytes(name);
                Send(
                    0,
                    InvalidateEntry,
                    new FuseResponse()
                        .U64(parent)
                        .U32((uint)bytes.Length)
                        .U32(evicts ? 0 : ExpireOnly)
                        .Add(bytes)
                        .Zeros(1)
                        .Bytes
                );
            }
        });

    /// <returns>False if the kernel is no longer waiting for the response.</returns>
    public unsafe bool Send(ulong request, int code, ReadOnlySpan<byte> body)
    {
        var header = stackalloc int[4] { 16 + body.Length, code, (int)request, (int)(request >> 32) };
        fixed (byte* bytes = body)
        {
            var pieces = stackalloc Libc.IoVector[2] { new((byte*)header, 16), new(bytes, body.Length) };
            return Libc.Write(device, pieces, 2) > 0;
        }
    }

    private void Invalidate(ulong node, long from) =>
        Send(0, InvalidateInode, new FuseResponse().U64(node).U64((ulong)from).U64(0).Bytes);
}
