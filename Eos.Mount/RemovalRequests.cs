using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Handles the removal and renaming of names. Each change is committed before the response is sent.</summary>
internal sealed class RemovalRequests(MountContext mount, OpenFiles files)
{
    private const uint NoReplace = 1,
        Exchange = 2;

    private NodeTable Nodes => mount.Nodes;

    public Task UnlinkAsync(FuseRequest request)
    {
        var parent = Nodes[request.Node];
        var name = request.ReadName();
        return RemoveKeepingDataAsync(request, parent, name, async () =>
        {
            var isTemporary = EndsTransaction(parent, name);
            var result = await mount.ChangeNameAsync(request, name, (head, path) =>
                new RemoveFile(head, path) { IsTemporary = isTemporary }
            );
            Nodes.Remove(parent, name);
            mount.OwnChanges.RefreshNodes(result);
        });
    }

    public async Task RemoveDirectoryAsync(FuseRequest request)
    {
        var name = request.ReadName();
        await mount.ChangeNameAsync(request, name, (head, path) =>
            new RemoveDirectory(head, path) { IsRecycled = true }
        );
        Nodes.Remove(Nodes[request.Node], name);
    }

    public async Task RenameAsync(FuseRequest request)
    {
        var target = Nodes[request.U64()];
        var flags = request.Opcode == Opcode.RenameWithFlags ? (uint)request.U64() : 0;
        var from = (Parent: Nodes[request.Node], Name: request.ReadName());
        var to = (Parent: target, Name: request.ReadName());
        if (flags is not (0 or NoReplace or Exchange) || (flags == Exchange && !mount.Leases.HasOpenState))
            throw new EosException(Errno.Invalid, "this kind of rename is not supported");

        // Commit first, so that anyone who finds the file under its new name also finds its data.
        var client = request.Caller;
        foreach (var (parent, name) in flags == Exchange ? [from, to] : new[] { from })
            if (Nodes.Find(parent, name) is { Open: not null } written)
                await files.UseAsync(written, client, async open =>
                {
                    await open.CommitAsync();
                    await ReportOpenAsync(open);
                });
        await (flags == Exchange ? MoveAsync() : RemoveKeepingDataAsync(request, to.Parent, to.Name, MoveAsync));

        Task MoveAsync() => mount.Walker.RunInAsync([from.Parent, to.Parent], request, TryAsync);

        async Task<IFinal> TryAsync()
        {
            var source = Address.In(from.Parent, from.Name);
            var destination = Address.In(to.Parent, to.Name);
            var rename = mount.OwnChanges.TrackNamesAsync([from, to], client, () =>
                SendRenameAsync(request, source, destination, flags)
            );
            await Nodes.RenameAsync(rename, from, to, mount.PendingRequests.WasSent(request), flags == Exchange);
            var result = await rename;
            mount.OwnChanges.RefreshNodes(result);
            return result.Answer;
        }
    }

    /// <summary>
    /// Checks for the removal with which SQLite ends a transaction. This mount has then created the journal, and holds
    /// a write lock on the database.
    /// </summary>
    private bool EndsTransaction(Node parent, string name) =>
        TemporaryNames.DatabaseOf(name) is { } database
        && Nodes.Find(parent, name)?.CreatedAs == name
        && Nodes.Find(parent, database) is { Open.Locks.HasWriteLock: true };

    private Task<IFinal> SendRenameAsync(FuseRequest request, Address source, Address destination, uint flags) =>
        mount.PendingRequests.SendOnceAsync(request, head => new Rename(
            destination.ApplyTo(source.ApplyTo(head)),
            source.Path,
            destination.Path,
            Overwrite: flags == 0
        )
        {
            IsExact = true,
            IsExchange = flags == Exchange,
        });

    /// <summary>Removes a file's name while keeping its data available to programs that have it open.</summary>
    private Task RemoveKeepingDataAsync(FuseRequest request, Node parent, string name, Func<Task> remove)
    {
        if (Nodes.Find(parent, name) is not { IsDirectory: false } node || mount.PendingRequests.WasSent(request))
            return remove();

        var client = request.Caller;
        return files.UseAsync(node, client, async file =>
        {
            // The server recalls a delegation before it removes a file, and this mount could not commit meanwhile.
            await file.CommitBeforeReplacingAsync();
            await file.Hold.ReturnDelegationAsync();
            await ReportOpenAsync(file);
            if (
                file.Users > 1
                && await mount.Locator.HasNameAsync(node, parent, name, client)
                && node.Stored.OtherLinks == 0
            )
                await TryCopyLocallyAsync(file);
            await remove();
        });
    }

    /// <summary>
    /// Reports a file that only a lease protects, since this mount's own change will not recall that lease.
    /// </summary>
    private Task ReportOpenAsync(OpenFile file) =>
        file.Hold.IsUnreported ? files.ReportOpensAsync() : Task.CompletedTask;

    /// <summary>Copies the data locally. Errors are only logged, so that unreadable files can be removed.</summary>
    private async Task TryCopyLocallyAsync(OpenFile file)
    {
        try
        {
            await file.CopyLocallyAsync();
        }
        catch (Exception failure) when (failure is EosException or IOException)
        {
            mount.Log(
                $"{NodeTable.PathOf(file.Node)}: cannot keep the data for programs that have the file open: {failure.Message}"
            );
        }
    }
}
