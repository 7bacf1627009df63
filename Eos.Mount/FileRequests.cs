using System.Buffers;
using Eos.Api;
using Eos.Gateway;
using Eos.Kernel;

namespace Eos.Mount;

/// <summary>Handles operations on file descriptors: open, read, write, sync, lock and close.</summary>
internal sealed class FileRequests(MountContext mount, OpenFiles files)
{
    private const uint DirectIoFlag = 1,
        KeepCacheFlag = 2,
        KeepSizeFlag = 1,
        WriteCacheFlag = 1,
        FlockFlag = 1,
        SeekData = 3,
        ReadLock = 0,
        WriteLock = 1,
        NoLock = 2;

    private static readonly TimeSpan MaxLockRetryDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The backoff at which a non-blocking <c>flock</c> fails. Other mounts unlock only after <c>close</c> returns.
    /// </summary>
    private static readonly TimeSpan FlockGraceDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>ENXIO.</summary>
    private const Errno BeyondData = (Errno)6;

    private readonly FileOpener _opener = new(mount, files);

    public async Task OpenAsync(FuseRequest request)
    {
        var node = mount.Nodes[request.Node];
        var flags = (OpenFlags)request.U32();
        request.Opens = OpenFiles.RightsOf(flags);
        mount.Names.ThrowIfStale(node, request);
        if ((flags & (OpenFlags.WriteOnly | OpenFlags.ReadWrite)) != 0)
            await ProcessLogin.RequireNoSecretAsync(request.Pid);
        await OpenAsync(request, node, flags, new FuseResponse(), made: null);
    }

    /// <param name="answer">The partly written response, to which the file handle is appended.</param>
    /// <param name="made">The server's response if the caller has just created the file, otherwise null.</param>
    public async Task OpenAsync(
        FuseRequest request,
        Node node,
        OpenFlags flags,
        FuseResponse answer,
        GatewayProtocol.IFinal? made
    )
    {
        var handle = files.Open(node, request.Caller, flags);
        var isOpen = false;
        try
        {
            var keepsCache = await _opener.PrepareAsync(request, handle, flags, made);
            await handle.File.Position.WatchAsync(handle);
            files.JournalHandle(handle);
            node.OpenedBy = request.Pid;
            isOpen = request.Respond(
                answer
                    .U64(handle.Id)
                    .U32((keepsCache ? KeepCacheFlag : 0) | (IsDirect(handle) ? DirectIoFlag : 0))
                    .U32(0)
            );
        }
        finally
        {
            if (!isOpen)
                await files.CloseAsync(handle);
        }
    }

    public async Task ReadAsync(FuseRequest request)
    {
        var handle = files[request.U64()];
        var offset = (long)request.U64();
        var size = (int)request.U32();
        using var buffer = MemoryPool<byte>.Shared.Rent(size);
        using var turn = await handle.File.Mutex.AcquireSharedAsync();
        handle.File.Node.Pages.HasPages = true;
        var read = await handle.File.ReadAsync(handle.Reader, offset, buffer.Memory[..size]);
        if (offset + read >= handle.File.Length)
            handle.File.Node.IsUnread = false;
        request.Respond(buffer.Memory.Span[..read]);
    }

