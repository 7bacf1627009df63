using Eos.Api;
using Eos.Cli.Copying;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>A directory in Eos, used as the source or target of a sync.</summary>
/// <param name="self">The directory's own entry, or null for the parent of the synced tree.</param>
internal sealed class EosDirectory(EosTree tree, string path, SyncEntry? self = null) : ISyncDirectory
{
    private readonly EosClient _client = tree.Client;

    public Owner? Creator => tree.Creator;

    public bool HasKeysBelow => path == tree.Buckets;

    public bool HasReservedNames => true;

    public uint? Team => self is { IsOfTeam: true } ? self.Owner.Gid : null;

    public string PathOf(string name) => name.Length == 0 ? path : RemotePath.Join(path, name);

    /// <summary>Lists the visible entries and the S3 keys with escaped names, but no versions or uploads.</summary>
    public async Task<List<SyncEntry>> ListAsync(CancellationToken cancel)
    {
        var entries = new List<SyncEntry>();
        await foreach (
            var page in _client
                .ListAsync(path, detailed: true, cancel)
                .Where(entry => EntryRoles.OfName(entry.Name).HasKey())
                .Chunk(32)
        )
            entries.AddRange(await Task.WhenAll(page.Select(entry => DescribeAsync(entry, cancel))));
        return tree.Buckets is null ? await WithoutDeletedFoldersAsync(entries, cancel) : entries;
    }

    /// <summary>Follows a symbolic link only to the top of a source, or to a bucket.</summary>
    public async Task<SyncEntry?> DescribeAsync(string name, CancellationToken cancel)
    {
        var found = await _client.AskAsync<IFinal>(
            head => new MountProtocol.Look(head, PathOf(name), default),
            cancel,
            Errno.NoEntry
        );
        if ((found as Status)?.Entry is not { } entry)
            return null;
        if (entry.Kind != EntryKind.Link || self is not null || (tree.Buckets ?? path) != path)
            return await DescribeAsync(entry with { Name = name }, cancel);

        var real = await EosTree.FindRealPathAsync(_client, PathOf(name), cancel);
        var parent = new EosDirectory(tree, RemotePath.Parent(real));
        var linked = await _client.StatAsync(PathOf(name), cancel);
        var target = await parent.DescribeAsync(linked with { Name = RemotePath.Name(real) }, cancel);
        return target with { Name = name, KeepsPermissions = target.KeepsPermissions || path == tree.Buckets };
    }

    public Task<List<DirectoryAccess>> ListAncestorsAsync(string name, CancellationToken cancel) =>
        tree.ListAncestorsAsync(PathOf(name), cancel);

    public ISyncDirectory Open(SyncEntry directory) =>
        path == tree.Buckets
            ? new BucketDirectory(tree, PathOf(directory), directory, "", OpenFolder(directory), directory)
            : OpenFolder(directory);

    /// <summary>Opens a subdirectory as files, even if it is a bucket.</summary>
    public EosDirectory OpenFolder(SyncEntry directory) => new(tree, PathOf(directory), directory);

    public async Task<Stream> ReadAsync(SyncEntry file, CancellationToken cancel)
    {
        var bytes = file.Size == 0 ? Stream.Null : await _client.OpenReadAsync(PathOf(file), cancel);
        if (
            await DescribeAsync(file.StoredName ?? file.Name, cancel) is { } now
            && (now.Size, now.Modified, now.Checksum) == (file.Size, file.Modified, file.Checksum)
        )
            return bytes;

        await bytes.DisposeAsync();
        throw new EosException(Errno.TryAgain, $"{PathOf(file.Name)}: has changed while it was copied");
    }

