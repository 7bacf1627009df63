using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>Brings the cached name, attributes and data of a file up to date when a program has locked it.</summary>
internal sealed class LockedFileCache(OpenFile file, MountContext mount)
{
    /// <summary>One retry, because the mount's own claim can recall the lease that the first attempt got.</summary>
    private const int MaxAttempts = 2;

    private Node Node => file.Node;

    /// <summary>Leases the file's path right after the claim of a delegation has changed its directory.</summary>
    public async Task AcquireLeasesAsync(EosClient client)
    {
        for (var attempt = 0; attempt < MaxAttempts && mount.Leases.AreBinding && !IsCurrent(client); attempt++)
        {
            Node.LastLookup?.Parent?.ChangedAt = null;
            await FetchAsync(client, usesLeases: true);
            await mount.Leases.RenewAsync();
        }
    }

    /// <param name="usesLeases">False if locks are claimed one by one, since a lease would delay each claim.</param>
    public async Task RevalidateAsync(EosClient client, bool usesLeases)
    {
        if (!usesLeases || !IsCurrent(client))
            await FetchAsync(client, usesLeases);

        mount.Channel.InvalidateAttributes(Node.Id);
        await KernelNames.AwaitInvalidationAsync(Node);
        if (Node.IsRemoved)
            return;

        var isUnchanged = HasSameData(Node.Cached, Node.Stored);
        Node.Cached = Node.Stored;
        if (!isUnchanged)
            await mount.Channel.InvalidateDataAsync(Node.Id);
    }

    /// <summary>With a checksum, a new ctime alone, as after <c>chmod</c>, does not indicate new data.</summary>
    private static bool HasSameData(Entry? cached, Entry stored) =>
        Node.IsSameVersion(cached, stored)
        || (
            cached is { Checksum: { Type: not ChecksumType.None, Hex.Length: > 0 } }
            && cached.Attributes.Times.Modified == stored.Attributes.Times.Modified
            && Node.IsSameVersion(cached with { Attributes = stored.Attributes }, stored)
        );

    private bool IsCurrent(EosClient client) => mount.Leases.IsCurrent(Node, client);

    private async Task FetchAsync(EosClient client, bool usesLeases)
    {
        if (Node.IsRemoved)
            return;

        if (!await mount.Locator.IsAtItsNameAsync(Node, client))
        {
            mount.Nodes.ForgetNames(Node);
            await file.Hold.DetectRemovalAsync(client);
        }
        else if (usesLeases && Node.LastLookup is { Parent: { } directory, Stamp: var asked })
        {
            mount.Leases.AcquirePath(directory, asked, isUrgent: true);
        }
    }
}
