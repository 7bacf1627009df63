using System.Buffers.Binary;
using System.Security.Cryptography;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>An entry of a <see cref="BackupView"/>.</summary>
/// <param name="Name">The name that the backup program sees.</param>
internal sealed record BackupNode(BackupNode? Parent, string Name, BackupItem Item)
{
    /// <summary>For a directory of the instance, the access that the directories above it give.</summary>
    public BackupAncestry Above { get; init; } = BackupAncestry.None;

    /// <summary>The contents of a file that the view has generated, or null.</summary>
    public byte[]? Generated { get; init; }

    /// <summary>The entries of a directory above the instance's top, or null.</summary>
    public Func<BackupNode, BackupNode[]>? FixedEntries { get; init; }

    public string Path =>
        Parent is null ? "" : $"{Parent.Path}/{(Item.Entry.IsDirectory ? Item.Entry.Name : Item.Entry.VisibleName)}";
}

/// <summary>
/// Presents an instance to a backup program, such as restic, as plain directories and files. Each directory has a
/// manifest with the permissions, attributes and real names. The view records which entries the backup program skips
/// or fails to read, so that the command can report them. Not thread-safe.
/// </summary>
/// <param name="lacks">Receives the path of each entry whose contents the backup lacks, and the reason.</param>
internal sealed class BackupView(BackupReader reader, BackupScope scope, byte[] accounts, Action<string, string> lacks)
{
    /// <summary>The number of listings that stay cached, besides those of the directories above the latest.</summary>
    private const int MaxListings = 64;

    private const ulong DirectoryBit = 1UL << 62,
        GeneratedBit = 1UL << 63;

    private readonly OrderedDictionary<ulong, Task<OrderedDictionary<string, BackupNode>>> _listings = [];

    /// <summary>The directories that the program has not listed, and the files that it has not looked up.</summary>
    private readonly Dictionary<(ulong Directory, string Name), BackupNode> _skipped = [];
    private readonly HashSet<ulong> _listed = [];
    private bool _hasSeenAccounts;

    /// <summary>The first error that the program has got, or null.</summary>
    public string? Failure { get; private set; }

    /// <summary>Whether the program has listed the instance's top directory.</summary>
    public bool WasRead => _listed.Contains(scope.Top);

    /// <summary>The paths of the entries that the program has listed, but left out.</summary>
    public IEnumerable<string> Skipped => _skipped.Values.Select(node => node.Path).Order(StringComparer.Ordinal);

    /// <summary>The path of a file that the program has left out although a restore needs it, or null.</summary>
    public string? SkippedRecord =>
        _hasSeenAccounts
            ? _skipped.Values.FirstOrDefault(node => node.Generated is not null)?.Path
            : BackupNames.Accounts;

    public BackupNode Root =>
        field ??= Fixed(null, "", root =>
            [Generate(root, BackupNames.Accounts, accounts, 0), Fixed(root, "eos", eos => [TopIn(eos)])]
        );

    /// <summary>Returns a number that changes with a generated file, and is the same for a file's hard links.</summary>
    public static ulong InodeOf(BackupItem item) => item.Entry.IsDirectory ? item.Id | DirectoryBit : item.Id;

    /// <summary>Returns the entries of a directory by name.</summary>
    public async Task<OrderedDictionary<string, BackupNode>> ListAsync(BackupNode directory)
    {
        if (directory.FixedEntries is { } entries)
            return ByName(entries(directory));

        var id = directory.Item.Id;
        if (!_listings.TryGetValue(id, out var listing) || listing.IsFaulted)
        {
            _listings[id] = listing = ReadAsync(directory);
            Evict(directory);
        }

        return await listing;
    }

    /// <summary>Returns an entry, or null. A program looks up each file that it keeps, changed or not.</summary>
    public async Task<BackupNode?> LookUpAsync(BackupNode directory, string name)
    {
        if (!(await ListAsync(directory)).TryGetValue(name, out var node))
            return null;
        _hasSeenAccounts |= directory.Parent is null && name == BackupNames.Accounts;
        if (!node.Item.Entry.IsDirectory)
            _skipped.Remove((directory.Item.Id, name));
        return node;
    }

