using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Looking up, making, removing and renaming names. Each is stored when it is answered.</summary>
internal sealed class NameRequests(MountParts parts, OpenFiles files, FileRequests opens)
{
    private const uint NoReplace = 1;

    private NodeTable Nodes => parts.Nodes;

    public Task LookupAsync(FuseRequest request)
    {
        var parent = Nodes[request.Node];
        var name = request.Name();
        if (
            Nodes.Find(parent, name) is not { } node
            || parts.Leases.LifeOf(node, request.Caller) is not { } life
            || (node.Sighting?.Parent, node.Sighting?.Name) != (parent, name)
        )
            return AnswerEntryAsync(request, name);

        node.Lookups++;
        Nodes.NoteChange(node);
        AnswerEntry(request, node, life);
        return Task.CompletedTask;
    }

    public Task MakeDirectoryAsync(FuseRequest request)
    {
        var mode = request.U32() & Node.PermissionBits;
        return MakeAsync(request, request.Skip(4).Name(), (head, path) => new MakeDirectory(head, path, false, mode));
    }

    public Task MakeNodeAsync(FuseRequest request)
    {
        var mode = request.U32();
        var device = request.U32();
        var special = (mode & Node.TypeBits) == Node.FileType ? default : new SpecialFile(mode & Node.TypeBits, device);
        return MakeAsync(request, request.Skip(8).Name(), (head, path) =>
            NewFile(head, path, mode) with
            {
                Special = special,
            }
        );
    }

    public Task MakeSymbolicLinkAsync(FuseRequest request)
    {
        var name = request.Name();
        var target = request.Name();

        // the instance would take it for the number of a file
        var plain = EntryNumber.IsOne(target) ? $"./{target}" : target;
        return MakeAsync(request, name, (head, path) => new MakeLink(head, path, plain, Replace: false));
    }

    public async Task LinkAsync(FuseRequest request)
    {
        var file = Nodes[request.U64()];
        var parent = Nodes[request.Node];
        var name = request.Name();
        var client = request.Caller;
        await files.UseAsync(file, client, async open =>
        {
            await open.CommitAsync();
            var source = await Nodes.LocateAsync(file, client);
            if (NodeTable.Join(NodeTable.PathOf(parent) ?? "", System.IO.Path.GetFileName(source)) != source)
                throw new EosException(Errno.CrossDevice, "the names of a file lie in one directory");
            var link = parts.Unanswered.AskOnceAsync(request, head => new MakeHardLink(head, source, name));
            await parts.Leases.ChangingAsync(parent, link);
        });
        await AnswerEntryAsync(request, name);
    }

    public async Task CreateAsync(FuseRequest request)
    {
        var flags = (OpenFlags)request.U32();
        var mode = request.U32();
        var name = request.Skip(8).Name();
        Node? made = null;
        try
        {
            made = await ChangeAsync(request, name, (head, path) => NewFile(head, path, mode));
        }
        catch (EosException taken) when (taken.Why == Errno.Exists && !flags.HasFlag(OpenFlags.Exclusive))
        {
            // another machine was faster
        }

        // what a later look finds may be another's file, so it is opened by the rights to that
        var isNew = made is not null;
        var node = made ?? await LookAsync(request, name);
        try
        {
            if (Node.TypeOf(node.Stored) != Node.FileType)
                throw NodeTable.Gone();
            var attributes =
                flags.HasFlag(OpenFlags.Truncate) && !isNew ? node.Attributes with { Size = 0 } : node.Attributes;
            await opens.OpenAsync(
                request,
                node,
                flags,
                new FuseAnswer().Entry(node.Id, attributes, parts.Options.Cache),
                isNew
            );
        }
        catch (EosException)
        {
            Nodes.Forget(node.Id, 1);
            throw;
        }
    }

    public Task UnlinkAsync(FuseRequest request)
    {
        var parent = Nodes[request.Node];
        var name = request.Name();
        return RemovingAsync(request, parent, name, async () =>
        {
            await ChangeAsync(request, name, (head, path) => new RemoveFile(head, path));
            Nodes.Remove(parent, name);
        });
    }

    public async Task RemoveDirectoryAsync(FuseRequest request)
    {
        var name = request.Name();
        await ChangeAsync(request, name, (head, path) => new RemoveDirectory(head, path));
        Nodes.Remove(Nodes[request.Node], name);
    }

