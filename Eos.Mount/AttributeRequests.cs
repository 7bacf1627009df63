using Eos.Client;
using Eos.Kernel;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Handles requests that read or change attributes, and <c>access</c> and <c>statfs</c>.</summary>
internal sealed class AttributeRequests(MountContext mount, OpenFiles files)
{
    /// <summary>The mode bit for attribute inheritance, and the <c>chmod</c> bit that turns it off.</summary>
    private const uint Inherits = Modes.SetGroupId,
        NoInheritance = Modes.SetUserId;

    private const ulong BlockSize = 4096;

    /// <summary>The flag of a <c>getattr</c> that the kernel sends for its own use, before it reads or seeks.</summary>
    private const uint ForDescriptorFlag = 1;

    [Flags]
    private enum Fields : uint
    {
        Mode = 1,
        Uid = 2,
        Gid = 4,
        Size = 8,
        Accessed = 0x10,
        Modified = 0x20,
        Handle = 0x40,
    }

    public async Task GetAsync(FuseRequest request)
    {
        var node = mount.Nodes[request.Node];
        var isForKernel = (request.U32() & ForDescriptorFlag) != 0;
        await KernelNames.AwaitInvalidationAsync(node);
        var isCached =
            isForKernel
            && node.Attributes.KernelModified is not null
            && BootClock.Instance.Now < node.Pages.AttributesExpireAt;
        var lifetime = isCached ? TimeSpan.Zero : await RefreshAsync(node, request.Caller);

        var attributes = node.Attributes;
        if (!node.IsDirectory)
            node.Pages.OnAttributesSent(attributes);
        if (attributes.KernelModified is not null && !isCached)
            node.Pages.AttributesExpireAt = BootClock.Instance.Now + lifetime;
        if (attributes.KernelModified is not null && !isForKernel)
        {
            // The kernel passes attributes that an invalidation has overtaken to the program, but does not adopt them.
            mount.Channel.InvalidateAttributes(node.Id);
            attributes = attributes with { KernelModified = null };
        }

        request.Respond(new FuseResponse().Attributes(attributes, lifetime));
    }

    /// <summary>Fetches the attributes unless they are current, and returns how long they may be cached.</summary>
    private async Task<TimeSpan> RefreshAsync(Node node, EosClient client)
    {
        var young = node.IsDirectory ? null : mount.Leases.UnleasedTtlOf(node.LastLookup?.Stamp, client);
        // A program that follows a growing file must see its new size within the cache lifetime.
        var margin = node.Open is { Readers.Count: > 0 } ? mount.Options.Cache / 2 : TimeSpan.Zero;
        if ((mount.Leases.TtlOf(node, client) ?? young) - margin is { Ticks: > 0 } life)
            return life;

        try
        {
            await mount.Locator.LocateAsync(node, client);
        }
        catch (EosException gone)
            when (node.IsRemoved || (node.Open is not null && gone.Why is Errno.Stale or Errno.AccessDenied))
        {
            // Programs that have the file open get the cached attributes.
        }

        return mount.Options.Cache - margin;
    }

    public async Task SetAsync(FuseRequest request)
    {
        var node = mount.Nodes[request.Node];
        var client = request.Caller;
        var wanted = AttributeChange.Read(request);
        if (node.CopiedToTeamBy == request.Pid)
            wanted = wanted.ForTeam(node.IsDirectory);
        var isFresh = wanted.Size is null && await mount.Walker.ConfirmIfByNameAsync(node, request);
        if (node.IsDirectory && !isFresh && (wanted.Mode ?? wanted.Uid ?? wanted.Gid) is not null && !node.IsRemoved)
            await mount.Locator.LocateAsync(node, client);
        await (
            node.IsDirectory
                ? ChangeAsync(node, request, wanted)
                : files.UseAsync(node, client, file => ChangeFileAsync(file, request, wanted))
        );

        node.Pages.Reset(); // The kernel adopts the time in this response and keeps its pages.

        // Do not let the kernel cache the result, since only the server has the new ctime.
        request.Respond(new FuseResponse().Attributes(node.Attributes, TimeSpan.Zero));
    }

