using System.Collections.Immutable;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Sync;

/// <summary>A directory in Eos, used as the source or target of a sync.</summary>
/// <param name="self">The directory's own entry, or null for the parent of the synced tree.</param>
internal sealed class EosDirectory(EosClient client, string path, Owner? creator, SyncEntry? self = null)
    : ISyncDirectory
{
    /// <summary>The prefix that replaces <c>user.</c> in attributes that would otherwise take effect in Eos.</summary>
    private const string ImportedPrefix = "user.imported.";

    private const uint ModeMask = 0x3ff,
        OwnerOnly = 0x1c0,
        GroupAndOthers = 0x3f,
        GroupRead = 0x20,
        OthersRead = 0x4;

    private static readonly string[] AclKeys = [AttributeKeys.SysAcl, AttributeKeys.UserAcl, AttributeKeys.OwnerAcl];

    public Owner? Creator => creator;

    public string PathOf(string name) => name.Length == 0 ? path : RemotePath.Join(path, name);

    public async Task<List<SyncEntry>> ListAsync(CancellationToken cancel)
    {
        var entries = new List<SyncEntry>();
        await foreach (
            var page in client
                .ListAsync(path, detailed: true, cancel)
                .Where(entry => EntryRoles.OfName(entry.Name).IsListed())
                .Chunk(32)
        )
            entries.AddRange(await Task.WhenAll(page.Select(entry => DescribeAsync(entry, cancel))));
        return entries;
    }

    public async Task<SyncEntry?> DescribeAsync(string name, CancellationToken cancel) =>
        await client.AskAsync<IFinal>(
            head => new MountProtocol.Look(head, PathOf(name), default),
            cancel,
            Errno.NoEntry
        )
            is Status found
            ? await DescribeAsync(found.Entry with { Name = name }, cancel)
            : null;

    public ISyncDirectory Open(SyncEntry directory) =>
        new EosDirectory(client, PathOf(directory.Name), creator, directory);

    public async Task<Stream> ReadAsync(SyncEntry file, CancellationToken cancel)
    {
        var bytes = file.Size == 0 ? Stream.Null : await client.OpenReadAsync(PathOf(file.Name), cancel);
        if (
            await DescribeAsync(file.Name, cancel) is { } now
            && (now.Size, now.Modified, now.Checksum) == (file.Size, file.Modified, file.Checksum)
        )
            return bytes;

        await bytes.DisposeAsync();
        throw new EosException(Errno.TryAgain, $"{PathOf(file.Name)}: has changed while it was copied");
    }

    /// <summary>Returns the properties to store. A directory with EOS permissions keeps its owner and mode.</summary>
    public SyncEntry Adapt(SyncEntry wanted, SyncEntry? existing) =>
        wanted.Kind switch
        {
            LocalKind.Directory when existing is { HasPosixRules: false } => existing with
            {
                Modified = wanted.Modified,
            },
            LocalKind.File => wanted with { HasPosixRules = FileImport.NeedsOwnMode(wanted.Mode, wanted.Attributes) },
            _ => wanted,
        };

    public string? FindWidening(SyncEntry entry)
    {
        const uint readers = GroupRead | OthersRead;
        var (isDirectory, allowed) = (entry.Kind == LocalKind.Directory, entry.Mode & readers);
        if (
            self is null
            || entry.HasDefaultOwnership
            || (!isDirectory && (entry.Kind != LocalKind.File || (entry.Mode & GroupAndOthers) == 0))
        )
            return null;
        if (self.HasOtherReaders && (allowed != readers || entry.Attributes.ContainsKey(PosixAcl.AccessKey)))
            return $"the ACL of {path} would let other users read it";
        var ignoresMode = isDirectory || !FileImport.NeedsOwnMode(entry.Mode, entry.Attributes);
        return !self.HasPosixRules && ignoresMode && (self.Mode & readers & ~allowed) > 0
            ? $"the mode of {path} would let other users read it"
            : null;
    }

    public async Task WriteAsync(SyncEntry file, Stream bytes, CancellationToken cancel)
    {
        var at = PathOf(file.Name);
        if (!EntryRoles.OfName(file.Name).IsListed()) // An upload would accept some reserved names and hide the file.
            throw new EosException(Errno.Invalid, $"{at}: skipped because its name is reserved");

        var ofObject = (bytes as IObjectStream)?.Attributes ?? NoOptions;
        var options = new PutOptions(file.Size)
        {
            Import = new FileImport(
                creator is null ? file.Owner : null,
                file.Mode,
                file.Modified,
                ToStored(file.Attributes)
                    .SetItems(ofObject.Where(one => creator is null || one.Key != ObjectAttributes.ETag))
            ),
        };
        if (file.Size is 0 or > SmallBytes)
        {
            await client.PutAsync(at, bytes, options, cancel: cancel);
            return;
        }

        var all = new byte[file.Size];
        await bytes.ReadExactlyAsync(all, cancel);
        try
        {
            if (
                await client.AskAsync<IFinal>(head => options.ToRequest(head, at) with { Bytes = all }, cancel)
                is Redirect elsewhere
            )
                await client.DataPorts.PutAsync(elsewhere, new MemoryStream(all), file.Size, null, cancel);
        }
        catch (Exception failure)
            when (failure is TransferFault or EosException { Why: Errno.TryAgain or Errno.InputOutput or Errno.NoSpace }
            )
        {
            // This call tries other data servers.
            await client.PutAsync(at, new MemoryStream(all), options, cancel: cancel);
        }
    }

    public async Task CreateAsync(SyncEntry entry, CancellationToken cancel)
    {
        var at = PathOf(entry.Name);
        IRequest Request(Head head) =>
            entry.Kind switch
            {
                LocalKind.Directory => new MakeDirectory(head, at, Parents: false, OwnerOnly) { IsPosix = true },
                LocalKind.Link => new MakeLink(head, at, entry.Target, Replace: false) { IsLiteral = true },
                _ => new TouchFile(head, at, Placed: true, Truncate: false)
                {
                    NewMode = 0,
                    Special = new((uint)entry.Kind << 12, entry.Device),
                },
            };

        await client.AskAsync<IFinal>(Request, cancel);
    }

    public Task LinkAsync(string name, string first, CancellationToken cancel) =>
        client.AskAsync<Done>(head => new MountProtocol.MakeHardLink(head, first, PathOf(name)), cancel);

    public async Task SetAsync(SyncEntry wanted, SyncEntry existing, CancellationToken cancel)
    {
        var at = PathOf(wanted.Name);
        var (attributes, before) = (ToStored(wanted.Attributes), ToStored(existing.Attributes));
        if (wanted.Owner != existing.Owner)
            await client.ChangeOwnerAsync(
                at,
                $"{wanted.Owner.Uid}",
                $"{wanted.Owner.Gid}",
                wanted.Kind == LocalKind.Link,
                cancel
            );
        foreach (var key in before.Keys.Except(attributes.Keys))
            await client.RemoveAttributeAsync(at, key, cancel);
        if (attributes.Except(before).ToList() is [_, ..] changed)
            await client.SetAttributesAsync(at, changed, cancel: cancel);
        if (
            wanted.Kind != LocalKind.Link
            && (wanted.Mode != existing.Mode || (wanted.Owner != existing.Owner && wanted.Mode > ModeMask))
        )
            await client.AskAsync<Done>(
                head => new ChangeMode(head, at, wanted.Mode & ModeMask)
                {
                    SetIds = (wanted.Mode & SetIds.Both) | SetIds.Exact,
                },
                cancel
            );
        if (wanted.Modified != existing.Modified)
            await client.AskAsync<Done>(head => new MountProtocol.ChangeTimes(head, at, null, wanted.Modified), cancel);
    }

    public Task RemoveAsync(SyncEntry entry, CancellationToken cancel) =>
        entry.Kind == LocalKind.Directory
            ? client.AskAsync<Done>(head => new RemoveDirectory(head, PathOf(entry.Name)) { IsRecycled = true }, cancel)
            : client.RemoveAsync(PathOf(entry.Name), cancel: cancel);

    /// <summary>Does nothing, because each change is durable once it is acknowledged.</summary>
    public void Flush() { }

    public void Dispose() { }

    private static ImmutableSortedDictionary<string, string> ToStored(
        ImmutableSortedDictionary<string, string> attributes
    ) =>
        NoOptions.AddRange(
            attributes.Select(one =>
                KeyValuePair.Create(
                    PosixAcl.IsKey(one.Key)
                    || (AttributeKeys.IsPlain(one.Key) && !one.Key.StartsWith(ImportedPrefix, StringComparison.Ordinal))
                        ? one.Key
                        : ImportedPrefix + one.Key["user.".Length..],
                    one.Value
                )
            )
        );

    private static ImmutableSortedDictionary<string, string> FromStored(
        ImmutableSortedDictionary<string, string> stored,
        uint mode
    )
    {
        var attributes = NoOptions.SetItems(
            from one in stored
            where one.Key == PosixAcl.DefaultKey || AttributeKeys.IsPlain(one.Key)
            select KeyValuePair.Create(
                one.Key.StartsWith(ImportedPrefix, StringComparison.Ordinal)
                    ? $"user.{one.Key[ImportedPrefix.Length..]}"
                    : one.Key,
                one.Value
            )
        );
        return PosixAcl.Of(stored, mode) is { } acl ? attributes.Add(PosixAcl.AccessKey, $"{acl}") : attributes;
    }

    private async Task<SyncEntry> DescribeAsync(Entry entry, CancellationToken cancel)
    {
        var kind = entry.Kind switch
        {
            EntryKind.Directory => LocalKind.Directory,
            EntryKind.Link => LocalKind.Link,
            _ => entry.Special.Type == 0 ? LocalKind.File : (LocalKind)(entry.Special.Type >> 12),
        };
        var (mode, owner, times, isExtended) = entry.Attributes;
        var described = new SyncEntry(
            entry.Name,
            kind,
            kind == LocalKind.File ? entry.Size : 0,
            times.Modified,
            (mode & ModeMask) | entry.SetIds,
            owner
        )
        {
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
                    ? await client.AttributesAsync(PathOf(entry.Name), cancel)
                    : NoOptions;
            var isPosix =
                stored.ContainsKey(AttributeKeys.Permissions)
                || (kind != LocalKind.Directory && self is { HasPosixRules: true });
            return described with
            {
                Attributes = FromStored(stored, mode),
                HasPosixRules = isPosix,
                HasOtherReaders = AclKeys
                    .SelectMany(key => stored.GetValueOrDefault(key, "").Split(','))
                    .Any(rule => GrantsRead(rule) && !rule.StartsWith($"u:{owner.Uid}:", StringComparison.Ordinal)),
                WideningReason = FindWideningOutside(described, stored, isPosix),
            };
        }
        catch (EosException failure) when (failure.Why != Errno.NoNetwork)
        {
            return described with { Failure = failure };
        }
    }

    private static bool GrantsRead(string rule) =>
        rule.Split(':')[^1].Replace("!r", "", StringComparison.Ordinal).Contains('r', StringComparison.Ordinal);

    /// <summary>Returns why a copy outside Eos, where only modes and POSIX ACLs apply, would be less private.</summary>
    private string? FindWideningOutside(SyncEntry entry, ImmutableSortedDictionary<string, string> stored, bool isPosix)
    {
        if (
            AclKeys.Any(key =>
                stored.GetValueOrDefault(key, "").Contains("!r", StringComparison.Ordinal)
                || stored.GetValueOrDefault(key, "").Contains("!x", StringComparison.Ordinal)
            )
        )
            return "its ACL has deny rules that a copy would lose";

        // Any user who can enter a local directory can read its files as their modes allow.
        var entering = (self?.Mode ?? 0) << 2;
        return
            !isPosix
            && entry.Kind == LocalKind.File
            && (entry.Mode & entering & ~self?.Mode & (GroupRead | OthersRead)) > 0
            ? "its mode allows readers that its directory excludes"
            : null;
    }
}
