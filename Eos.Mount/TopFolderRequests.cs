using System.Security.Cryptography;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>
/// Handles the requests for the synthetic nodes of a <see cref="TopFolder"/>, whose entries have their full names. An
/// item is an ordinary node with a <see cref="Node.FullPath"/>. The kernel allows a directory only one name, so an item
/// inside another is a symbolic link.
/// </summary>
internal sealed class TopFolderRequests(MountContext mount, TopFolderCache cache)
{
    private static readonly Instant StartedAt = SystemClock.Instance.Now;

    /// <summary>The last lookup of each directory item, by its path.</summary>
    private readonly Dictionary<string, (ulong Node, RequestStamp Asked)> _lookups = [];

    /// <summary>Describes the mount's root. Fails if the caller has no top folder.</summary>
    public static async Task<Status> StatRootAsync(EosClient client)
    {
        await client.AdministerAsync("share", "top", [TopFolder.Home]);
        return Describe("");
    }

    /// <param name="handle">The request's handler for ordinary nodes.</param>
    public async Task ServeAsync(FuseRequest request, Func<FuseRequest, Task> handle)
    {
        var node = mount.Nodes.Find(request.Node);
        if (node is { IsSynthetic: true })
        {
            await (
                request.Opcode is Opcode.ReadLink or Opcode.StatFilesystem
                    ? handle(request)
                    : HandleAsync(request, node)
            );
            return;
        }

        try
        {
            await handle(request);
        }
        catch (EosException denied)
            when (denied.Why is Errno.AccessDenied or Errno.NotPermitted && request.HasCaller && node is not null)
        {
            // The server denies the old path of a renamed share. After ESTALE, the kernel repeats the call.
            if (await mount.Locator.TryFollowItemAsync(node, request.Caller))
                throw NodeTable.StaleError();
            throw;
        }
    }

    private async Task HandleAsync(FuseRequest request, Node node)
    {
        var folder = node.Stored.Name;
        switch (request.Opcode)
        {
            case Opcode.Lookup:
                await LookupAsync(request, folder);
                break;
            case Opcode.GetAttributes:
                request.Respond(new FuseResponse().Attributes(node.Attributes, mount.Options.Cache));
                break;
            case Opcode.OpenDirectory:
                await GetAsync(refreshes: folder.Length > 0);
                request.Respond(new FuseResponse().U64(0).U64(0));
                break;
            case Opcode.ReadDirectory:
                SendListing(request, await GetAsync(refreshes: false), folder);
                break;
            case Opcode.GetExtended:
                // The empty name tells commands that the folder has no path in the instance.
                var size = request.U32();
                if (request.Skip(4).ReadName() == "eos.name")
                    ExtendedRequests.SendValue(request, size, []);
                else
                    request.Fail(Errno.NoData);
                break;
            case Opcode.ListExtended:
                ExtendedRequests.SendValue(request, request.U32(), []);
                break;
            case Opcode.Access when !((Rights)request.U32()).HasFlag(Rights.Write):
            case Opcode.ReleaseDirectory:
                break;
            default:
                request.Fail(Errno.AccessDenied);
                break;
        }
    }

    /// <param name="target">The target of a symbolic link, or null for a directory.</param>
    private static Status Describe(string name, string? target = null)
    {
        var hash = BitConverter.ToUInt64(SHA256.HashData(NameBytes.ToBytes($"{name}//{target}")));
        var entry = TopFolder.DescribeFolder(name, StartedAt) with
        {
            Id = TreeSnapshotIds.Virtual(Node.SyntheticSlot, hash >> 16),
            Kind = target is null ? EntryKind.Directory : EntryKind.Link,
            Target = target ?? "",
        };
        return new Status(default, "/", entry);
    }

    /// <summary>Sends names without types or attributes, for which the kernel then looks them up.</summary>
    private static void SendListing(FuseRequest request, TopFolder top, string folder)
    {
        var offset = request.Skip(8).U64();
        var room = request.U32();
        var answer = new FuseResponse();
        foreach (var child in top.ChildrenOf(folder).Prepend("..").Prepend(".").Skip(int.CreateSaturating(offset)))
        {
            var name = NameBytes.ToBytes(child);
            var padding = -name.Length & 7;
            var size = FuseResponse.EntrySize + DirectoryRequests.DirentSize + name.Length + padding;
            if (answer.Bytes.Length + size > room)
                break;

            answer.Zeros(FuseResponse.EntrySize).U64(Node.InodeOf(Describe($"{folder}/{child}").Entry)).U64(++offset);
            answer.U32((uint)name.Length).U32(0).Add(name).Zeros(padding);
        }

        request.Respond(answer);
    }

