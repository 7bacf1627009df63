using System.Buffers;
using Eos.Api;
using Eos.Gateway;
using Eos.Kernel;
using static Eos.Api.MountProtocol;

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
            var keepsCache = await PrepareAsync(request, handle, flags, made);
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
        using var turn = await handle.File.Mutex.AcquireAsync();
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
        await handle.File.Locks.ReleaseAsync(held => held.Owner == owner && !held.Range.IsFlock);
        if (handle.Writes)
            await CommitAsync(handle);
    }

    public Task SyncAsync(FuseRequest request) => CommitAsync(files[request.U64()]);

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

    /// <summary>Checks an open with the server or a lease, and truncates the file if requested.</summary>
    /// <inheritdoc cref="RevalidateAsync"/>
    private async Task<bool> PrepareAsync(
        FuseRequest request,
        Handle handle,
        OpenFlags flags,
        GatewayProtocol.IFinal? made
    )
    {
        var node = handle.File.Node;
        using var turn = await handle.File.Mutex.AcquireAsync();
        var isLeased = made is null && !node.IsRemoved && await mount.LeasedOpens.TryOpenAsync(handle);
        var (asked, path) = (mount.Leases.Stamp(handle.Client), isLeased ? null : NodeTable.PathOf(node));
        var keepsCache = isLeased ? await RefreshAsync(handle) : made is null && await RevalidateAsync(handle, request);
        if (made is HoldProtocol.FileHeld held)
            handle.File.Hold.Accept(handle.Client, held);
        else if (!isLeased && !node.IsRemoved && (handle.Writes || node.Stored.Size > Fst.Capability.SmallBytes))
            await handle.File.Hold.OpenAsync(handle.Client, handle.Rights);
        await files.HoldForReadersAsync(handle.File);
        if (made is null && path is not null && path == NodeTable.PathOf(node))
            mount.LeasedOpens.RecordOpen(handle, asked);
        if (flags.HasFlag(OpenFlags.Truncate) && made is null && !request.IsAnswered)
            await handle.File.TruncateAsync(handle.Client, 0, mayWait: true);
        return keepsCache;
    }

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

    /// <summary>Revalidates a file with the server to provide close-to-open consistency.</summary>
    /// <returns>Whether the kernel's cached data is still valid.</returns>
    private async Task<bool> RevalidateAsync(Handle handle, FuseRequest request)
    {
        var (file, node) = (handle.File, handle.File.Node);
        if (node is { IsRemoved: true, IsRemovedElsewhere: false } && file is { Users: > 1, HasAllBytes: true })
        {
            files.RequireEquivalentOpen(file, handle.Client, handle.Rights.HasFlag(Rights.Read), handle.Writes, handle);
            return true;
        }

        // A small file is not held open on the server at first, so fetch its data before it can be removed.
        if (!handle.Writes && node is { IsUnread: true, Stored.Size: <= Fst.Capability.SmallBytes })
            node.Cached = null;
        try
        {
            if (await TryStartDownloadAsync(handle))
                mount.Names.ThrowIfStale(node, request);
            else
                await mount.Walker.ConfirmNameAsync(node, request, handle.Rights);
            return await RefreshAsync(handle);
        }
        catch (EosException gone)
            when (gone.Why == Errno.Stale && mount.Names.RetryOf(request)?.Held is var (held, ticket) && held == node)
        {
            // The file was replaced after the lookup, which has checked the permissions.
            file.Hold.Resume(handle.Client, ticket);
            await file.Hold.LocateAsync(handle.Client, handle.Rights);
            return await RefreshAsync(handle);
        }
    }

    /// <summary>Validates the name and starts the download in one request, if the kernel needs the data.</summary>
    /// <returns>False if a separate check is still needed, which then reports any error.</returns>
    private async Task<bool> TryStartDownloadAsync(Handle handle)
    {
        var node = handle.File.Node;
        var isNeeded = !handle.Writes && handle.File.Changes is null && !Node.IsSameVersion(node.Cached, node.Stored);
        if (!isNeeded || node is not { Stored.Size: > 0, Names.Count: > 0 })
            return false;

        var asked = mount.Leases.Stamp(handle.Client);
        if (await handle.Reader.TryOpenAsync() is not { } entry)
            return false;

        mount.Nodes.Update(node, entry, asked.Tick);
        mount.Leases.RecordLookup(node, asked);
        return true;
    }

    /// <inheritdoc cref="RevalidateAsync"/>
    private async Task<bool> RefreshAsync(Handle handle)
    {
        var node = handle.File.Node;
        if (Node.IsSameVersion(node.Cached, node.Stored) && !node.Stored.NeedsOpen)
            return true;

        if (!handle.Writes && handle.File.Changes is null)
            await handle.File.BeginReadingAsync(handle.Reader);
        mount.Channel.InvalidateAttributes(node.Id);
        (node.Cached, node.IsUnread) = (node.Stored, true);
        return false;
    }

    private static async Task CommitAsync(Handle handle)
    {
        using var turn = await handle.File.Mutex.AcquireAsync();
        await handle.File.CommitAsync();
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