    public async Task AccessAsync(FuseRequest request)
    {
        var node = mount.Nodes[request.Node];
        var needs = (Rights)request.U32();
        if (!node.IsRemoved)
            await CheckAccessAsync(node, request.Caller, needs);
        if (needs.HasFlag(Rights.Enter) && !node.IsDirectory && (node.Stored.Attributes.Mode & Modes.AllExecute) == 0)
            throw new EosException(Errno.AccessDenied, "the file is not executable");
    }

    public Task ReadLinkAsync(FuseRequest request)
    {
        request.Respond(NameBytes.ToBytes(mount.Nodes[request.Node].Stored.Target));
        return Task.CompletedTask;
    }

    /// <summary>Reports the caller's quota in the directory, or else the raw capacity of all spaces.</summary>
    public async Task StatFilesystemAsync(FuseRequest request)
    {
        var sums = (await mount.Client.SpacesAsync()).Rows.Select(space => space.Sums).ToList();
        var writable = sums.Aggregate(0ul, (all, one) => all + one.FreeRw);
        var room = await GetQuotaAsync(mount.Nodes[request.Node], request.Caller);
        var bytes = room?.Bytes
            ?? new Allowance(
                sums.Aggregate(0ul, (all, one) => all + one.Capacity),
                sums.Aggregate(0ul, (all, one) => all + one.Free)
            );
        var answer = new FuseResponse()
            .U64(bytes.Max / BlockSize)
            .U64(bytes.Left / BlockSize)
            .U64((room?.Writable ?? Math.Min(bytes.Left, writable)) / BlockSize)
            .U64(room?.Files?.Max ?? 0)
            .U64(room?.Files?.Left ?? 0);
        request.Respond(answer.U32((uint)BlockSize).U32(255).U32((uint)BlockSize).Zeros(28));
    }

    /// <summary>Checks permissions with the server, unless a binding lease covers an earlier check.</summary>
    private async Task CheckAccessAsync(Node node, EosClient caller, Rights needs)
    {
        var directory =
            node.IsDirectory ? node
            : node is { FullPath: null, Names: [var named] } ? named.Parent
            : null;
        var known =
            directory is not null
            && node.AllowedAccess is { } last
            && mount.Leases.IsCurrent(directory, last.Asked, caller)
                ? node.AllowedAccess
                : null;
        if (known?.Rights.HasFlag(needs) == true)
            return;
        var asked = mount.Leases.Stamp(caller);
        await mount.Locator.LocateAsync(node, caller, needs);
        if (
            directory is not null
            && !node.Stored.NeedsOpen
            && asked.ForAccessTo(node.Stored) is { } stamp
            && mount.Leases.AcquirePath(directory, stamp, isUrgent: true)
        )
            node.AllowedAccess = (known?.Asked ?? stamp, needs | (known?.Rights ?? default));
    }

    /// <summary>Returns the caller's quota, or null if the directory is missing or inaccessible.</summary>
    private async Task<Room?> GetQuotaAsync(Node node, EosClient client)
    {
        var directory = node is { IsDirectory: false, Names: [.., var named] } ? named.Parent : node;
        if (NodeTable.PathOf(directory) is null)
            return null;

        try
        {
            var home = node.IsSynthetic ? (await mount.Top!.GetAsync()).Find(Api.TopFolder.Home)?.Path : null;
            return await client.AskAsync<Room>(head => new AskRoom(head, home ?? Address.Of(directory).Path), default);
        }
        catch (EosException closed)
            when (closed.Why is Errno.NoEntry or Errno.NotADirectory or Errno.AccessDenied or Errno.NotPermitted)
        {
            return null;
        }
    }

