using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Api.HoldProtocol;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Handles the creation of names. Each change is committed before the response is sent.</summary>
internal sealed class NameRequests(MountContext mount, OpenFiles files, FileRequests opens, LookupRequests lookups)
{
    private NodeTable Nodes => mount.Nodes;

    public Task MakeDirectoryAsync(FuseRequest request)
    {
        var mode = ApplyUmask(request.U32(), request.U32());
        return MakeAsync(request, request.ReadName(), (head, path) => new MakeDirectory(head, path, false, mode));
    }

    public Task MakeNodeAsync(FuseRequest request)
    {
        var mode = request.U32();
        var device = request.U32();
        var special =
            (mode & Modes.TypeBits) == Modes.FileType ? default : new SpecialFile(mode & Modes.TypeBits, device);
        var umask = request.U32();
        return MakeAsync(request, request.Skip(4).ReadName(), (head, path) =>
            NewFile(head, path, mode, umask) with
            {
                Special = special,
            }
        );
    }

    public Task MakeSymbolicLinkAsync(FuseRequest request)
    {
        var name = request.ReadName();
        var target = request.ReadName();

        return MakeLinkAsync(request, name, target);
    }

    public async Task LinkAsync(FuseRequest request)
    {
        var file = Nodes[request.U64()];
        var name = request.ReadName();
        if (!file.IsUnnamed)
            await mount.Walker.ConfirmNameAsync(file, request);
        if (file.Stored is { Kind: EntryKind.Link, Target: var target }) // Symbolic links are immutable, so copy it.
        {
            await MakeLinkAsync(request, name, target);
            return;
        }

        var client = request.Caller;
        if (file.IsUnnamed)
        {
            await files.UseAsync(file, client, open => LinkUnnamedAsync(request, name, open));
            lookups.AnswerEntry(request, file, TimeSpan.Zero);
            return;
        }

        Node? linked = null;
        await files.UseAsync(file, client, async open =>
        {
            await open.CommitAsync();
            var isLocal = file.Stored.Home == 0 && Leases.DirectoryOf(file) == Nodes[request.Node];
            var linking = ChangeAsync(request, name, (head, path) =>
            {
                var source = Address.Of(file);
                return new MakeHardLink(source.ApplyTo(head), source.Path, path);
            });
            await (isLocal ? linking : mount.Leases.TrackChangeAsync(file, linking));
            linked = (await linking)?.Node;
        });
        lookups.AnswerEntry(request, linked ?? await lookups.GetNodeAsync(request, name), mount.Options.Cache);
    }

    public async Task CreateAsync(FuseRequest request)
    {
        var flags = (OpenFlags)request.U32();
        var mode = request.U32();
        var umask = request.U32();
        var name = request.Skip(4).ReadName();
        await ProcessLogin.RequireNoSecretAsync(request.Pid);
        var rights = request.Opens = OpenFiles.RightsOf(flags & ~OpenFlags.Truncate);
        var asked = mount.Leases.Stamp(request.Caller);
        (Node Node, IFinal Answer)? made = null;
        try
        {
            made = await ChangeAsync(request, name, (head, path) =>
                NewFile(head, path, mode, umask) with
                {
                    Opens = rights,
                }
            );
        }
        catch (EosException taken) when (taken.Why == Errno.Exists && !flags.HasFlag(OpenFlags.Exclusive))
        {
            // Another client created the file first, so open that file.
        }

        // A later lookup may find another user's file, so that open needs a permission check.
        var isNew = made is not null;
        if (made is { Node: var created })
        {
            RecordCreation(created, request, name);
            lookups.RecordResolved(created, new NameObservation(asked, Nodes[request.Node], name));
        }

        var node = made?.Node ?? await lookups.GetNodeAsync(request, name);
        try
        {
            if (Node.TypeOf(node.Stored) != Modes.FileType)
                throw NodeTable.StaleError();
            var attributes =
                flags.HasFlag(OpenFlags.Truncate) && !isNew ? node.Attributes with { Size = 0 } : node.Attributes;
            await opens.OpenAsync(
                request,
                node,
                flags,
                new FuseResponse().Entry(node.Id, attributes, mount.Options.Cache, mount.Options.KernelCachesNames),
                made?.Answer
            );
        }
        catch (EosException)
        {
            Nodes.Forget(node.Id, 1);
            throw;
        }
    }

    /// <summary>Handles O_TMPFILE. The file stays in the spool until it is linked.</summary>
    public async Task CreateUnnamedAsync(FuseRequest request)
    {
        var flags = (OpenFlags)request.U32();
        var wanted = new UnnamedFile(request.U32() & Node.PermissionBits, request.U32());
        var mode = wanted.Mode & ~wanted.Umask;
        await ProcessLogin.RequireNoSecretAsync(request.Pid);
        await mount.Locator.LocateAsync(Nodes[request.Node], request.Caller, Rights.Write | Rights.Enter);
        var node = Nodes.AddUnnamed(
            new(mode, new(request.Uid, request.Gid), Api.Times.At(SystemClock.Instance.Now), false)
        );

        node.Unnamed = wanted;

        // Report one link, which the kernel then subtracts.
        var answer = new FuseResponse().Entry(
            node.Id,
            node.Attributes with
            {
                Links = 1,
            },
            TimeSpan.Zero,
            cachesName: false
        );
        await opens.OpenAsync(request, node, flags, answer, new Done(default));
    }