    public async Task<Stream> OpenAsync(BackupNode file) =>
        file.Generated is { } bytes ? new MemoryStream(bytes, writable: false)
        : file.Item.Entry.Size == 0 ? Stream.Null
        : await reader.OpenAsync(file.Item, default);

    /// <summary>Records an error that the program gets, so that the backup fails even if it is ignored.</summary>
    public void RecordFailure(BackupNode? node, Exception failure) =>
        Failure ??= $"{node?.Path}: {ErrorText.Of(failure)}";

    private static OrderedDictionary<string, BackupNode> ByName(IEnumerable<BackupNode> nodes) =>
        new(nodes.Select(node => KeyValuePair.Create(node.Name, node)));

    private static BackupNode Fixed(BackupNode? parent, string name, Func<BackupNode, BackupNode[]> entries) =>
        new(parent, name, new(new(name, Modes.DirectoryType), GeneratedBit | (uint)name.Length, 0))
        {
            FixedEntries = entries,
        };

    /// <summary>Backup programs notice a change by the inode or by the time, so both follow the contents.</summary>
    private static BackupNode Generate(BackupNode parent, string name, byte[] bytes, long changed)
    {
        var digest = BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(bytes));
        var time = (new Instant(changed).Seconds * 1_000_000_000) + (long)(digest % 1_000_000_000);
        var entry = new BackupEntry(name, Modes.FileType) { Size = (ulong)bytes.Length, Modified = time };
        return new(parent, name, new(entry, digest | GeneratedBit, time)) { Generated = bytes };
    }

    private BackupNode TopIn(BackupNode eos)
    {
        var name = scope.Path[(scope.Path.LastIndexOf('/') + 1)..];
        var snapshots = scope.Trees.Where(tree => tree.Epoch > 0).ToDictionary(tree => tree.Mark, tree => tree.Epoch);
        var query = new BackupQuery(scope.Top) { Snapshots = snapshots };
        return new(eos, name, new(new(name, Modes.DirectoryType), scope.Top, 0) { Query = query });
    }

    private async Task<OrderedDictionary<string, BackupNode>> ReadAsync(BackupNode directory)
    {
        var id = directory.Item.Id;
        var listing = await reader.ListAsync(
            directory.Item.Query!,
            directory.Item.Entry.Name,
            directory.Above,
            default
        );
        listing.Items.RemoveAll(item => id == scope.Top && item.Entry.Name == BackupReader.Proc);

        var above = listing.Directory.Through;
        var nodes = listing.Items.ConvertAll(item => new BackupNode(directory, item.Entry.StoredName, item)
        {
            Above = above,
        });
        var changed = listing.Items.Select(item => item.Changed).Append(listing.Directory.Self.Modified).Max();
        var manifest = Generate(directory, BackupNames.Manifest, BackupManifest.Write(listing), changed);
        if (_listed.Add(id))
            RecordFirstListing(directory, listing.Directory.Self, [manifest, .. nodes]);
        return ByName([manifest, .. nodes.Where(node => node.Item.Entry.IsStored)]);
    }

    private void RecordFirstListing(BackupNode directory, BackupEntry self, List<BackupNode> nodes)
    {
        _skipped.Remove((directory.Parent!.Item.Id, directory.Name));
        if (self.Lacking is { } excluded)
            lacks(directory.Path, excluded);
        foreach (var node in nodes)
        {
            if (node.Item.Entry.Lacking is { } reason)
                lacks($"{directory.Path}/{node.Item.Entry.Name}", reason);
            else if (node.Item.Entry.IsDirectory ? !_listed.Contains(node.Item.Id) : node.Item.Entry.IsStored)
                _skipped[(directory.Item.Id, node.Name)] = node;
        }
    }

    /// <summary>A walk returns to the directories above, so their listings stay.</summary>
    private void Evict(BackupNode latest)
    {
        var kept = new HashSet<ulong>();
        for (var at = latest; at is not null; at = at.Parent)
            kept.Add(at.Item.Id);
        foreach (var id in _listings.Keys.Where(id => !kept.Contains(id)).SkipLast(MaxListings).ToList())
            _listings.Remove(id);
    }
}
