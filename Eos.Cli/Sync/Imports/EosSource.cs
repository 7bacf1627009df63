using System.Collections.Concurrent;
using Eos.Api;
using Eos.Cli.Copying;
using Eos.Kernel;
using Attributes = System.Collections.Immutable.ImmutableSortedDictionary<string, string>;

namespace Eos.Cli.Sync;

/// <summary>An entry of EOS with the mode and the attributes that apply to it, not those that it stores.</summary>
internal sealed record EffectiveEntry(SyncEntry Entry)
{
    /// <summary>The names in a directory.</summary>
    public List<string> Names { get; init; } = [];

    public bool IsHardLink { get; init; }

    /// <summary>Whether the entry is a hard link to a file that has another name too.</summary>
    public bool HasOtherNames { get; init; }

    /// <summary>The reason why the entry's permissions cannot be copied, or null if they can.</summary>
    public string? ClosingReason { get; init; }
}

/// <summary>Reads the entries of a tree of CERN's EOS for an import. Safe for concurrent use.</summary>
internal sealed class EosSource(EosCommands commands, CancellationToken cancel)
{
    private const int MaxLinkHops = 8;

    /// <summary>The key with which a server disguises a file on its disks. It is useless elsewhere.</summary>
    private const string ObfuscationKey = "user.obfuscate.key";

    /// <summary>The mode that EOS shows for a file that has no flags.</summary>
    private static readonly uint DefaultFileMode = Modes.Parse("644");

    private readonly ConcurrentDictionary<string, Task<StoredDirectory?>> _linked = [];

    /// <summary>The ACL that the space gives to each file without one of its own, or null until it is known.</summary>
    private volatile string? _aclOfFiles;

    /// <summary>The server's host and port.</summary>
    public string Address => commands.Server.Host.Split('@')[^1];

    /// <summary>Returns the bits that a directory's <c>sys.mask</c> leaves. EOS ignores an invalid one.</summary>
    public static uint MaskOf(Attributes attributes) =>
        attributes.GetValueOrDefault(EosAccessMap.MaskKey)?.Trim() is { Length: > 0 and <= 10 } text
        && text.All(digit => digit is >= '0' and <= '7')
            ? Convert.ToUInt32(text, 8) | ~Modes.Permissions
            : uint.MaxValue;

    /// <summary>Reads what <c>stat</c> shows as a directory. In Eos itself, that can be a symbolic link.</summary>
    public async Task<EffectiveEntry> ReadDirectoryAsync(string path)
    {
        var (record, listed, names) = await ReadStoredAsync(path);
        if (!record.IsDirectory)
            return new(record with { Attributes = record.Attributes.Clear() });

        var own = new StoredDirectory(record, listed, []);
        var linked = record.Attributes.TryGetValue(AttributeKeys.Link, out var link)
            ? await _linked.GetOrAdd(link, FindLinkedAsync)
            : null;
        var stored = (linked?.Record.Attributes.SetItems(record.Attributes) ?? record.Attributes).Remove(
            AttributeKeys.Link
        );
        var acl = FindAcl(stored, linked is null ? [own] : [own, linked]);
        var attributes = stored.SetItems(
            listed.Where(one =>
                !one.Key.StartsWith(AttributeListing.LinkedPrefix, StringComparison.Ordinal)
                && one.Key != AttributeKeys.Link
                && (!stored.ContainsKey(one.Key) || EosAccessMap.IsAboutAccess(one.Key))
            )
        );
        var entry = record with
        {
            Mode = record.Mode & MaskOf(stored) & MaskOf(listed),
            Attributes = WithAcl(attributes, acl ?? AclOf(stored)),
        };
        return new(entry)
        {
            Names = names,
            ClosingReason = acl is null ? "EOS does not show how its linked ACL and that of its space combine" : null,
        };
    }

    /// <summary>Returns the directories above a path, without listing them. Symbolic links are resolved.</summary>
    public static async Task<List<SyncEntry>> ListAncestorsAsync(EosCommands commands, string path)
    {
        var (probe, ancestors) = (new EosProbe(commands), new List<SyncEntry>());
        var real = (await commands.DescribeBrieflyAsync(path)).Path;
        foreach (var ancestor in RemotePath.Ancestors(real.StartsWith('/') ? real : path))
        {
            if (await probe.FindAsync(ancestor) is not { Entry.IsDirectory: true } found)
                continue;
            var entry = await probe.WithAttributesAsync(ancestor, found);
            ancestors.Add(entry with { Mode = entry.Mode & MaskOf(entry.Attributes) });
        }

        return ancestors;
    }

