using Eos.Client;
using Eos.Kernel;
using static Eos.Api.MountProtocol;

namespace Eos.Mount;

/// <summary>Handles <c>getattr</c>, <c>access</c>, <c>readlink</c> and <c>statfs</c>, which change nothing.</summary>
internal sealed class AttributeRequests(MountContext mount)
{
    private const ulong BlockSize = 4096;

    /// <summary>The flag of a <c>getattr</c> that the kernel sends for its own use, before it reads or seeks.</summary>
    private const uint ForDescriptorFlag = 1;

    public async Task GetAsync(FuseRequest request)
    {
        if (mount.TemporaryInodes.Find(request.Node) is { } renamed)
        {
            await KernelNames.AwaitInvalidationAsync(renamed);
            request.Respond(new FuseResponse().Attributes(renamed.Attributes with { KernelModified = null }, default));
            return;
        }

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

    public async Task AccessAsync(FuseRequest request)
    {
        var node = mount.Nodes[request.Node];
        var needs = (Rights)request.U32();
        if (!node.IsRemoved)
            await CheckAccessAsync(node, request.Caller, needs);

        // The kernel retries `chdir` and `access`, but not `fchdir`. An unknown call counts as `chdir`.
        if (mount.Names.IsStale(node, request) && SystemCalls.TakesPath(request.Pid) != false)
            mount.Names.ThrowIfStale(node, request);
        if (needs.HasFlag(Rights.Enter) && !node.IsDirectory && (node.Stored.Attributes.Mode & Modes.AllExecute) == 0)
            throw new EosException(Errno.AccessDenied, "the file is not executable");
    }

    /// <summary>
    /// Returns a link's target. A call goes on to that target, so a replaced link must not be followed.
    /// </summary>
    public async Task ReadLinkAsync(FuseRequest request)
    {
        var link = mount.Nodes[request.Node];
        if (link is { IsSynthetic: false, IsRemoved: false } && !mount.Names.IsFoundByRetry(link, request))
            await ConfirmLinkAsync(link, request);
        request.Respond(NameBytes.ToBytes(link.Stored.Target));
    }

    private async Task ConfirmLinkAsync(Node link, FuseRequest request)
    {
        if (await mount.Walker.ConfirmIfByNameAsync(link, request) && link.LastLookup is { Parent: { } parent } seen)
            mount.Leases.AcquirePath(parent, seen.Stamp, isUrgent: true);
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
            && Leases.DirectoryOf(node) == directory
            && asked.ForName(node.IsDirectory ? "" : node.Names[0].Name).ForAccessTo(node.Stored) is { } stamp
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
}
