using Eos.Client;
using Eos.Kernel;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Handles <c>setattr</c>: changes of the size, mode, owner and times.</summary>
internal sealed class SetAttributeRequests(MountContext mount, OpenFiles files)
{
    /// <summary>The mode bit for attribute inheritance, and the <c>chmod</c> bit that turns it off.</summary>
    private const uint Inherits = Modes.SetGroupId,
        NoInheritance = Modes.SetUserId;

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

    public async Task SetAsync(FuseRequest request)
    {
        var node = mount.Nodes[request.Node];
        var client = request.Caller;
        var wanted = AttributeChange.Read(request);
        if (node.CopiedToTeamBy == request.Pid)
            wanted = wanted.ForTeam(node.IsDirectory);
        await (
            node.IsDirectory
                ? ChangeDirectoryAsync(node, request, wanted)
                : files.UseAsync(node, client, file => ChangeFileAsync(file, request, wanted))
        );

        node.Pages.Reset(); // The kernel adopts the time in this response and keeps its pages.

        // Do not let the kernel cache the result, since only the server has the new ctime.
        request.Respond(new FuseResponse().Attributes(node.Attributes, TimeSpan.Zero));
    }

    private async Task ChangeDirectoryAsync(Node node, FuseRequest request, AttributeChange wanted)
    {
        var needsAttributes = (wanted.Mode ?? wanted.Uid ?? wanted.Gid) is not null;
        var isCheckedByServer = !needsAttributes && IsCheckedByServer(node, wanted);
        var isFresh = !isCheckedByServer && await mount.Walker.ConfirmIfByNameAsync(node, request);
        if (needsAttributes && !isFresh && !node.IsRemoved)
            await mount.Locator.LocateAsync(node, request.Caller);
        await ChangeAsync(node, request, wanted with { IsUnconfirmed = isCheckedByServer, IsNodeFresh = true });
    }

    /// <summary>Checks whether a change is certain to be sent, so that the server checks the name with it.</summary>
    private static bool IsCheckedByServer(Node node, AttributeChange wanted) =>
        node is { IsRemoved: false, FullPath: null, Stored.IsModeInherited: false }
        && (wanted.Uid ?? wanted.Gid) is null
        && (
            (wanted.Mode is not null && node.Stored.Kind != EntryKind.Link)
            || (wanted.Accessed ?? wanted.Modified) is not null
        );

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

        var isCheckedByServer = file is { Changes: null, Hold.DefersSettings: null } && IsCheckedByServer(node, wanted);
        var isFresh = !isCheckedByServer && await mount.Walker.ConfirmIfByNameAsync(node, request);
        wanted = wanted with { IsUnconfirmed = isCheckedByServer, IsNodeFresh = isFresh };
        if ((wanted.Mode & Api.SetIds.Both) > 0) // A later commit would clear the set-ID bits.
            await file.CommitAsync();

        if (wanted.Modified is { } modified && file.Changes is { HasData: true } changes)
        {
            // Set the owner's mtime as part of the commit, which helps `tar` and `cp -p`.
            if (modified > Instant.Epoch && changes.Writer == client && request.Uid == node.Stored.Attributes.Owner.Uid)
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

    /// <summary>
    /// Defers a wider mode and the atime, as <c>tar</c> and <c>rsync</c> set them, to a new file's commit.
    /// </summary>
    /// <returns>The changes that must still be sent.</returns>
    private static AttributeChange Defer(OpenFile file, EosClient client, AttributeChange wanted)
    {
        if (file.Node.IsRemoved)
            return wanted;
        var mayDefer = file.Hold.DefersSettings == client && (file.Changes?.Writer ?? client) == client;
        var stored = file.Node.Stored.Attributes.Mode;
        var mode =
            mayDefer && wanted.Mode is { } bits and <= Modes.Permissions && (bits & stored) == stored
                ? wanted.Mode
                : null;
        if ((mode is null ? file.Changes : file.Changes ?? file.BeginChanges(client)) is not { } changes)
            return wanted;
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
        var cached = Node.IsSameVersion(node.Cached, node.Stored) ? node.Cached : null;
        if (!node.IsRemoved && await StoreAsync(node, request, wanted))
        {
            // New times would otherwise make the next open fetch the data again.
            var now = node.Stored;
            if (
                cached is { Checksum.Hex.Length: > 0 }
                && Node.IsSameVersion(cached with { Attributes = now.Attributes }, now)
            )
                node.Cached = now;
            return;
        }

        if (wanted.ApplyTo(node.Stored) is var changed && changed != node.Stored)
            mount.Nodes.Update(node, changed, mount.Nodes.Tick());
    }

    /// <returns>Whether the node now has the entry that the server has reported.</returns>
    private async Task<bool> StoreAsync(Node node, FuseRequest request, AttributeChange wanted)
    {
        var client = request.Caller;

        // The current attributes determine what has changed and which mode bits to preserve.
        var isKnown = wanted.IsNodeFresh || node.Open?.Changes is not null || IsYoung();
        if (!isKnown && (wanted.Uid ?? wanted.Gid) is not null)
            await mount.Locator.LocateAsync(node, client);

        var now = node.Stored.Attributes;
        var isLink = node.Stored.Kind == EntryKind.Link;
        if (wanted.ApplyTo(node.Stored).Attributes.Owner != now.Owner)
            await ChangeOwnerAsync(node, request, wanted);
        var isRefreshed = false;
        if (wanted.Mode is { } mode && !isLink)
        {
            var bits = (mode & Node.PermissionBits) | ((now.Mode & Inherits) == 0 ? NoInheritance : 0);
            var flags = (mode & Api.SetIds.Both) | Api.SetIds.Exact | (wanted.StaysOpen ? Api.SetIds.StaysOpen : 0);
            isRefreshed = await AskAsync((head, path) => new ChangeMode(head, path, bits) { SetIds = flags });
        }

        if ((wanted.Accessed ?? wanted.Modified) is not null)
            isRefreshed = await mount.LeasedOpens.KeepThroughAsync(node, () =>
                AskAsync((head, path) => new ChangeTimes(head, path, wanted.Accessed, wanted.Modified))
            );
        return isRefreshed;

        bool IsYoung() => mount.Leases.UnleasedTtlOf(node.LastLookup?.Stamp, client) is not null;

        async Task<bool> AskAsync(Func<Head, string, IRequest> change)
        {
            if (wanted.IsUnconfirmed && mount.Names.IsStale(node, request))
                await ConfirmAsync();
            return await mount.ChangeAttributesAsync(node, client, change, wanted.IsUnconfirmed ? ConfirmAsync : null);
        }

        Task ConfirmAsync() => mount.Walker.ConfirmIfByNameAsync(node, request);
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
            mount.ChangeAttributesAsync(node, client, (head, path) =>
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

        /// <summary>Whether the name must still be confirmed if the node turns out to have moved.</summary>
        public bool IsUnconfirmed { get; init; }

        /// <summary>Whether the node's attributes are known to be up to date.</summary>
        public bool IsNodeFresh { get; init; }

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