    public SyncEntry Adapt(SyncEntry wanted, SyncEntry? existing) =>
        wanted.Kind switch
        {
            LocalKind.Directory when existing is { KeepsPermissions: true } => existing with
            {
                Modified =
                    path != tree.Buckets && (Creator ?? existing.Owner).Uid == existing.Owner.Uid
                        ? wanted.Modified
                        : existing.Modified,
            },
            LocalKind.File => wanted with { HasPosixRules = FileImport.NeedsOwnMode(wanted.Mode, wanted.Attributes) },
            _ => wanted,
        };

    /// <summary>Checks whether this directory's ACL or mode would admit readers that the entry excludes.</summary>
    public string? FindWidening(SyncEntry entry)
    {
        var isOpenFile = entry.Kind == LocalKind.File && (entry.Mode & Modes.GroupAndOthers) != 0;
        if (self is null || entry.HasDefaultOwnership || !(isOpenFile || entry.IsDirectory))
            return null;
        if (self.HasOtherReaders && entry.GainsReadersBy(Modes.AllRead))
            return $"the ACL of {path} would let other users read it";
        var ignoresMode = isOpenFile && !self.HasPosixRules && !FileImport.NeedsOwnMode(entry.Mode, entry.Attributes);
        return ignoresMode && entry.GainsReadersBy(self.Mode)
            ? $"the mode of {path} would let other users read it"
            : null;
    }

    public async Task<bool> IsReadableAsync(SyncEntry entry, CancellationToken cancel)
    {
        if (entry.Size == 0 || entry.IsOnlyOnTape)
            return true;

        var found = await _client.InfoAsync(PathOf(entry), cancel);
        if (found is FileInformation { File.IsHardLink: true })
            found = await _client.InfoAsync(await EosTree.FindRealPathAsync(_client, PathOf(entry), cancel), cancel);
        return found is FileInformation file && file.GoodCopies >= file.File.Content.Layout.Needed;
    }

    /// <summary>Returns the options of an upload that stores a file with its properties.</summary>
    public PutOptions OptionsFor(SyncEntry file) =>
        new(file.Size)
        {
            MayBuffer = _ => true,
            Import = new FileImport(
                Creator is null ? file.Owner : null,
                file.Mode,
                file.Modified,
                StoredAttributes
                    .ToStored(file.Attributes)
                    .SetItems(
                        file.ObjectMetadata.RemoveRange(ObjectMetadata.BucketOnlyKeys)
                            .Where(one => Creator is null || one.Key != ObjectAttributes.ETag)
                    )
            ),
        };

    public Task WriteAsync(SyncEntry file, Stream bytes, CancellationToken cancel) =>
        _client.PutAsync(PathOfNew(file), bytes, OptionsFor(file), cancel: cancel);

    public async Task CreateAsync(SyncEntry entry, CancellationToken cancel)
    {
        var at = PathOfNew(entry);
        if (entry.IsDirectory && path == tree.Buckets)
        {
            await BucketDirectory.CreateBucketAsync(tree, at, entry, cancel);
            return;
        }

        IRequest Request(Head head) =>
            entry.Kind switch
            {
                LocalKind.Directory => new MakeDirectory(head, at, Parents: false, SyncEntry.UnfinishedMode)
                {
                    IsPosix = true,
                },
                LocalKind.Link => new MakeLink(head, at, entry.Target, Replace: false) { IsLiteral = true },
                _ => new TouchFile(head, at, Placed: true, Truncate: false)
                {
                    NewMode = 0,
                    Special = new((uint)entry.Kind << 12, entry.Device),
                },
            };

        await _client.AskAsync<IFinal>(Request, cancel);
    }

    public Task LinkAsync(string name, string first, CancellationToken cancel) =>
        _client.AskAsync<Done>(head => new MountProtocol.MakeHardLink(head, first, PathOf(name)), cancel);

