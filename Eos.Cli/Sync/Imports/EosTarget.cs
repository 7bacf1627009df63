using System.Collections.Immutable;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>Reads and sets the properties of entries that an import from EOS copies, including their ACLs.</summary>
internal sealed class EosTarget(EosClient client, CancellationToken cancel)
{
    /// <summary>Returns an entry with all its stored attributes, or null if it is missing. Follows no link.</summary>
    public async Task<SyncEntry?> DescribeAsync(string path)
    {
        var found = await client.AskAsync<IFinal>(
            head => new MountProtocol.Look(head, path, default),
            cancel,
            Errno.NoEntry
        );
        if ((found as Status)?.Entry is not { } entry)
            return null;

        var kind = entry.Kind switch
        {
            EntryKind.Directory => LocalKind.Directory,
            EntryKind.Link => LocalKind.Link,
            _ => LocalKind.File,
        };
        var (mode, owner, times, _) = entry.Attributes;
        return new(
            RemotePath.Name(path),
            kind,
            kind == LocalKind.File ? entry.Size : 0,
            times.Modified,
            mode & Modes.PermissionsAndSticky,
            owner
        )
        {
            Target = kind == LocalKind.Link ? entry.Target : "",
            Attributes = kind == LocalKind.Link ? NoOptions : await client.AttributesAsync(path, cancel),
        };
    }

    public async Task<SyncEntry> RequireAsync(string path) =>
        await DescribeAsync(path) ?? throw new EosException(Errno.NoEntry, $"{path}: was removed during the sync");

    public Task SetTimeAsync(string path, Instant modified) =>
        client.AskAsync<Done>(head => new MountProtocol.ChangeTimes(head, path, null, modified), cancel);

    /// <summary>Lists the names in a directory, without those of versions and uploads.</summary>
    public IAsyncEnumerable<string> ListNamesAsync(string path) =>
        client
            .ListAsync(path, cancel: cancel)
            .Select(entry => entry.Name)
            .Where(name => EntryRoles.OfName(name).IsListed());

    public static bool Differs(SyncEntry wanted, SyncEntry existing) =>
        wanted.Owner != existing.Owner
        || (wanted.Kind != LocalKind.Link && (wanted.Mode != existing.Mode || !ChangesOf(wanted, existing).IsEmpty));

    /// <summary>Sets the owner, mode and attributes. The entry is closed while its owner or its ACLs change.</summary>
    public async Task SetAsync(string path, SyncEntry wanted, SyncEntry existing)
    {
        var isLink = wanted.Kind == LocalKind.Link;
        var (changes, mode) = (isLink ? NoOptions : ChangesOf(wanted, existing), existing.Mode);
        if (
            !isLink
            && (mode & Modes.GroupAndOthers) != 0
            && (wanted.Owner != existing.Owner || changes.Keys.Any(EosAccessMap.IsAboutAccess))
        )
            await SetModeAsync(path, mode &= ~Modes.GroupAndOthers);

        // An ACL that goes is emptied in the same step, so that no grant outlasts the denial that limits it.
        var set = changes
            .Where(one => wanted.Attributes.ContainsKey(one.Key) || EosAccessMap.AclKeys.Contains(one.Key))
            .ToList();
        if (set.Count > 0)
            await client.SetAttributesAsync(path, set, cancel: cancel);
        if (wanted.Owner != existing.Owner)
            await client.ChangeOwnerAsync(path, $"{wanted.Owner.Uid}", $"{wanted.Owner.Gid}", isLink, cancel);
        foreach (var key in changes.Keys.Where(key => !wanted.Attributes.ContainsKey(key)))
            await client.RemoveAttributeAsync(path, key, cancel);
        if (!isLink && mode != wanted.Mode)
            await SetModeAsync(path, wanted.Mode);
    }

    /// <summary>A private mode in EOS does not make a file private, so it must not mark the copy.</summary>
    private Task SetModeAsync(string path, uint mode) =>
        client.AskAsync<Done>(head => new ChangeMode(head, path, mode) { SetIds = SetIds.KeepsMark }, cancel);

    /// <summary>Returns the attributes that differ. Those to remove have an empty value.</summary>
    private static ImmutableSortedDictionary<string, string> ChangesOf(SyncEntry wanted, SyncEntry existing) =>
        NoOptions
            .SetItems(
                from key in existing.Attributes.Keys
                where EosAccessMap.IsCopied(key) && !wanted.Attributes.ContainsKey(key)
                select KeyValuePair.Create(key, "")
            )
            .SetItems(wanted.Attributes.Except(existing.Attributes));
}