    public async Task WriteAsync(FuseRequest request)
    {
        var handle = files[request.U64()];
        var offset = (long)request.U64();
        var size = (int)request.U32();
        var isMapped = (request.U32() & WriteCacheFlag) != 0;
        var isAppend = ((OpenFlags)request.Skip(8).U32()).HasFlag(OpenFlags.Append) && !isMapped;
        var page = Environment.SystemPageSize;
        var mayContinue = isAppend && !IsDirect(handle) && offset % page != 0 && (offset + size) % page == 0;
        var file = handle.File;
        bool isMisplaced;
        using (await file.Mutex.AcquireAsync())
        {
            if (mount.PendingRequests.WasSent(request))
                await file.CommitAsync();
            else
                await WriteAsync(
                    request,
                    handle,
                    isAppend ? null : offset,
                    request.Skip(4).ReadBytes(size),
                    mayContinue
                );
            isMisplaced = isAppend && file.End != offset + size;
            if (isMisplaced)
                file.Position.KernelSize = offset + size;
        }

        if (IsDirect(handle) && file.Node.Pages.HasPages) // The write has bypassed the cached last page.
            await mount.Channel.InvalidateDataAsync(request.Node, offset);
        if (IsDirect(handle)) // Otherwise the kernel keeps a page locked until the response.
            await file.Position.WatchAsync(handle);
        request.Respond(new FuseResponse().U32((uint)size).U32(0));

        // The kernel used an outdated file size and cached the data at the wrong offset.
        if (isMisplaced)
            await mount.Channel.InvalidateDataAsync(request.Node);
    }

    /// <summary>Handles <c>fallocate</c>: checks the quota and sets the size, but reserves no space.</summary>
    public async Task AllocateAsync(FuseRequest request)
    {
        var handle = files[request.U64()];
        var end = (long)request.U64() + (long)request.U64();
        var mode = request.U32();
        if (mode is not (0 or KeepSizeFlag))
            throw new EosException(Errno.NotSupported, "ranges cannot be zeroed, removed or inserted");

        var file = handle.File;
        using var turn = await file.Mutex.AcquireAsync();
        if (file.Changes is { AreAppends: true })
            await file.CommitAsync();
        await file.PrepareWriteAsync(handle.Client, end, 0);
        if (mode != KeepSizeFlag)
            await file.ExtendAsync(handle.Client, end);
    }

    /// <summary>Handles <c>SEEK_DATA</c> and <c>SEEK_HOLE</c>.</summary>
    public Task SeekAsync(FuseRequest request)
    {
        var attributes = files[request.U64()].File.Node.Attributes;
        var (offset, size, seeksData) = ((long)request.U64(), (long)attributes.Size, request.U32() == SeekData);
        var hole = Holes.Parse(attributes.Holes).FirstOrDefault(hole => hole.End > offset, (Start: size, End: size));
        var found =
            !seeksData ? Math.Max(offset, hole.Start)
            : offset < hole.Start ? offset
            : hole.End;
        if (offset < 0 || offset >= size || (seeksData && found >= size))
            request.Fail(BeyondData);
        else
            request.Respond(new FuseResponse().U64((ulong)found));
        return Task.CompletedTask;
    }

    /// <summary>Handles each <c>close</c>, including that of a duplicated descriptor.</summary>
    public async Task FlushAsync(FuseRequest request)
    {
        var handle = files[request.U64()];
        var owner = request.Skip(8).U64();
        _opener.OnClose(handle, request.Pid);
        await handle.File.Locks.ReleaseAsync(held => held.Owner == owner && !held.Range.IsFlock);
        if (handle.Writes)
            await CommitAsync(handle, isSync: false);
    }

    public Task SyncAsync(FuseRequest request) => CommitAsync(files[request.U64()], isSync: true);

    /// <summary>Releases a handle, unless the previous worker has already closed it.</summary>
    public Task ReleaseAsync(FuseRequest request) =>
        files.Find(request.U64()) is { } handle ? files.CloseAsync(handle) : Task.CompletedTask;

    public async Task GetLockAsync(FuseRequest request)
    {
        var (handle, wanted, _) = ParseLockRequest(request);
        var held = await handle.File.Locks.FindConflictAsync(handle.Client, wanted);
        var type = held?.Range.Kind switch
        {
            null => NoLock,
            LockKind.Read => ReadLock,
            _ => WriteLock,
        };
        var (_, first, last) = (held ?? wanted).Range;
        request.Respond(new FuseResponse().U64((ulong)first).U64((ulong)last).U32(type).U32(held?.Pid ?? 0));
    }