    /// <param name="refreshes">Whether to read the items again if they are older than the cache lifetime.</param>
    private Task<TopFolder> GetAsync(bool refreshes) => cache.GetAsync(refreshes ? mount.Options.Cache : null);

    /// <summary>Reads the items only for a name that fails, because a user may have received many shares.</summary>
    private async Task LookupAsync(FuseRequest request, string folder)
    {
        var name = $"{folder}/{request.ReadName()}";
        var found = await FindAsync(name, refreshes: false);
        if (found is null && (folder.Length > 0 || name == TopFolder.Home))
            found = await FindAsync(name, refreshes: true);

        if (found is not var (node, life))
            request.Fail(Errno.NoEntry);
        else if (
            !request.Respond(new FuseResponse().Entry(node.Id, node.Attributes, life, mount.Options.KernelCachesNames))
        )
            mount.Nodes.Forget(node.Id, 1);
    }

    private async Task<(Node Node, TimeSpan Life)?> FindAsync(string name, bool refreshes)
    {
        var top = await GetAsync(refreshes);
        var asked = mount.Leases.Stamp(mount.Client);
        if (top.Find(name) is not { } item)
            return top.IsFolder(name) ? (mount.Nodes.Add(Describe(name), asked.Tick), mount.Options.Cache) : null;

        var outer = top.NameOf(item.Path)!;
        if (outer == name && FindLeased(item) is { } leased)
            return leased;
        if (await StatAsync(item, mayBeStale: !refreshes) is not { } found)
            return null;

        // A file has no name here that the mount could invalidate when it is replaced.
        if (outer == name)
            return (AddItem(item, found, asked), item.IsFile ? TimeSpan.Zero : mount.Options.Cache);

        var up = string.Concat(name.Split('/').Skip(2).Select(_ => "../"));
        return (mount.Nodes.Add(Describe(name, up + outer[1..]), asked.Tick), TimeSpan.Zero);
    }

    private (Node Node, TimeSpan Life)? FindLeased(TopFolderItem item)
    {
        if (
            !_lookups.TryGetValue(item.Path, out var last)
            || mount.Nodes.Find(last.Node) is not { } node
            || node.FullPath != item.Path
            || !mount.Leases.IsCurrent(node, last.Asked, mount.Client)
            || mount.Leases.TtlOf(node, last.Asked, mount.Client) is not { } life
        )
            return null;

        mount.Nodes.CountLookup(node);
        return (node, life);
    }

    private Node AddItem(TopFolderItem item, Status found, RequestStamp asked)
    {
        var node = mount.Nodes.Add(found, asked.Tick);
        if (node.FullPath != found.Path)
            mount.Nodes.Relocate(node, found.Path);
        if (!node.IsDirectory)
            return node;

        // A home or a team's directory is leased like the root of a mount.
        node.ItemPath = TopFolder.IsWithin(item.Name, TopFolder.Shared) ? found.Entry.AccessPath : [found.Entry.Id];
        mount.Leases.RecordLookup(node, asked);
        mount.Leases.AcquirePath(node, asked, isUrgent: false);
        _lookups[item.Path] = (node.Id, asked);
        return node;
    }

    /// <summary>Returns null if the item is no longer at its path, or may have ended.</summary>
    private async Task<Status?> StatAsync(TopFolderItem item, bool mayBeStale)
    {
        try
        {
            return await NodeLocator.FindAsync(mount.Client, item.Path, item.IsFile ? Rights.None : Rights.Enter);
        }
        catch (EosException denied) when (denied.Why is Errno.AccessDenied or Errno.NotPermitted)
        {
            // The owner must still reach a directory that she has closed, to change its mode.
            return mayBeStale ? null : await NodeLocator.FindAsync(mount.Client, item.Path, Rights.None);
        }
    }
}