    public async Task SetAsync(SyncEntry wanted, SyncEntry existing, CancellationToken cancel)
    {
        var at = PathOf(existing);
        var (attributes, before) = (
            StoredAttributes.ToStored(wanted.Attributes),
            StoredAttributes.ToStored(existing.Attributes)
        );
        if (wanted.Owner != existing.Owner)
            await _client.ChangeOwnerAsync(
                at,
                $"{wanted.Owner.Uid}",
                $"{wanted.Owner.Gid}",
                wanted.Kind == LocalKind.Link,
                cancel
            );
        foreach (var key in before.Keys.Except(attributes.Keys))
            await _client.RemoveAttributeAsync(at, key, cancel);
        if (attributes.Except(before).ToList() is [_, ..] changed)
            await _client.SetAttributesAsync(at, changed, cancel: cancel);
        if (
            wanted.Kind != LocalKind.Link
            && (
                wanted.Mode != existing.Mode
                || (wanted.Owner != existing.Owner && wanted.Mode > Modes.PermissionsAndSticky)
            )
        )
            await _client.AskAsync<Done>(
                head => new ChangeMode(head, at, wanted.Mode & Modes.PermissionsAndSticky)
                {
                    SetIds = (wanted.Mode & SetIds.Both) | SetIds.Exact,
                },
                cancel
            );
        if (wanted.Modified != existing.Modified)
            await _client.AskAsync<Done>(
                head => new MountProtocol.ChangeTimes(head, at, null, wanted.Modified),
                cancel
            );
    }

    public Task RenameAsync(string from, string to, CancellationToken cancel) =>
        _client.AskAsync<IFinal>(
            head => new Rename(head, PathOf(from), PathOf(to), Overwrite: true) { IsExact = true },
            cancel
        );

    public Task RemoveAsync(SyncEntry entry, CancellationToken cancel) =>
        entry.Kind == LocalKind.Directory
            ? _client.AskAsync<Done>(head => new RemoveDirectory(head, PathOf(entry)) { IsRecycled = true }, cancel)
            : _client.RemoveAsync(PathOf(entry), cancel: cancel);

    /// <summary>Does nothing, because each change is durable once it is acknowledged.</summary>
    public void Flush() { }

    public void Dispose() { }

    /// <summary>
    /// Drops the folders of a source that would be errors, but hold only the versions of deleted keys.
    /// </summary>
    private async Task<List<SyncEntry>> WithoutDeletedFoldersAsync(List<SyncEntry> entries, CancellationToken cancel)
    {
        var escaped = entries.Where(entry => entry.StoredName is not null).Select(entry => entry.Name).ToHashSet();
        foreach (
            var folder in entries.FindAll(entry =>
                entry is { IsDirectory: true, Failure: null } && escaped.Contains(entry.Name)
            )
        )
        {
            if (!await OpenFolder(folder).HasFilesAsync(cancel))
                entries.Remove(folder);
        }

        return entries;
    }

    private async Task<bool> HasFilesAsync(CancellationToken cancel)
    {
        foreach (var entry in await ListAsync(cancel))
        {
            if (!entry.IsDirectory || await OpenFolder(entry).HasFilesAsync(cancel))
                return true;
        }

        return false;
    }

    private string PathOf(SyncEntry entry) => PathOf(entry.StoredName ?? entry.Name);

    /// <summary>Rejects reserved names, some of which a node would accept and then hide.</summary>
    private string PathOfNew(SyncEntry entry) =>
        EntryRoles.OfName(entry.Name).IsListed()
            ? PathOf(entry.Name)
            : throw new EosException(Errno.Invalid, $"{PathOf(entry.Name)}: skipped because its name is reserved");