    /// <summary>Reads a file, a hard link or a symbolic link.</summary>
    public async Task<EffectiveEntry> ReadFileAsync(string path, SyncEntry parent)
    {
        var named = await commands.DescribeFullyAsync(path);
        if (named.Entry.IsDirectory)
            throw new EosException(Errno.TryAgain, $"{commands.Server.UrlOf(path)}: has changed while it was copied");

        var file = named.LinkedFile is { } address ? await FollowAsync(path, address) : named;
        var entry = file.Entry with { Name = RemotePath.Name(path) };
        if (entry.Kind == LocalKind.Link)
            return new(
                entry with
                {
                    Target = await ReadTargetAsync(path, entry),
                    Attributes = entry.Attributes.Clear(),
                }
            );

        var isHardLink = named.LinkedFile is not null;
        var attributes = await ReadAttributesAsync(isHardLink ? file.Address : path, file, parent);
        var isPosix = PrivateEntries.HasOwnMode(parent.Attributes, attributes);
        var isOnlyName =
            file.Entry.Name.StartsWith(EosNames.Unnamed, StringComparison.Ordinal)
            && attributes.GetValueOrDefault("sys.eos.nlink") == "1";
        return new(
            entry with
            {
                Mode = entry.Mode == 0 && !isPosix ? DefaultFileMode : entry.Mode,
                Attributes = attributes,
            }
        )
        {
            IsHardLink = isHardLink,
            HasOtherNames = isHardLink && !isOnlyName,
            ClosingReason =
                isHardLink && RemotePath.Parent(file.Path) != RemotePath.Parent(named.Path)
                    ? "it is a hard link to a file that another directory protects"
                    : null,
        };
    }

    /// <summary>Opens a file. The stream fails before its end if the data does not match the entry.</summary>
    public async Task<Stream> OpenAsync(string path, EffectiveEntry file)
    {
        var folder = new XRootDDirectory(commands.Server, RemotePath.Parent(path), null);

        // XRootD reports times in whole seconds, and for a hard link those of the file on a data server.
        var entry = file.Entry with { Modified = new(file.Entry.Modified.Seconds * 1_000_000_000) };
        if (file.IsHardLink && await folder.DescribeAsync(entry.Name, cancel) is { } opened)
            entry = entry with { Modified = opened.Modified };
        return await folder.ReadAsync(entry, cancel);
    }

    private static string AclOf(Attributes attributes) => attributes.GetValueOrDefault(AttributeKeys.SysAcl, "");

    private static Attributes WithAcl(Attributes attributes, string acl) =>
        acl.Length == 0 ? attributes.Remove(AttributeKeys.SysAcl) : attributes.SetItem(AttributeKeys.SysAcl, acl);

    /// <summary>
    /// Returns a directory's ACL together with that of its space, or null if it is unknown. <c>attr ls</c> applies the
    /// space before the link, and an access check after it. A listing is therefore right only for a directory that
    /// stores both the ACL and the name of the space itself.
    /// </summary>
    /// <param name="stored">The directory's own and linked attributes.</param>
    /// <param name="layers">The directory, and then the one that it links to.</param>
    private static string? FindAcl(Attributes stored, StoredDirectory[] layers)
    {
        var inSpace = Array.FindAll(layers, one => SpaceOf(one.Record.Attributes) == SpaceOf(stored));
        if (Array.Find(inSpace, one => AclOf(one.Record.Attributes) == AclOf(stored)) is { } same)
            return AclOf(same.Listed);
        return inSpace.Any(one => AclOf(one.Listed) == AclOf(one.Record.Attributes)) ? AclOf(stored) : null;

        static string SpaceOf(Attributes attributes) => attributes.GetValueOrDefault(EosCommands.SpaceKey, "default");
    }

    /// <summary>A directory listing splits a name at a line break, and JSON garbles one that has the seal.</summary>
    private static List<string> Merge(List<string> listed, IReadOnlyList<string> described)
    {
        var pieces = described.Where(name => name.Contains('\n')).SelectMany(name => name.Split('\n'));
        var exact = listed.Except(pieces.Except(described)).ToList();
        return [.. exact.Union(described.Except(exact.Select(EosCommands.Unseal)))];
    }

