using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>One dated directory of the recycle bin.</summary>
/// <param name="Way">The path components: bin, year, month, day and index.</param>
/// <param name="Above">The day's directory.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RecycleFolder(ImmutableArray<string> Way, DirectoryRecord Above, ChildEntry Entry)
{
    public string Bin => Way[0];

    public DateOnly? Day => RecycleNames.DayOf(Way[1], Way[2], Way[3]);
}

/// <summary>One entry in the recycle bin.</summary>
/// <param name="Bytes">The size of the file, or the total size of a tree.</param>
/// <param name="Deleted">The time of removal, in Unix seconds.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RecycleItem(
    RecycleFolder Folder,
    DirectoryRecord Parent,
    DirectoryEntry Entry,
    RecycleKey Key,
    string Path,
    Owner Owner,
    ulong Bytes,
    long Deleted,
    string Trace
)
{
    /// <summary>Names the bin that stores the item or, if the walk locates items, the one it belongs to.</summary>
    internal BinEntry Origin { get; init; } =
        new(AccountBin.Parse(Folder.Bin), Path, Owner, Key.IsTree, Deleted, RecycleBin.RemoverOf(Trace));
}

/// <summary>Walks the dated directories of the recycle bin as root, in name order.</summary>
/// <param name="bins">Selects the bins to walk, by name.</param>
/// <param name="date">A filter of year, month, day and index, of which trailing parts may be omitted.</param>
internal abstract class RecycleWalk(
    Predicate<string> bins,
    ImmutableArray<string> date,
    OperationFacts facts,
    IOperationContext context
) : RecycleBinClient(facts, context)
{
    private const int Depth = 5;

    /// <summary>Whether to determine the bin that each item belongs to, which takes lookups of its path.</summary>
    public bool Locates { get; init; }

    private BinLocator Locator => field ??= new BinLocator(Facts, Context);

    /// <summary>Whether the walk should stop.</summary>
    protected bool IsDone { get; set; }

    /// <returns>An error if the bin cannot be read, otherwise null.</returns>
    public async Task<Refused?> RunAsync()
    {
        var (bin, end) = await ReadDirectoryAsync(Bin);
        if (bin is not null)
            await DescendAsync(bin.Directory, []);
        return end as Refused;
    }

    protected abstract Task VisitAsync(RecycleFolder folder);

    /// <summary>Reads all entries of a directory, page by page.</summary>
    protected async IAsyncEnumerable<DirectoryProtocol.Page> ReadAsync(DirectoryId directory)
    {
        if (IsDone)
            yield break;
        await foreach (var page in Session.ReadPagesAsync(directory))
        {
            Context.NoteProgress();
            if (page is { Entries.IsEmpty: false })
                yield return page;
            if (IsDone)
                yield break;
        }
    }

    /// <summary>Reads the items in a dated directory, skipping names that the bin did not create.</summary>
    protected async IAsyncEnumerable<RecycleItem> ReadItemsAsync(RecycleFolder folder)
    {
        await foreach (var page in ReadAsync(folder.Entry.Id))
        {
            var replies = await AskAllAsync(page.Entries.OfType<ChildEntry>().Select(tree => Lookup(tree.Id, "")));
            var trees = replies.OfType<DirectoryProtocol.Found>().ToDictionary(found => found.Directory);
            foreach (var entry in page.Entries)
            {
                if (RecycleNames.Parse(entry.Name) is not { } name)
                    continue;
                var item = ItemOf(folder, page.Self, entry, name, trees);
                yield return Locates ? item with { Origin = await Locator.LocateAsync(item.Origin) } : item;
            }
        }
    }

    private static RecycleItem ItemOf(
        RecycleFolder folder,
        DirectoryRecord parent,
        DirectoryEntry entry,
        (RecycleKey Key, string? Path) name,
        Dictionary<DirectoryId, DirectoryProtocol.Found> trees
    )
    {
        var tree = entry is ChildEntry child ? trees.GetValueOrDefault(child.Id) : null;
        var (attributes, owner, bytes, changed) = entry switch
        {
            FileEntry f => (f.File.Attributes, f.File.Owner, f.File.Content.Size, f.File.Times.Changed.Seconds),
            ChildEntry c => (
                tree?.Self.Attributes ?? c.Seed.Attributes,
                tree?.Self.Owner ?? c.Seed.Owner,
                tree?.Tree.Bytes ?? 0,
                c.Seed.Times.Changed.Seconds
            ),
            _ => throw new InvalidOperationException($"unhandled entry type {entry.GetType().Name} in the recycle bin"),
        };
        var trace = attributes.GetValueOrDefault(RecycleNames.TraceKey, "{}");
        var path = attributes.GetValueOrDefault(RecycleNames.PathKey) ?? name.Path ?? entry.Name;
        var deleted = RecycleBin.TimeOf(trace) ?? changed;
        return new RecycleItem(folder, parent, entry, name.Key, path, owner, bytes, deleted, trace);
    }

    private async Task DescendAsync(DirectoryId directory, ImmutableArray<string> way)
    {
        await foreach (var page in ReadAsync(directory))
        foreach (var child in page.Entries.OfType<ChildEntry>().Where(child => IsWanted(child.Name, way.Length)))
        {
            if (IsDone)
                return;
            Learn(page.Directory, child);
            var here = way.Add(child.Name);
            if (here.Length == Depth)
                await VisitAsync(new RecycleFolder(here, page.Self, child));
            else
                await DescendAsync(child.Id, here);
        }
    }

    private bool IsWanted(string name, int depth) =>
        depth == 0 ? bins(name) : depth > date.Length || name.TrimStart('0') == date[depth - 1].TrimStart('0');
}