    public async Task SetLockAsync(FuseRequest request)
    {
        var (handle, wanted, isRelease) = ParseLockRequest(request);
        var locks = handle.File.Locks;
        if (isRelease)
        {
            await locks.ReleaseAsync(wanted);
            return;
        }

        for (
            var pause = TimeSpan.FromMilliseconds(2);
            !await locks.TryAcquireAsync(handle.Client, wanted);
            pause *= pause < MaxLockRetryDelay ? 1.5 : 1
        )
        {
            var mayEnd = wanted.Range.IsFlock && pause < FlockGraceDelay && locks.FindLocalConflict(wanted) is null;
            if (request.Opcode == Opcode.SetLock && !mayEnd)
                throw new EosException(Errno.TryAgain, "the file is locked");

            // `flock` releases the old lock first; otherwise two holders of a shared lock would deadlock.
            if (wanted.Range.IsFlock && request.Opcode != Opcode.SetLock)
                await locks.ReleaseAsync(wanted);
            await Task.Delay(pause);
            if (request.IsInterrupted && request.Opcode != Opcode.SetLock)
                throw new EosException(Errno.Interrupted, "interrupted by a signal");
        }

        if (!request.Respond())
            await locks.ReleaseAsync(wanted);
    }

    /// <summary>
    /// Checks whether a handle bypasses the page cache, in which the kernel would split appends and store them at an
    /// outdated offset. A readable one does so only if it can still be mapped into memory.
    /// </summary>
    private bool IsDirect(Handle handle) =>
        handle.Appends && (mount.Channel.MapsDirectFiles || !handle.ReadsAndAppends);

    /// <summary>Buffers a write, or commits it if the file is shared.</summary>
    /// <param name="offset">The file offset, or null for an append.</param>
    /// <param name="mayContinue">Whether this may be the first part of an append that the kernel has split.</param>
    private async Task WriteAsync(
        FuseRequest request,
        Handle handle,
        long? offset,
        ReadOnlyMemory<byte> bytes,
        bool mayContinue
    )
    {
        var file = handle.File;
        await files.EnforceSpoolLimitsAsync(file, bytes.Length);
        bool hadChanges;
        try
        {
            hadChanges = await SpoolAsync();
        }
        catch (IOException full) when (full.HResult is (int)Errno.NoSpace or (int)Errno.QuotaExceeded)
        {
            await files.EmptySpoolAsync(file);
            hadChanges = await SpoolAsync();
        }
        file.AwaitsRestOfAppend = mayContinue;
        if (file.Hold.WritesThrough && !mayContinue)
            await file.CommitLastAsync(hadChanges);

        async Task<bool> SpoolAsync()
        {
            await file.PrepareWriteAsync(handle.Client, offset, bytes.Length);
            if (mayContinue)
                await file.Hold.ReserveAsync(handle.Client);
            var isFurther = file.Changes is not null;
            file.Write(handle.Client, offset ?? 0, bytes.Span, isAppend: offset is null);
            if (file.Hold.WritesThrough && !mayContinue)
                mount.PendingRequests.MarkApplied(request);
            return isFurther;
        }
    }

    private static async Task CommitAsync(Handle handle, bool isSync)
    {
        using var turn = await handle.File.Mutex.AcquireAsync();
        await handle.File.CommitAsync(isSync);
    }

    private (Handle Handle, LocalLock Lock, bool IsRelease) ParseLockRequest(FuseRequest request)
    {
        var handle = files[request.U64()];
        var owner = request.U64();
        var first = (long)request.U64();
        var last = (long)request.U64();
        var type = request.U32();
        var pid = request.U32();
        var kind = ((request.U32() & FlockFlag) != 0, type == WriteLock) switch
        {
            (false, false) => LockKind.Read,
            (false, true) => LockKind.Write,
            (true, false) => LockKind.Shared,
            (true, true) => LockKind.Exclusive,
        };
        return (handle, new LocalLock(new RangeLock(kind, first, last), owner, handle.Id, pid), type == NoLock);
    }
}