    /// <summary>Prefers the listed form of a value in which JSON may have turned the seal into an ampersand.</summary>
    private static Attributes WithExactValues(Attributes stored, Attributes listed) =>
        stored.SetItems(listed.Where(one => stored.GetValueOrDefault(one.Key) == EosCommands.Unseal(one.Value)));

    private async Task<StoredDirectory> ReadStoredAsync(string path)
    {
        var names = await commands.ListAsync(path);
        var brief = names.Count > EosCommands.MaxJsonEntries ? await commands.DescribeBrieflyAsync(path) : null;
        var isLarge = brief is { Entry.IsDirectory: true };
        var found = isLarge ? brief! : await commands.DescribeFullyAsync(path);
        if (!found.Entry.IsDirectory)
            return new(found.Entry, found.Entry.Attributes, []);

        var listed = await commands.ListAttributesAsync(path, found);
        if (!isLarge)
            return new(
                found.Entry with
                {
                    Attributes = WithExactValues(found.Entry.Attributes, listed),
                },
                listed,
                Merge(names, found.Names)
            );

        // A key is listed as linked only if the directory lacks it, so a value of that key is the space's.
        var linkedKeys = listed.Keys.Where(key =>
            key.StartsWith(AttributeListing.LinkedPrefix, StringComparison.Ordinal)
        );
        var own = listed.RemoveRange(
            linkedKeys.SelectMany(key => new[] { key, $"sys.{key[AttributeListing.LinkedPrefix.Length..]}" })
        );
        return new(found.Entry with { Attributes = own }, listed, names);
    }

    /// <summary>Returns null if the link leads to no directory, in which case it has no effect.</summary>
    private async Task<StoredDirectory?> FindLinkedAsync(string path)
    {
        try
        {
            for (var hops = 0; hops < MaxLinkHops && path.StartsWith('/'); hops++)
            {
                var found = (await commands.DescribeBrieflyAsync(path)).Entry;
                if (found.Kind != LocalKind.Link)
                    return found.IsDirectory ? await ReadStoredAsync(path) with { Names = [] } : null;
                path = RemotePath.Resolve(RemotePath.Parent(path), found.Target);
            }

            return null;
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return null;
        }
    }

    private async Task<SourceEntry> FollowAsync(string path, string address)
    {
        try
        {
            return await commands.DescribeFullyAsync(address);
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            throw new EosException(
                Errno.NoEntry,
                $"{commands.Server.UrlOf(path)}: is a hard link to a file that no longer exists"
            );
        }
    }

    private async Task<string> ReadTargetAsync(string path, SyncEntry link) =>
        link.Target.Contains('&')
        && (await commands.DescribeBrieflyAsync(path)).Entry.Target is var exact
        && EosCommands.Unseal(exact) == link.Target
            ? exact
            : link.Target;

    /// <summary>EOS applies the ACL of a space to files too, in addition to the rules of their directory.</summary>
    private async Task<Attributes> ReadAttributesAsync(string address, SourceEntry file, SyncEntry parent)
    {
        var stored = file.Entry.Attributes.Remove(ObfuscationKey);
        var isPlain = !stored.Any(one =>
            EosAccessMap.AclKeys.Contains(one.Key) || one.Key is EosCommands.SpaceKey || one.Value.Contains('&')
        );
        var acl = isPlain ? _aclOfFiles : null;
        if (acl is null)
        {
            var listed = await commands.ListAttributesAsync(address, file);
            stored = WithExactValues(stored, listed).SetItems(listed.Where(one => one.Key == EosAccessMap.EvaluateKey));
            acl = AclOf(listed);
            if (isPlain)
                _aclOfFiles = acl;
        }

        if (stored.TryGetValue(AttributeKeys.Link, out var link))
        {
            var linked = await _linked.GetOrAdd(link, FindLinkedAsync);
            stored = (linked?.Record.Attributes.SetItems(stored) ?? stored).Remove(AttributeKeys.Link);
            acl = string.Join(
                ',',
                $"{AclOf(stored)},{acl}".Split(',', StringSplitOptions.RemoveEmptyEntries).Distinct()
            );
        }

        return acl == AclOf(stored)
            ? stored
            : WithAcl(stored, string.Join(',', acl.Split(',').Except(AclOf(parent.Attributes).Split(','))));
    }

    /// <param name="Record">The entry with the attributes that it stores itself.</param>
    /// <param name="Listed">The output of <c>attr ls</c>.</param>
    private sealed record StoredDirectory(SyncEntry Record, Attributes Listed, List<string> Names);
}
