using System.Collections.Immutable;
using Akka.Actor;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Kv.SystemProtocol;
using Page = Eos.Namespace.DirectoryProtocol.Page;

namespace Eos.Operations;

/// <summary>One page of a walk. Never serialized.</summary>
/// <param name="Next">The cursor of the next page, or null if this is the last page.</param>
internal sealed record WalkPage(OpId Op, ILookup<WalkTarget, SourceItem> Items, byte[]? Next)
    : IFinal,
        INoSerializationVerificationNeeded;

/// <summary>Reads one page of the walk through all directories as root, for several targets at once.</summary>
/// <param name="until">A position that the page must not pass, or null.</param>
internal sealed class WalkReader(
    IReadOnlySet<WalkTarget> targets,
    WalkPosition after,
    WalkPosition? until,
    Head head,
    OperationFacts facts
) : Operation(head, RecycleBin.Keeper, facts)
{
    /// <summary>The number of directories, and of entries, after which a page ends.</summary>
    private const int MaxDirectories = 256,
        MaxEntries = 1000;

    /// <summary>The max number of directories that are read at a time.</summary>
    private const int MaxWidth = 16;

    private readonly List<(WalkTarget Target, SourceItem Item)> _items = [];
    private int _entries;

    /// <summary>Whether directories without rules are read in full. Otherwise their records are enough.</summary>
    private bool ReadsAllEntries => targets.Any(target => target != WalkTarget.Rules);

    protected override async Task<IFinal> RunAsync()
    {
        var next = await WalkAsync();
        return new WalkPage(Op, _items.ToLookup(one => one.Target, one => one.Item), next?.ToCursor());
    }

    /// <returns>The position to continue after, or null at the end of the walk.</returns>
    private async Task<WalkPosition?> WalkAsync()
    {
        var (directories, end) = await ListDirectoriesAsync();

        // A page may end in a large directory, which wastes the reads after it. So the width begins at one.
        for (var width = 1; directories.Count > 0; width = Math.Min(2 * width, MaxWidth))
        {
            var batch = directories[..Math.Min(width, directories.Count)];
            directories.RemoveRange(0, batch.Count);
            var limit = ReadsAllEntries ? EntryPages.MaxEntries : 1u;
            var replies = await AskAllAsync(batch.Select(directory => Peek(directory, StartOf(directory), limit)));
            foreach (var (directory, reply) in batch.Zip(replies))
            {
                if (await ReadDirectoryAsync(directory, reply) is { } name)
                    return new(directory, name);
            }

            if (_entries >= MaxEntries && directories.Count > 0)
                return new(batch[^1], "");
        }

        return end;
    }

    /// <returns>Also the position after these directories, or null if they are the last ones.</returns>
    private async Task<(List<DirectoryId> Directories, WalkPosition? End)> ListDirectoriesAsync()
    {
        var first = after == WalkPosition.Start ? DirectoryId.Root : after.Directory;
        var rows = await Context.ReadRowsAsync(
            NamespaceIndex.Directories,
            default,
            NamespaceIndex.Key(first),
            MaxDirectories
        );
        var directories = rows?.Rows.Select(row => NamespaceIndex.DirectoryOf(row.Key.Span)).ToList() ?? [];
        if (after == WalkPosition.Start || after.Name.Length > 0)
            directories.Insert(0, first);

        WalkPosition? end = rows is { More: true } ? new(directories[^1], "") : null;
        return until is { } limit && !(end?.CompareTo(limit) < 0)
            ? (directories.FindAll(directory => directory.Value <= limit.Directory.Value), limit)
            : (directories, end);
    }

    private string StartOf(DirectoryId directory) => directory == after.Directory ? after.Name : "";

    private DirectoryProtocol.Peek Peek(DirectoryId directory, string name, uint limit = EntryPages.MaxEntries) =>
        new(directory, Facts.NewOp(), name, limit);

    /// <returns>The name to continue after, or null if the directory is finished.</returns>
    private async Task<string?> ReadDirectoryAsync(DirectoryId directory, DirectoryProtocol.IReply? first)
    {
        var page = first as Page;
        var walked = targets.Contains(WalkTarget.Rules) ? await DescribeAsync(directory, first) : null;
        if (StartOf(directory).Length == 0)
            await AddDirectoryAsync(page?.Self, walked);
        if (walked is null && !ReadsAllEntries)
            return null;

        var before = _entries;
        while (page is not null)
        {
            foreach (var entry in page.Entries)
            {
                if (until is { } limit && new WalkPosition(directory, entry.Name).CompareTo(limit) > 0)
                    return limit.Name;
                await AddEntryAsync(directory, entry, walked);
            }

            if (page.NextCursor() is not { } name)
                break;
            if (_entries - before >= MaxEntries)
                return name;
            page = await AskAsync(Peek(directory, name)) as Page;
        }

        return null;
    }

    private async Task AddDirectoryAsync(DirectoryRecord? record, WalkedDirectory? walked)
    {
        if (walked is not null)
            _items.Add((WalkTarget.Rules, new(default, walked.Record.Id, null) { Walked = walked }));
        if (record is not null && record.Attributes.ContainsKey(ObjectAttributes.Lifecycle))
            await AddIfMissingAsync(NamespaceIndex.Lifecycle, NamespaceIndex.Key(record.Id), []);
        foreach (var key in record is null ? [] : GranteeIndex.KeysOf(record))
            await AddIfMissingAsync(GranteeIndex.Name, key, []);
    }

    private async Task AddEntryAsync(DirectoryId directory, DirectoryEntry entry, WalkedDirectory? walked)
    {
        _entries++;
        if (entry is FileEntry file)
        {
            var item = new SourceItem(file.File.Id, directory, file) { Walked = walked };
            _items.Add((WalkTarget.Files, item));
            if (walked is not null)
                _items.Add((WalkTarget.Rules, item));
        }

        if (UploadIndex.Encode(directory, entry) is var (key, value))
            await AddIfMissingAsync(UploadIndex.Name, key, value);
    }

    private async Task AddIfMissingAsync(string index, byte[] key, byte[] value)
    {
        if (!targets.Contains(WalkTarget.MissingRows))
            return;
        if (await Context.ReadRowsAsync(index, key, default, 1) is { Rows: [var row] } && row.Key.Length == key.Length)
            return;

        var correction = new IndexOp(index, key, IndexChange.Set, value, 0);
        _items.Add((WalkTarget.MissingRows, new(default, default, null) { Correction = correction }));
    }

    /// <summary>Describes a directory. Returns null if it no longer exists or has no rules.</summary>
    private async Task<WalkedDirectory?> DescribeAsync(DirectoryId directory, DirectoryProtocol.IReply? first)
    {
        var page = first as Page;
        if ((first is DirectoryProtocol.Unborn ? await SeedOfAsync(directory) : page?.Self) is not { } record)
            return null;

        var attributes = await EffectiveAsync(record);
        if (!HasRules(attributes) || await AscendAsync(directory, []) is not { } path)
            return null;
        var isEmpty = page is null || (page.Entries.IsEmpty && StartOf(directory).Length == 0);
        return new WalkedDirectory(path, record, attributes, isEmpty);
    }

    private static bool HasRules(ImmutableSortedDictionary<string, string> attributes) =>
        attributes.ContainsKey(ObjectAttributes.Lifecycle)
        || attributes.Keys.Any(key => key.StartsWith(LruRules.Prefix, StringComparison.Ordinal));

    /// <summary>Reads the record of a never-used directory from its parent, the only place where it exists.</summary>
    private async Task<DirectoryRecord?> SeedOfAsync(DirectoryId directory)
    {
        if (await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory)) is not { } spot)
            return null;

        var reply = await Context.AskDirectoryAsync(Lookup(spot.Directory, spot.Name));
        return reply is DirectoryProtocol.Found { Entry: ChildEntry child } && child.Id == directory
            ? child.Seed
            : null;
    }
}
