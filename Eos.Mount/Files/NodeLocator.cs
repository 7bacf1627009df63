using Eos.Client;
using Eos.Kernel;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Sends requests about nodes to the server, and locates nodes again after they are renamed.</summary>
/// <param name="top">The mounted top folder, or null if a directory is mounted.</param>
/// <param name="moved">Called with the new path of a renamed directory.</param>
internal sealed class NodeLocator(NodeTable nodes, Leases leases, TopFolderCache? top, Action<string> moved)
{
    /// <summary>The max number of renames that one request follows.</summary>
    public const int MaxMoves = 10;

    public static Task<Status> StatAsync(EosClient client, string path, Rights needs = Rights.None) =>
        client.AskAsync<Status>(head => new Look(head, path, needs), default);

    /// <summary>Sends a request about a node, and retries at the new path if the node was renamed.</summary>
    /// <param name="onMoved">Runs before a rename is followed, and may prevent that by throwing.</param>
    public async Task<T> WithAddressAsync<T>(
        Node node,
        EosClient client,
        Func<Address, Task<T>> ask,
        Func<Task>? onMoved = null
    )
    {
        for (var moves = 0; ; moves++)
        {
            try
            {
                return await ask(Address.Of(node));
            }
            catch (EosException stale) when (stale.Why == Errno.Stale && moves < MaxMoves)
            {
                await (onMoved?.Invoke() ?? Task.CompletedTask);
                await LocateAsync(node, client);
            }
        }
    }

    /// <inheritdoc cref="WithAddressAsync"/>
    public Task<IFinal> SendAsync(
        Node node,
        EosClient client,
        Func<Head, string, IRequest> change,
        Func<Task>? onMoved = null
    ) =>
        WithAddressAsync(
            node,
            client,
            at => client.AskAsync<IFinal>(head => change(at.ApplyTo(head), at.Path), default),
            onMoved
        );

    /// <inheritdoc cref="Leases.IsCurrent(Node, EosClient)"/>
    public bool IsCurrent(Node node, EosClient client) => leases.IsCurrent(node, client);

    /// <summary>Refreshes a node by its path. Returns false if the node is no longer at that path.</summary>
    public async Task<bool> IsAtItsNameAsync(Node node, EosClient client, Rights needs = Rights.None)
    {
        while (NodeTable.PathOf(node) is { } path)
        {
            if (await TryRefreshAsync(node, client, Address.Of(node).Path, needs) is not null)
                return true;

            await nodes.AwaitRenamesAsync();
            if (NodeTable.PathOf(node) == path)
                break;
        }

        return false;
    }

    /// <summary>Checks whether the node still has the given name, and removes the cached name if not.</summary>
    public async Task<bool> HasNameAsync(Node node, Node parent, string name, EosClient client)
    {
        if (nodes.Find(parent, name) != node)
            return false;

        nodes.AddName(node, parent, name);
        if (await IsAtItsNameAsync(node, client))
            return true;

        if (nodes.Find(parent, name) == node)
            nodes.ForgetName((parent, name));
        return false;
    }

    /// <summary>
    /// Refreshes a node and its path, following renames. Fails with ESTALE if it was removed, or if it is a directory
    /// that has left the mounted one, where its file handle must not lead.
    /// </summary>
    /// <param name="ifHidden">The error if the node is now where the caller cannot see it, as in a recycle bin.</param>
    /// <returns>The path of the node's <see cref="Address"/>.</returns>
    public async Task<string> LocateAsync(
        Node node,
        EosClient client,
        Rights needs = Rights.None,
        Errno ifHidden = Errno.Stale
    )
    {
        if (node.IsRemoved)
            throw NodeTable.StaleError();
        if (await IsAtItsNameAsync(node, client, needs) && NodeTable.PathOf(node) is not null)
            return Address.Of(node).Path;

        ulong[] numbers = [node.Successor?.Value ?? node.Stored.Id, node.Stored.Id, Node.FileInodeOf(node.Stored)];
        foreach (var number in numbers.Distinct())
        {
            if (await TryRefreshByIdAsync(node, client, number, needs, ifHidden) is not { } path)
                continue;

            if (node.IsDirectory && node != nodes.Root && !await IsInsideAsync(path, client))
            {
                nodes.ForgetNames(node);
                node.FullPath = null;
                break;
            }

            // A rename by this mount may have completed in the meantime.
            if (path != NodeTable.PathOf(node))
            {
                nodes.Relocate(node, path);
                if (node.IsDirectory)
                    moved(path);
            }

            return Address.Of(node).Path;
        }

        throw NodeTable.StaleError();
    }

    /// <summary>Follows a rename of the top folder's item above a node. Returns false if there was none.</summary>
    public async Task<bool> TryFollowItemAsync(Node node, EosClient client)
    {
        if (NodeTable.WithAncestors([node]) is not [{ IsDirectory: true, FullPath: { } old } item, ..])
            return false;

        var path = await TryRefreshAsync(item, client, Address.IdPathOf(item, item.Stored.Id), Rights.None);
        if (path is null || path == old || !await IsInsideAsync(path, client))
            return false;

        nodes.Relocate(item, path);
        moved(path);
        return true;
    }

    /// <summary>Checks whether a path is in the mounted directory, which may itself have been renamed.</summary>
    public async Task<bool> IsInsideAsync(string path, EosClient client)
    {
        if (top is not null)
            return await top.ContainsAsync(path);
        if (!nodes.IsInside(path))
            await LocateAsync(nodes.Root, client);
        return nodes.IsInside(path);
    }

    /// <summary>Looks up a path. Returns null if it does not exist or the server cannot resolve the id.</summary>
    public static async Task<Status?> FindAsync(EosClient client, string path, Rights needs)
    {
        try
        {
            return await StatAsync(client, path, needs);
        }
        catch (EosException missing) when (missing.Why is Errno.NoEntry or Errno.NotADirectory or Errno.NotSupported)
        {
            return null;
        }
    }

    private async Task<string?> TryRefreshByIdAsync(Node node, EosClient client, ulong id, Rights needs, Errno ifHidden)
    {
        try
        {
            return await TryRefreshAsync(node, client, Address.IdPathOf(node, id), needs);
        }
        catch (EosException denied) when (denied.Why == Errno.AccessDenied && ifHidden == Errno.Stale)
        {
            // The denial is the caller's answer only if it is about the rights to an entry that the caller can see.
            if (needs != Rights.None && await TryRefreshByIdAsync(node, client, id, Rights.None, ifHidden) is not null)
                throw;
            return null;
        }
    }

    /// <summary>Refreshes a node and returns its real path, or null if the node is not at the given path.</summary>
    private async Task<string?> TryRefreshAsync(Node node, EosClient client, string path, Rights needs)
    {
        var asked = leases.Stamp(client);
        if (await FindAsync(client, path, needs) is not { } found)
            return null;

        if (
            !node.Matches(found.Entry)
            && !(found.Entry.Kind == EntryKind.File && found.Entry.Id == node.Successor?.Value)
        )
            return null;

        nodes.Update(node, found.Entry, asked.Tick);
        if (path == NodeTable.PathOf(node))
            leases.RecordLookup(node, asked);
        return found.Path;
    }
}