    public async Task RenameAsync(FuseRequest request)
    {
        var target = Nodes[request.U64()];
        var flags = request.Opcode == Opcode.RenameWithFlags ? (uint)request.U64() : 0;
        var from = (Parent: Nodes[request.Node], Name: request.Name());
        var to = (Parent: target, Name: request.Name());
        if (flags is not (0 or NoReplace))
            throw new EosException(Errno.Invalid, "two names can't be exchanged");

        // whoever finds the file under its new name must find its bytes
        var client = request.Caller;
        if (Nodes.Find(from.Parent, from.Name) is { Open: not null } written)
            await files.UseAsync(written, client, open => open.CommitAsync());

        await RemovingAsync(request, to.Parent, to.Name, async () =>
        {
            var source = NodeTable.Join(await PathAsync(from.Parent, client), from.Name);
            var destination = NodeTable.Join(await PathAsync(to.Parent, client), to.Name);
            var rename = parts.Unanswered.AskOnceAsync(request, head => new Rename(
                head,
                source,
                destination,
                Overwrite: flags == 0
            )
            {
                IsExact = true,
            });
            var renaming = parts.Leases.ChangingAsync(
                from.Parent,
                Nodes.RenameAsync(rename, from, to, parts.Unanswered.WasSent(request))
            );
            await parts.Leases.ChangingAsync(to.Parent, renaming);
        });
    }

    private static TouchFile NewFile(Head head, string path, uint mode) =>
        new(head, path, Placed: true, Truncate: false)
        {
            NewMode = mode & Node.PermissionBits,
            SetIds = mode & SetIds.Both,
            WantsStatus = true,
        };

    /// <summary>While this mount renames something, the path is asked for: it may be a directory above.</summary>
    private async Task<string> PathAsync(Node directory, EosClient client) =>
        (Nodes.IsRenaming ? null : NodeTable.PathOf(directory)) ?? await Nodes.LocateAsync(directory, client);

    /// <summary>Takes a name from a file in such a way that programs which have it open can go on.</summary>
    private Task RemovingAsync(FuseRequest request, Node parent, string name, Func<Task> remove)
    {
        if (Nodes.Find(parent, name) is not { IsDirectory: false } node || parts.Unanswered.WasSent(request))
            return remove();

        var client = request.Caller;
        return files.UseAsync(node, client, async file =>
        {
            if (file.Users > 1 && await Nodes.HasNameAsync(node, parent, name, client) && node.Stored.OtherLinks == 0)
                await KeepBytesAsync(file);
            await remove();
        });
    }

    /// <summary>A file that can't be read can still be removed.</summary>
    private async Task KeepBytesAsync(OpenFile file)
    {
        try
        {
            await file.KeepBytesAsync();
        }
        catch (Exception failure) when (failure is EosException or IOException)
        {
            parts.Log($"{NodeTable.PathOf(file.Node)}: programs that have it open lose it: {failure.Message}");
        }
    }

    private async Task MakeAsync(FuseRequest request, string name, Func<Head, string, IRequest> make)
    {
        var node = await ChangeAsync(request, name, make) ?? await LookAsync(request, name);
        AnswerEntry(request, node, parts.Options.Cache);
    }

    /// <returns>What was made, if the answer describes it.</returns>
    private async Task<Node?> ChangeAsync(FuseRequest request, string name, Func<Head, string, IRequest> change)
    {
        var parent = Nodes[request.Node];
        var asking = Nodes.InAsync(parent, name, path =>
            parts.Unanswered.AskOnceAsync(request, head => change(head, path))
        );
        await parts.Leases.ChangingAsync(parent, asking);
        return await asking is Status made ? Nodes.Add(parent, name, made.Entry, Nodes.Tick()) : null;
    }

    private async Task AnswerEntryAsync(FuseRequest request, string name) =>
        AnswerEntry(request, await LookAsync(request, name), parts.Options.Cache);

    private void AnswerEntry(FuseRequest request, Node node, TimeSpan life)
    {
        if (!request.Answer(new FuseAnswer().Entry(node.Id, node.Attributes, life)))
            Nodes.Forget(node.Id, 1);
    }

    private async Task<Node> LookAsync(FuseRequest request, string name)
    {
        var parent = Nodes[request.Node];
        while (true)
        {
            var askedAt = Nodes.Tick();
            var known = Nodes.Find(parent, name);
            var found = await Nodes.InAsync(parent, name, path => NodeTable.LookAsync(request.Caller, path));

            // the kernel checks its names while others remove them: an answer from before must not bring one back
            if (known is not null && Nodes.Find(parent, name) != known)
                continue;

            var node = Nodes.Add(parent, name, found.Entry, askedAt);
            parts.Leases.Note(node, request.Caller, parent, name, askedAt);
            return node;
        }
    }
}