    private async Task<SyncEntry> DescribeAsync(Entry entry, CancellationToken cancel)
    {
        try
        {
            entry = await _client.StatForCopyAsync(PathOf(entry.Name), entry, cancel);
        }
        catch (EosException failure) when (failure.Why != Errno.NoNetwork)
        {
            return await DescribeAsync(entry with { IsDelegated = false }, cancel) with { Failure = failure };
        }

        var kind = entry.Kind switch
        {
            EntryKind.Directory => LocalKind.Directory,
            EntryKind.Link => LocalKind.Link,
            _ => entry.Special.Type == 0 ? LocalKind.File : (LocalKind)(entry.Special.Type >> Modes.TypeShift),
        };
        var (mode, owner, times, isExtended) = entry.Attributes;
        var described = new SyncEntry(
            EntryRoles.VisibleName(entry.Name),
            kind,
            kind == LocalKind.File ? entry.Size : 0,
            times.Modified,
            (mode & Modes.PermissionsAndSticky) | entry.SetIds,
            owner
        )
        {
            StoredName = EntryRoles.OfName(entry.Name).IsListed() ? null : entry.Name,
            IsOnlyOnTape = entry is { IsOnTape: true, Replicas: 0 },
            Target = entry.Target,
            Device = entry.Special.Device,
            Checksum = entry.Checksum,
            HardLinkId =
                kind == LocalKind.File && entry.OtherLinks > 0
                    ? (0, entry.Origin == default ? entry.Id : entry.Origin.Value)
                    : null,
        };
        try
        {
            var stored =
                isExtended && kind != LocalKind.Link
                    ? await _client.AttributesAsync(PathOf(entry.Name), cancel)
                    : NoOptions;
            var rules = new EosRules(await tree.WithLinkedAttributesAsync(stored, cancel), owner);
            var isPosix =
                stored.ContainsKey(AttributeKeys.Permissions)
                || (kind != LocalKind.Directory && self is { HasPosixRules: true });
            return described with
            {
                Attributes = StoredAttributes.FromStored(stored, mode),
                HasPosixRules = isPosix,
                IsPrivate = isPosix && kind != LocalKind.Link && PrivateEntries.IsPrivate(mode, stored),
                KeepsPermissions =
                    described.IsDirectory
                    && (
                        !isPosix
                        || path == tree.Buckets
                        || rules.EnforcesQuota
                        || tree.Homes.Contains(PathOf(entry.Name))
                    ),
                HasOtherReaders = rules.GrantRead || (described.IsDirectory && self is { IsSharedByBucket: true }),
                IsSharedByBucket = rules.BucketGrantsRead || self is { IsSharedByBucket: true },
                WideningReason = FindWideningOutside(described, rules, isPosix)
                    ?? await FindLinkWideningAsync(entry, cancel),
            };
        }
        catch (EosException failure) when (failure.Why != Errno.NoNetwork)
        {
            return described with { Failure = failure };
        }
    }

    /// <summary>Returns why a copy of a source's hard link would be less private than the link, or null.</summary>
    private async Task<string?> FindLinkWideningAsync(Entry entry, CancellationToken cancel)
    {
        var mayLeadElsewhere =
            entry is { IsSpread: true } or { Kind: EntryKind.File, SnapshotEpoch: > 0, OtherLinks: > 0 };
        if (!mayLeadElsewhere || tree.Buckets is not null)
            return null;

        var status = await _client.AskAsync<Status>(
            head => new Stat(head, PathOf(entry.Name)) { IsOfStored = true, ChecksLink = true },
            cancel
        );
        return status.IsProtectedLink ? "it is a hard link to a file that another directory protects" : null;
    }

    /// <summary>Returns why a copy outside Eos, where only modes and POSIX ACLs apply, would be less private.</summary>
    private string? FindWideningOutside(SyncEntry entry, EosRules rules, bool isPosix)
    {
        if (rules.DenyRead)
            return "its ACL has deny rules that a copy would lose";
        if (rules.BucketDeniesRead && (entry.Mode & Modes.GroupAndOthers) != 0)
            return "its bucket policy has deny rules that a copy would lose";

        // Any user who can enter a local directory can read its files as their modes allow.
        return !isPosix && entry.Kind == LocalKind.File && self?.GainsReadersBy(entry.Mode & (self.Mode << 2)) == true
            ? "its mode allows readers that its directory excludes"
            : null;
    }
}