/// <summary>Implements <c>recycle ls</c>.</summary>
/// <param name="fits">Selects the items to list.</param>
internal sealed class RecycleListing(
    Predicate<string> bins,
    ImmutableArray<string> date,
    Func<RecycleItem, bool> fits,
    OperationFacts facts,
    IOperationContext context
) : RecycleWalk(bins, date, facts, context)
{
    private readonly List<RecycleItem> _items = [];

    public IReadOnlyList<RecycleItem> Items => _items;

    /// <summary>Selects further items by a check that needs lookups, or null.</summary>
    public Func<BinEntry, Task<bool>>? AlsoFits { get; init; }

    /// <summary>Whether the listing was truncated at its size limit.</summary>
    public bool IsTruncated => IsDone;

    protected override async Task VisitAsync(RecycleFolder folder)
    {
        await foreach (var item in ReadItemsAsync(folder))
        {
            if (!fits(item) && (AlsoFits is null || !await AlsoFits(item.Origin)))
                continue;
            if (_items.Count < RecycleBin.MostListed)
                _items.Add(item);
            else
                IsDone = true;
        }
    }
}

/// <summary>Permanently removes items from the recycle bin.</summary>
/// <param name="fits">Selects the items to remove.</param>
/// <param name="max">The number of bytes after which to stop, or null to remove all selected items.</param>
/// <param name="isDry">Whether to only count the items without removing them.</param>
internal sealed class RecyclePurge(
    Predicate<string> bins,
    ImmutableArray<string> date,
    Func<RecycleItem, bool> fits,
    ulong? max,
    bool isDry,
    OperationFacts facts,
    IOperationContext context
) : RecycleWalk(bins, date, facts, context)
{
    public ulong Trees { get; private set; }
    public ulong Files { get; private set; }
    public ulong Bytes { get; private set; }

    /// <summary>
    /// The single entry to purge and the client's operation, whose id the removal uses so that a retry succeeds.
    /// </summary>
    public (RecycleKey Key, DirectoryProtocol.Call Call)? Only { get; init; }

    private const int MaxConcurrentSiblings = 8;

    /// <summary>The number of errors that fit into one report, even with long paths.</summary>
    private const int MaxReported = 100;

    /// <summary>
    /// The first <see cref="MaxReported"/> errors for entries that could not be removed, with their original paths.
    /// </summary>
    public IReadOnlyList<Refusal> Errors => _errors;

    /// <summary>The number of entries that could not be removed.</summary>
    public ulong FailedCount { get; private set; }

    private readonly List<Refusal> _errors = [];

    protected override async Task VisitAsync(RecycleFolder folder)
    {
        var found = new List<RecycleItem>();
        await foreach (var item in ReadItemsAsync(folder))
            if (fits(item))
                found.Add(item);
        if (found.Count == 0 && Only is var (key, call) && await WasRemovedAsync(folder, call))
            Count(key);
        foreach (var item in found)
        {
            Context.NoteProgress();
            if (max <= Bytes)
            {
                IsDone = true;
                return;
            }
            if (!isDry && !await RemoveAsync(item))
                continue;
            Bytes += item.Bytes;
            Count(item.Key);
        }
        if (!isDry && folder.Day is { } day && day < DateOnly.FromDateTime(Facts.Now.ToDateTimeOffset().UtcDateTime))
            await WithOwnIdAsync(own => // Fails harmlessly if it is not empty.
                RemoveDirectoryAsync(folder.Entry.Name, folder.Above, folder.Entry, own)
            );
    }

    private void Count(RecycleKey key)
    {
        if (key.IsTree)
            Trees++;
        else
            Files++;
    }

    private async Task<bool> WasRemovedAsync(RecycleFolder folder, DirectoryProtocol.Call call) =>
        await AskAsync(Lookup(folder.Entry.Id, "", call.Op))
            is DirectoryProtocol.Found { Earlier: DirectoryProtocol.Done };

    /// <returns>False if any part of the item remains.</returns>
    private async Task<bool> RemoveAsync(RecycleItem item)
    {
        if (item.Entry is ChildEntry tree && !await EmptyAsync(item.Parent, tree, item.Path, MaxConcurrentSiblings))
            return false;
        return await (Only is var (_, call) ? RemoveEntryAsync(call) : WithOwnIdAsync(RemoveEntryAsync));

        async Task<bool> RemoveEntryAsync(DirectoryProtocol.Call call)
        {
            if (item.Entry is ChildEntry emptied)
                return await RemoveEmptyAsync(item.Parent, emptied, item.Path, call);
            var reply = await AskAsync(new DirectoryProtocol.RemoveFile(item.Parent.Id, call, item.Entry.Name));
            return RecordOutcome(FailureOf(reply, item.Entry.Name, item.Path));
        }
    }

    /// <param name="files">The files' names and original paths.</param>
    private async Task<bool> RemoveFilesAsync(DirectoryId directory, IReadOnlyList<(string Name, string Path)> files)
    {
        var replies = await ChangeEachAsync(files, (file, call) =>
            new DirectoryProtocol.RemoveFile(directory, call, file.Name)
        );
        return files
            .Zip(replies, (file, reply) => RecordOutcome(FailureOf(reply, file.Name, file.Path)))
            .ToList()
            .TrueForAll(isGone => isGone);
    }

    private bool RecordOutcome(Refusal? left)
    {
        if (left is null)
            return true;

        FailedCount++;
        if (_errors.Count < MaxReported)
            _errors.Add(left);
        return false;
    }

    private async Task<bool> RemoveTreeAsync(DirectoryRecord above, ChildEntry tree, string path, int width)
    {
        if (!await EmptyAsync(above, tree, path, width))
            return false;
        return await WithOwnIdAsync(call => RemoveEmptyAsync(above, tree, path, call));
    }

    private async Task<bool> RemoveEmptyAsync(
        DirectoryRecord above,
        ChildEntry tree,
        string path,
        DirectoryProtocol.Call call
    ) =>
        RecordOutcome(
            await RemoveDirectoryAsync(path, above, tree, call) is { Why: not Errno.NoEntry } left ? left : null
        );

    /// <summary>Empties a directory: removes its files, then its subdirectories.</summary>
    /// <param name="width">The max number of subdirectories that are removed concurrently.</param>
    private async Task<bool> EmptyAsync(DirectoryRecord above, ChildEntry tree, string path, int width)
    {
        Learn(above.Id, tree);
        var isEmpty = true;
        await foreach (var page in ReadAsync(tree.Id))
        {
            var files = page.Entries.OfType<FileEntry>().Select(file => (file.Name, $"{path}/{file.Name}"));
            isEmpty &= await RemoveFilesAsync(page.Directory, [.. files]);
            foreach (var some in page.Entries.OfType<ChildEntry>().Chunk(width))
                isEmpty &= !(
                    await Task.WhenAll(
                        some.Select(child =>
                            RemoveTreeAsync(page.Self, child, $"{path}/{child.Name}", width / some.Length)
                        )
                    )
                ).Contains(false);
        }

        return isEmpty;
    }
}
