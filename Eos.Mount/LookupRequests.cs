using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Api.HoldProtocol;
using static Eos.Api.MountProtocol;

namespace Eos.Mount;

/// <summary>Looks names up, in the caches or on the server, and sends their entries to the kernel.</summary>
internal sealed class LookupRequests(MountContext mount)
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

        var parent = Nodes[request.Node];
        request.LookedUpName = name;
        if (mount.Names.RetryOf(request) is { Opens: not Rights.None } retry)
            AnswerEntry(request, await FindAndHoldAsync(request, name, retry), mount.Options.Cache);
        else
            await LookUpNameAsync(request, parent, name);
        Nodes.Dropped.Remove(parent, name);
    }

    public void AnswerEntry(FuseRequest request, Node node, TimeSpan life)
    {
        node.StaleName?.FoundBy = request.Pid;
        if (!request.Respond(new FuseResponse().Entry(node.Id, node.Attributes, life, mount.Options.KernelCachesNames)))
            Nodes.Forget(node.Id, 1);
    }

    /// <summary>Records that the server has resolved a name for a caller, if the kernel will not cache it.</summary>
    public void RecordResolved(Node node, NameObservation seen)
    {
        if (!mount.Options.KernelCachesNames)
            node.LastResolved = seen;
    }

    public async Task<Node> GetNodeAsync(FuseRequest request, string name) =>
        await FindAsync(request, name) ?? throw new EosException(Errno.NoEntry, $"{name}: no such file or directory");

    private async Task LookUpNameAsync(FuseRequest request, Node parent, string name)
    {
        var receivedAt = Nodes.Tick();
        request.MayRevalidate = Nodes.Find(parent, name) is not null || Nodes.Dropped.Contains(parent, name);
        try
        {
            await mount.Walker.ThrowIfElsewhereAsync(parent, name, request);
            if (TryRespondFromCache(request, parent, name, receivedAt))
                return;

            await mount.Listings.ReadAheadAsync(parent, request.Caller);
            if (TryRespondFromCache(request, parent, name, receivedAt))
                return;

            if (await FindAsync(request, name) is { } node)
                AnswerLookup(request, parent, node, mount.Options.Cache);
            else
                request.Fail(Errno.NoEntry);
        }
        catch (EosException stale) when (stale.Why == Errno.Stale)
        {
            // The kernel does not retry `mkdir`, so the program's next call must not find the old name cached.
            foreach (var directory in NodeTable.WithAncestors([parent]))
                await KernelNames.AwaitInvalidationAsync(directory);
            throw;
        }
    }

    /// <summary>Checks whether a lookup must fail with ESTALE, because the kernel would act on it by itself.</summary>
    private bool WouldMisleadKernel(FuseRequest request, Node parent, Node node)
    {
        if (mount.Names.MayRenameOntoItself(node, request))
        {
            request.LookedUpName = null;
            return true;
        }

        // The name may exist only in a directory that has been moved away.
        return request.Pid != 0
            && mount.Names.FormerPathOf(parent, request) is not null
            && SystemCalls.NeedsUnusedName(request.Pid) != false;
    }

    /// <summary>
    /// Checks whether a cached entry may answer a lookup. The kernel itself fails a creation with EEXIST if the lookup
    /// finds the name, so only other calls may get an entry that is not known to be current.
    /// </summary>
    private bool IsRecentEnough(FuseRequest request, Node parent, RequestStamp asked, long receivedAt) =>
        asked.Tick > receivedAt
        || mount.Leases.IsCurrent(parent, asked, request.Caller, isOfNames: true)
        || Node.IsInSnapshot(parent)
        || SystemCalls.NeedsUnusedName(request.Pid) == false;

    /// <summary>
    /// Answers a lookup. Linux does nothing for a rename between two names of one inode, so a file whose old name the
    /// call may have used gets one of the <see cref="TemporaryInodes"/>.
    /// </summary>
    private void AnswerLookup(FuseRequest request, Node parent, Node node, TimeSpan life)
    {
        if (WouldMisleadKernel(request, parent, node))
        {
            Nodes.Forget(node.Id, 1);
            throw NodeTable.StaleError();
        }

        if (!mount.Names.MayHaveUsedOtherName(node, request))
        {
            AnswerEntry(request, node, life);
            return;
        }

        node.StaleName?.WasReported = true;
        request.Respond(mount.TemporaryInodes.Add(node, life));
        Nodes.Forget(node.Id, 1);
    }

    /// <summary>Answers a lookup from a leased earlier lookup or from a cached directory page, if possible.</summary>
    private bool TryRespondFromCache(FuseRequest request, Node parent, string name, long receivedAt)
    {
        if (
            Nodes.Find(parent, name) is { } node
            && node.LastLookupBy(request.Caller) is { } seen
            && (seen.Parent, seen.Name) == (parent, name)
            && mount.Leases.TtlOf(node, seen, request.Caller) is { } life
            && IsRecentEnough(request, parent, seen.Stamp.ForName(name), receivedAt)
        )
        {
            Nodes.CountLookup(node);
        }
        else if (
            mount.Listings.Find(parent, name, request.Caller) is var (entry, asked, rest)
            && IsRecentEnough(request, parent, asked.ForName(name), receivedAt)
        )
        {
            (node, life) = (Nodes.Add(parent, name, entry, asked.OwnTick), rest);
            mount.Leases.RecordLookup(node, asked);
        }
        else if (mount.Listings.IsMissing(parent, name, request.Caller))
        {
            request.Fail(Errno.NoEntry);
            return true;
        }
        else if (FindRecent(request, parent, name) is { } recent)
        {
            (node, life) = (recent, TimeSpan.Zero);
            Nodes.CountLookup(node);
        }
        else
        {
            return false;
        }

        AnswerLookup(request, parent, node, life);
        return true;
    }

    /// <summary>
    /// Stands in for the kernel's cache of names on a shared mount, with the caller's own recent lookup. It serves the
    /// first attempt to remove a file or to open it for writing, because the server checks those by name.
    /// </summary>
    private Node? FindRecent(FuseRequest request, Node parent, string name) =>
        !mount.Options.KernelCachesNames
        && Nodes.Find(parent, name) is { IsRemoved: false, StaleName: null, LastResolved: { } seen } node
        && Node.TypeOf(node.Stored) == Modes.FileType
        && (seen.Parent, seen.Name) == (parent, name)
        && mount.Leases.UnleasedTtlOf(seen.Stamp, request.Caller, ignoresOwnChanges: true) is not null
        && mount.Names.RetryOf(request) is null
        && (SystemCalls.OpensForWriting(request.Pid) == true || SystemCalls.IsUnlink(request.Pid) == true)
            ? node
            : null;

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
            RecordResolved(node, new NameObservation(asked, parent, name));
            mount.Leases.RecordLookup(node, asked);
            mount.Listings.CountLookup(parent, asked);
            return node;
        }
    }
}
