using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Api.HoldProtocol;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Handles the lookup and creation of names. Each change is committed before the response is sent.</summary>
internal sealed class NameRequests(MountContext mount, OpenFiles files, FileRequests opens)
{
    private readonly HandleRequests _handles = new(mount);

    private NodeTable Nodes => mount.Nodes;

    public async Task LookupAsync(FuseRequest request)
    {
        var name = request.ReadName();
        if (name is "." or "..")
        {
            var found = await (name == "." ? _handles.FindAsync(request) : _handles.FindParentAsync(request));
            AnswerEntry(request, found, mount.Options.Cache);
            return;
        }

        if (mount.Names.RetryOf(request) is { Opens: not Rights.None } retry)
        {
            AnswerEntry(request, await FindAndHoldAsync(request, name, retry), mount.Options.Cache);
            return;
        }

        var parent = Nodes[request.Node];
        if (TryRespondFromCache(request, parent, name))
            return;

        await mount.Listings.ReadAheadAsync(parent, request.Caller);
        if (TryRespondFromCache(request, parent, name))
            return;

        if (await FindAsync(request, name) is { } node)
            AnswerEntry(request, node, mount.Options.Cache);
        else
            request.Fail(Errno.NoEntry);
    }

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
            AnswerEntry(request, file, TimeSpan.Zero);
            return;
        }

        await files.UseAsync(file, client, async open =>
        {
            await open.CommitAsync();
            await mount.Leases.TrackChangeAsync(file, ChangeAsync(request, name, (head, path) =>
                {
                    var source = Address.Of(file);
                    return new MakeHardLink(source.ApplyTo(head), source.Path, path);
                }));
        });
        await AnswerEntryAsync(request, name);
    }

    public async Task CreateAsync(FuseRequest request)
    {
        var flags = (OpenFlags)request.U32();
        var mode = request.U32();
        var umask = request.U32();
        var name = request.Skip(4).ReadName();
        await ProcessLogin.RequireNoSecretAsync(request.Pid);
        var rights = request.Opens = OpenFiles.RightsOf(flags & ~OpenFlags.Truncate);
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
            RecordCreation(created, request, name);
        var node = made?.Node ?? await GetNodeAsync(request, name);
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
                new FuseResponse().Entry(node.Id, attributes, mount.Options.Cache),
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
        var answer = new FuseResponse().Entry(node.Id, node.Attributes with { Links = 1 }, TimeSpan.Zero);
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
                await mount.Locator.ChangeAsync(node, client, (head, path) =>
                    new ChangeAttributes(head, path, NoOptions.AddRange(attributes), "", false)
                );
            await file.CommitAsync();
            node.Unnamed = null;
            var (uid, gid) = (
                owner.Uid == request.Uid ? null : Nodes.Ids.StoredUid(owner.Uid),
                owner.Gid == request.Gid ? null : Nodes.Ids.StoredGid(owner.Gid)
            );
            if ((uid ?? gid) is not null)
                await mount.Locator.ChangeAsync(node, client, (head, path) =>
                    new ChangeOwner(head, path, $"{uid}", $"{gid}", false)
                );
        }
        catch (EosException)
        {
            Nodes.Forget(node.Id, 1);
            await mount.Locator.ChangeAsync(node, client, (head, path) => new RemoveFile(head, path));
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

    /// <summary>Answers a lookup from a leased earlier lookup or from a cached directory page, if possible.</summary>
    private bool TryRespondFromCache(FuseRequest request, Node parent, string name)
    {
        if (
            Nodes.Find(parent, name) is { LastLookup: { } seen } node
            && (seen.Parent, seen.Name) == (parent, name)
            && mount.Leases.TtlOf(node, request.Caller) is { } life
        )
        {
            Nodes.CountLookup(node);
        }
        else if (mount.Listings.Find(parent, name, request.Caller) is var (entry, asked, rest))
        {
            (node, life) = (Nodes.Add(parent, name, entry, asked.Tick), rest);
            mount.Leases.RecordLookup(node, asked);
        }
        else if (mount.Listings.IsMissing(parent, name, request.Caller))
        {
            request.Fail(Errno.NoEntry);
            return true;
        }
        else
        {
            return false;
        }

        AnswerEntry(request, node, life);
        return true;
    }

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
        var node = (await ChangeAsync(request, name, make))?.Node ?? await GetNodeAsync(request, name);
        RecordCreation(node, request, name);
        AnswerEntry(request, node, mount.Options.Cache);
    }

    private void RecordCreation(Node node, FuseRequest request, string name)
    {
        node.CreatedAs = name;
        if (node.IsDirectory) // Its first entry would have to wait for a recall.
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
        var answer = await mount.ChangeNameAsync(request, name, change);
        if (((answer as Status)?.Entry ?? (answer as FileHeld)?.Entry) is not { } made)
            return null;

        if (unnamed is not null)
            Nodes.Update(unnamed, made, Nodes.Tick());
        var node = Nodes.Add(parent, name, made, Nodes.Tick());
        mount.Leases.RecordOwnChange(node, request.Caller);
        return (node, answer);
    }

    private async Task AnswerEntryAsync(FuseRequest request, string name) =>
        AnswerEntry(request, await GetNodeAsync(request, name), mount.Options.Cache);

    private void AnswerEntry(FuseRequest request, Node node, TimeSpan life)
    {
        if (!request.Respond(new FuseResponse().Entry(node.Id, node.Attributes, life)))
            Nodes.Forget(node.Id, 1);
    }

    private async Task<Node> GetNodeAsync(FuseRequest request, string name) =>
        await FindAsync(request, name) ?? throw new EosException(Errno.NoEntry, $"{name}: no such file or directory");

    /// <summary>
    /// Looks up a name for the second and last attempt of an <c>open</c>. A file is held open on the server, so that
    /// the open succeeds even if the file is replaced once more.
    /// </summary>
    private Task<Node> FindAndHoldAsync(FuseRequest request, string name, PathRetry retry) =>
        Conflicts.RetryAsync(
            async () =>
            {
                var node = await GetNodeAsync(request, name);
                if (Node.TypeOf(node.Stored) != Modes.FileType || !mount.Leases.HasOpenState)
                    return node;
                try
                {
                    var (at, inode) = (Address.Of(node), Node.FileInodeOf(node.Stored));
                    var hasChanges = node.Open?.Changes is not null;
                    var held = await request.Caller.AskAsync<FileHeld>(
                        head => new HoldFile(at.ApplyTo(head), at.Path, inode, HoldKind.Open, retry.Opens, hasChanges),
                        default
                    );
                    retry.Held = (node, new(mount.Callers.LoginOf(request.Caller), held.Ticket, held.Rights));
                }
                catch (EosException replaced) when (replaced.Why is Errno.Stale or Errno.NoEntry)
                {
                    Nodes.Forget(node.Id, 1);
                    throw new EosException(Errno.Busy, $"{name}: the file keeps being replaced");
                }
                catch (EosException)
                {
                    // The open reports the error.
                }

                return node;
            },
            error => error.Why == Errno.Busy
        );

    /// <summary>Looks up a name on the server. Returns null if it does not exist.</summary>
    private async Task<Node?> FindAsync(FuseRequest request, string name)
    {
        var parent = Nodes[request.Node];
        while (true)
        {
            var asked = mount.Leases.Stamp(request.Caller);
            var known = Nodes.Find(parent, name);
            if (await mount.Walker.LookUpAsync(parent, name, request) is not { } found)
            {
                mount.Listings.RecordMissing(parent, name, asked);
                return null;
            }

            // The kernel revalidates names during removals, so an outdated response must not restore a name.
            if (known is not null && Nodes.Find(parent, name) != known)
                continue;

            var node = Nodes.Add(parent, name, found.Entry, asked.Tick);
            mount.Leases.RecordLookup(node, asked);
            mount.Listings.CountLookup(parent, asked);
            return node;
        }
    }
}