    private async Task ChangeFileAsync(OpenFile file, FuseRequest request, AttributeChange wanted)
    {
        var (node, client) = (file.Node, request.Caller);
        if (wanted.Size is { } size)
        {
            var writer = wanted.Handle is { } handle ? files[handle].Client : client;
            if (wanted.Handle is null)
                await CheckTruncateByNameAsync(file, request);
            else if (!node.IsRemoved)
                await file.Hold.LocateAsync(writer, Rights.Write);
            await file.TruncateAsync(writer, size, mayWait: wanted.Handle is not null);
            return;
        }

        if ((wanted.Mode & Api.SetIds.Both) > 0) // A later commit would clear the set-ID bits.
            await file.CommitAsync();

        if (wanted.Modified is { } modified && file.Changes is { } changes)
        {
            // Set the owner's mtime as part of the commit, which helps `tar` and `cp -p`.
            if (modified > Instant.Epoch && request.Uid == node.Stored.Attributes.Owner.Uid)
            {
                changes.SetModified(modified);
                wanted = wanted with { Modified = null };
            }
            else
            {
                await file.CommitAsync(); // A later commit would reset the mtime to the last write.
            }
        }

        await ChangeAsync(node, request, Defer(file, client, wanted));
    }

    /// <summary>Checks a <c>truncate</c> by path, which must not follow a rename by another client.</summary>
    private async Task CheckTruncateByNameAsync(OpenFile file, FuseRequest request)
    {
        mount.Names.ThrowIfStale(file.Node, request);
        if (file.Node.IsRemoved)
            files.RequireEquivalentOpen(file, request.Caller, reads: false, writes: true);
        else
            await mount.Walker.ConfirmNameAsync(file.Node, request, Rights.Write);
    }

    /// <summary>Defers a wider mode and the atime, as <c>tar</c> sets them, to a new file's commit.</summary>
    /// <returns>The changes that must still be sent.</returns>
    private static AttributeChange Defer(OpenFile file, EosClient client, AttributeChange wanted)
    {
        if (file.Changes is not { } changes || file.Node.IsRemoved)
            return wanted;
        var mayDefer = file.Hold.DefersSettings == client && changes.Writer == client;
        var stored = file.Node.Stored.Attributes.Mode;
        var mode =
            mayDefer && wanted.Mode is { } bits and <= Modes.Permissions && (bits & stored) == stored
                ? wanted.Mode
                : null;
        var accessed = mayDefer && wanted.Accessed > Instant.Epoch ? wanted.Accessed : null;
        changes.Defer(earlier =>
            new(wanted.Mode is null ? earlier.Mode : mode, wanted.Accessed is null ? earlier.Accessed : accessed)
        );
        return wanted with
        {
            Mode = mode is null ? wanted.Mode : null,
            Accessed = accessed is null ? wanted.Accessed : null,
        };
    }

    private async Task ChangeAsync(Node node, FuseRequest request, AttributeChange wanted)
    {
        wanted = wanted.ForStored(node.Stored);
        if (!node.IsRemoved)
            await StoreAsync(node, request, wanted);
        if (wanted.ApplyTo(node.Stored) is var changed && changed != node.Stored)
            mount.Nodes.Update(node, changed, mount.Nodes.Tick());
    }

    private async Task StoreAsync(Node node, FuseRequest request, AttributeChange wanted)
    {
        var client = request.Caller;

        // The current attributes determine what has changed and which mode bits to preserve.
        var isKnown = node.IsDirectory || node.Open?.Changes is not null || IsYoung();
        if (!isKnown && (wanted.Uid ?? wanted.Gid) is not null)
            await mount.Locator.LocateAsync(node, client);

        var now = node.Stored.Attributes;
        var isLink = node.Stored.Kind == EntryKind.Link;
        if (wanted.ApplyTo(node.Stored).Attributes.Owner != now.Owner)
            await ChangeOwnerAsync(node, request, wanted);
        if (wanted.Mode is { } mode && !isLink)
        {
            var bits = (mode & Node.PermissionBits) | ((now.Mode & Inherits) == 0 ? NoInheritance : 0);
            var flags = (mode & Api.SetIds.Both) | Api.SetIds.Exact | (wanted.StaysOpen ? Api.SetIds.StaysOpen : 0);
            await AskAsync((head, path) => new ChangeMode(head, path, bits) { SetIds = flags });
        }

        if ((wanted.Accessed ?? wanted.Modified) is not null)
            await AskAsync((head, path) => new ChangeTimes(head, path, wanted.Accessed, wanted.Modified));

        bool IsYoung() => mount.Leases.UnleasedTtlOf(node.LastLookup?.Stamp, client) is not null;

        Task AskAsync(Func<Head, string, IRequest> change) => mount.Locator.ChangeAsync(node, client, change);
    }

