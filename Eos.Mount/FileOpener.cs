using Eos.Api;
using Eos.Gateway;
using Eos.Kernel;
using static Eos.Api.MountProtocol;

namespace Eos.Mount;

/// <summary>Prepares new file handles: validates the file, and decides what to fetch in advance.</summary>
internal sealed class FileOpener(MountContext mount, OpenFiles files)
{
    private const int MaxRemembered = 1024;

    /// <summary>The threads that have read all of their last file, as copies and archivers do.</summary>
    private readonly HashSet<uint> _wholeFileReaders = [];

    /// <summary>The data locations of closed files, by the check that later opens reuse under a lease.</summary>
    private readonly Dictionary<CheckedOpen, GatewayProtocol.Redirect> _locations = new(
        ReferenceEqualityComparer.Instance
    );

    /// <summary>Checks an open with the server or a lease, and truncates the file if requested.</summary>
    /// <inheritdoc cref="RevalidateAsync"/>
    public async Task<bool> PrepareAsync(
        FuseRequest request,
        Handle handle,
        OpenFlags flags,
        GatewayProtocol.IFinal? made
    )
    {
        var node = handle.File.Node;
        var mutex = handle.File.Mutex;
        using var turn = await (handle.Writes ? mutex.AcquireAsync() : mutex.AcquireSharedAsync());
        handle.Reader.ExpectsWholeFile = _wholeFileReaders.Contains(request.Pid);
        var isLeased = made is null && !node.IsRemoved && await mount.LeasedOpens.TryOpenAsync(handle);
        if (isLeased)
            mount.Names.ThrowIfStale(node, request); // The lease may cover a name that the file has got meanwhile.
        if (isLeased && _locations.TryGetValue(node.LastOpen!, out var location))
            handle.Reader.Adopt(location);
        var (asked, path) = (mount.Leases.Stamp(handle.Client), isLeased ? null : NodeTable.PathOf(node));
        var keepsCache = isLeased
            ? await RefreshAsync(handle)
            : made is null && await RevalidateAsync(handle, request, flags);
        if (made is HoldProtocol.FileHeld held)
            handle.File.Hold.Accept(handle.Client, held);
        else if (made is not null)
            await HoldAsync(handle);
        await files.HoldForReadersAsync(handle.File);
        if (made is null && path is not null && path == NodeTable.PathOf(node))
            mount.LeasedOpens.RecordOpen(handle, asked);
        if (flags.HasFlag(OpenFlags.Truncate) && made is null && !request.IsAnswered)
            await handle.File.TruncateAsync(handle.Client, 0, mayWait: true);
        return keepsCache;
    }

    /// <summary>Records where a file is stored and how a thread has read it, which saves later requests.</summary>
    public void OnClose(Handle handle, uint thread)
    {
        if (_locations.Count >= MaxRemembered)
            _locations.Clear();
        if (
            handle.File.Node.LastOpen is { } open
            && open.Stamp.Caller == handle.Client
            && handle.Reader.Location is { } location
        )
            _locations[open] = location;

        if (_wholeFileReaders.Count >= MaxRemembered)
            _wholeFileReaders.Clear();
        if (handle.Reader.HasReadWholeFile == true)
            _wholeFileReaders.Add(thread);
        else if (handle.Reader.HasReadWholeFile == false)
            _wholeFileReaders.Remove(thread);
    }

    /// <summary>Makes the server hold a file open. A small file that is only read is fetched instead.</summary>
    private static Task HoldAsync(Handle handle) =>
        handle.File.Node is { IsRemoved: false } node && (handle.Writes || node.Stored.Size > Fst.Capability.SmallBytes)
            ? handle.File.Hold.OpenAsync(handle.Client, handle.Rights)
            : Task.CompletedTask;

    /// <summary>Revalidates a file with the server to provide close-to-open consistency.</summary>
    /// <returns>Whether the kernel's cached data is still valid.</returns>
    private async Task<bool> RevalidateAsync(Handle handle, FuseRequest request, OpenFlags flags)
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
            // A readable descriptor's appends need a lease that no unused delegation hides.
            var writesSoon = flags.HasFlag(OpenFlags.Truncate) || (handle.Appends && !handle.ReadsAndAppends);
            if (
                handle.Writes && await file.Hold.TryOpenByNameAsync(handle.Client, handle.Rights, delegates: writesSoon)
            )
            {
                mount.Names.ThrowIfStale(node, request);
                return await RefreshAsync(handle);
            }

            if (await TryOpenDataAsync(handle))
                mount.Names.ThrowIfStale(node, request);
            else
                await mount.Walker.ConfirmNameAsync(node, request, handle.Rights);
            await HoldAsync(handle);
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

    /// <summary>Validates the name and locates the data in one request, if the kernel needs the data.</summary>
    /// <returns>False if a separate check is still needed, which then reports any error.</returns>
    private async Task<bool> TryOpenDataAsync(Handle handle)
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
}