    /// <summary>Links and commits an O_TMPFILE file. Clients that open the new name wait for its data.</summary>
    private async Task LinkUnnamedAsync(FuseRequest request, string name, OpenFile file)
    {
        var (node, client, unnamed) = (file.Node, request.Caller, file.Node.Stored);
        var (mode, owner, _, _) = unnamed.Attributes;
        var (wanted, umask) =
            node.Unnamed is { } asked && mode == (asked.Mode & ~asked.Umask) ? (asked.Mode, asked.Umask) : (mode, 0);
        var made = await ChangeAsync(
            request,
            name,
            (head, path) =>
                NewFile(head, path, wanted | unnamed.SetIds, umask) with
                {
                    Opens = Rights.Read | Rights.Write,
                },
            node
        ) ?? throw NodeTable.StaleError();
        try
        {
            if (made.Answer is FileHeld held)
                file.Hold.Accept(client, held);
            await file.Locks.PublishAsync();
            if (node.Unnamed is { Attributes: { Count: > 0 } attributes })
                await mount.ChangeAttributesAsync(node, client, (head, path) =>
                    new ChangeAttributes(head, path, NoOptions.AddRange(attributes), "", false)
                );
            await file.CommitAsync();
            node.Unnamed = null;
            var (uid, gid) = (
                owner.Uid == request.Uid ? null : Nodes.Ids.StoredUid(owner.Uid),
                owner.Gid == request.Gid ? null : Nodes.Ids.StoredGid(owner.Gid)
            );
            if ((uid ?? gid) is not null)
                await mount.ChangeAttributesAsync(node, client, (head, path) =>
                    new ChangeOwner(head, path, $"{uid}", $"{gid}", false)
                );
        }
        catch (EosException)
        {
            Nodes.Forget(node.Id, 1);
            await mount.Leases.TrackChangeAsync(
                node,
                mount.Locator.SendAsync(node, client, (head, path) => new RemoveFile(head, path))
            );
            Nodes.Remove(Nodes[request.Node], name);
            if (file.Changes is not null)
                Nodes.Update(node, unnamed, Nodes.Tick());
            throw;
        }
    }

    /// <summary>Applies the umask but also encodes the masked bits, since a default ACL overrides it.</summary>
    private static uint ApplyUmask(uint mode, uint umask) =>
        (mode & ~umask & Node.PermissionBits) | ((mode & umask & Node.PermissionBits) << SetIds.UmaskShift);

    private static TouchFile NewFile(Head head, string path, uint mode, uint umask) =>
        new(head, path, Placed: true, Truncate: false)
        {
            NewMode = ApplyUmask(mode, umask),
            SetIds = mode & SetIds.Both,
            WantsStatus = true,
        };

    private Task MakeLinkAsync(FuseRequest request, string name, string target)
    {
        // Older releases would interpret such a target as a file id.
        var text = EntryNumber.IsOne(target) && !mount.Leases.HasOpenState ? $"./{target}" : target;
        return MakeAsync(request, name, (head, path) =>
            new MakeLink(head, path, text, Replace: false) { IsLiteral = true }
        );
    }

    private async Task MakeAsync(FuseRequest request, string name, Func<Head, string, IRequest> make)
    {
        var node = (await ChangeAsync(request, name, make))?.Node ?? await lookups.GetNodeAsync(request, name);
        RecordCreation(node, request, name);
        lookups.AnswerEntry(request, node, mount.Options.Cache);
    }

    private void RecordCreation(Node node, FuseRequest request, string name)
    {
        node.CreatedAs = name;
        if (node.IsDirectory && !mount.Leases.SparesAuthor) // Its first entry would have to wait for a recall.
            mount.Leases.Release(node);
        if (Nodes[request.Node].Stored.IsOfTeam && request is { Uid: not 0, Pid: not 0 })
            node.CopiedToTeamBy = request.Pid;
    }

    /// <param name="unnamed">The existing node to use for the created entry, or null to add a new node.</param>
    /// <returns>The created node, or null if the response does not describe it.</returns>
    private async Task<(Node Node, IFinal Answer)?> ChangeAsync(
        FuseRequest request,
        string name,
        Func<Head, string, IRequest> change,
        Node? unnamed = null
    )
    {
        var parent = Nodes[request.Node];
        var result = await mount.ChangeNameAsync(request, name, change);
        var answer = result.Answer;
        if (((answer as Status)?.Entry ?? (answer as FileHeld)?.Entry ?? result.Find(parent, name)) is not { } made)
            return null;

        if (unnamed is not null)
            Nodes.Update(unnamed, made, Nodes.Tick());
        var node = Nodes.Add(parent, name, made, Nodes.Tick());
        mount.Leases.RecordLookup(node, result.Stamp);
        if (answer is FileHeld held && unnamed is null)
            mount.LeasedOpens.RecordCreation(node, result.Stamp, held.Rights);
        if (answer is Done { IsListable: true })
            mount.Listings.RecordCreation(node, result.Stamp);
        return (node, answer);
    }
}
