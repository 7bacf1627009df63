using Eos.Api;
using Eos.Kernel;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>
/// Resolves the file handles of NFS servers and <c>open_by_handle_at</c>. A handle holds a node's id and generation.
/// The kernel looks up <c>.</c> in an id that it no longer knows, and <c>..</c> to find the parent of a directory.
/// </summary>
internal sealed class HandleRequests(MountContext mount)
{
    /// <summary>Returns the node that the handle names.</summary>
    public async Task<Node> FindAsync(FuseRequest request)
    {
        var (askedAt, id) = (mount.Nodes.Tick(), request.Node);
        var found = await NodeLocator.FindAsync(
            request.Caller,
            $"{(id % 2 == 0 ? "cid" : "fid")}:{id / 2}",
            Rights.None
        );
        var isAvailable = found is not null && (mount.Nodes.Find(found.Entry)?.Id ?? Node.InodeOf(found.Entry)) == id;
        return await AddAsync(isAvailable ? found : null, request, askedAt);
    }

    public async Task<Node> FindParentAsync(FuseRequest request)
    {
        var directory = mount.Nodes[request.Node];
        await mount.Locator.LocateAsync(directory, request.Caller);
        var (askedAt, path) = (mount.Nodes.Tick(), NodeTable.PathOf(directory) ?? throw NodeTable.StaleError());
        var parent = path[..(path.LastIndexOf('/') + 1)];
        var node = await AddAsync(await NodeLocator.FindAsync(request.Caller, parent, Rights.None), request, askedAt);
        if (TreeSnapshotIds.SlotOf(directory.Stored.Id) == TreeSnapshotIds.ListSlot)
            mount.SoughtSnapshotLists[(request.Pid, node.Id)] = directory.Stored;
        return node;
    }

    private async Task<Node> AddAsync(Status? found, FuseRequest request, long askedAt) =>
        found is not null && await mount.Locator.IsInsideAsync(found.Path, request.Caller)
            ? mount.Nodes.Add(found, askedAt)
            : throw new EosException(Errno.NoEntry, "the file handle names nothing in the mounted directory");
}