    private async Task ChangeOwnerAsync(Node node, FuseRequest request, AttributeChange wanted)
    {
        var (uid, gid) = ($"{mount.Nodes.Ids.StoredUid(wanted.Uid)}", $"{mount.Nodes.Ids.StoredGid(wanted.Gid)}");
        try
        {
            await AskAsync(request.Caller);
        }
        catch (EosException refused)
            when (refused.Why == Errno.NotPermitted && mount.Callers.InGroup(request, wanted.Gid) is { } member)
        {
            await AskAsync(member);
        }

        Task AskAsync(EosClient client) =>
            mount.Locator.ChangeAsync(node, client, (head, path) =>
                new ChangeOwner(head, path, uid, gid, node.Stored.Kind == EntryKind.Link)
            );
    }

    /// <summary>The fields of <c>fuse_setattr_in</c>. A null field is left unchanged.</summary>
    private sealed record AttributeChange(
        ulong? Handle,
        long? Size,
        Instant? Accessed,
        Instant? Modified,
        uint? Mode,
        uint? Uid,
        uint? Gid
    )
    {
        /// <summary>The limit of a 64-bit nanosecond timestamp, which covers the years 1678 to 2262.</summary>
        private const long MaxSeconds = (long.MaxValue / 1_000_000_000) - 1;

        /// <summary>Whether the mode stays marked as inherited.</summary>
        public bool StaysOpen { get; private init; }

        public static AttributeChange Read(FuseRequest request)
        {
            var fields = (Fields)request.U64();
            var handle = request.U64();
            var size = (long)request.U64();
            var accessed = (long)request.Skip(8).U64();
            var modified = (long)request.U64();
            return new AttributeChange(
                If(Fields.Handle, handle),
                If(Fields.Size, size),
                If(Fields.Accessed, TimeOf(accessed, request.Skip(8).U32())),
                If(Fields.Modified, TimeOf(modified, request.U32())),
                If(Fields.Mode, request.Skip(4).U32() & (Node.PermissionBits | Api.SetIds.Both)),
                If(Fields.Uid, request.Skip(4).U32()),
                If(Fields.Gid, request.U32())
            );

            T? If<T>(Fields field, T value)
                where T : struct => fields.HasFlag(field) ? value : null;
        }

        /// <summary>Keeps the team as the group, with the owner's permissions unless the mode is private.</summary>
        public AttributeChange ForTeam(bool isDirectory) =>
            this with
            {
                Gid = null,
                Mode =
                    Mode is { } mode && !Api.PrivateEntries.IsPrivate(mode)
                        ? Api.PrivateEntries.ForTeam(mode) | (isDirectory ? Api.SetIds.Group : 0)
                        : Mode,
            };

        /// <summary>Leaves out the permissions that the mount only shows, which <c>chmod u+w</c> sends back.</summary>
        public AttributeChange ForStored(Entry entry) =>
            entry.IsModeInherited
            && Mode is { } mode
            && Api.PrivateEntries.FromShown(mode, entry.Attributes.Mode) is { } kept
                ? this with
                {
                    Mode = kept,
                    StaysOpen = true,
                }
                : this;

        public Entry ApplyTo(Entry entry)
        {
            var old = entry.Attributes;
            var owner = new Api.Owner(Uid ?? old.Owner.Uid, Gid ?? old.Owner.Gid);
            var times = old.Times with { Modified = Modified ?? old.Times.Modified };
            return entry with
            {
                Attributes = new EntryAttributes(
                    ((Mode & Node.PermissionBits) | (old.Mode & ~Node.PermissionBits)) ?? old.Mode,
                    owner,
                    times,
                    old.Extended
                ),
                SetIds = (Mode & Api.SetIds.Both) ?? entry.SetIds,
                IsModeInherited = entry.IsModeInherited && (Mode is null || StaysOpen),
                Accessed = Accessed ?? entry.Accessed,
            };
        }

        private static Instant TimeOf(long seconds, uint nanoseconds) =>
            new((Math.Clamp(seconds, -MaxSeconds, MaxSeconds) * 1_000_000_000) + nanoseconds);
    }
}
