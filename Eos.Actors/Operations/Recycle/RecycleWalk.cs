using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>One dated folder of the bin.</summary>
/// <param name="Way">Bin, year, month, day and index.</param>
/// <param name="Above">The directory of the day.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record RecycleFolder(ImmutableArray<string> Way, DirectoryRecord Above, ChildEntry Entry)
{
    public string Bin => Way[0];

    public DateOnly? Day => RecycleNames.DayOf(Way[1], Way[2], Way[3]);
}

/// <summary>One thing in the bin.</summary>
/// <param name="Bytes">Of a tree: of all below it.</param>
/// <param name="Deleted">In seconds.</param>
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
);

/// <summary>Goes through the bin as its keeper, one dated folder after the other, in the order of names.</summary>
/// <param name="bins">Which bins.</param>
/// <param name="date">Year, month, day and index, as many as are wanted.</param>
internal abstract class RecycleWalk(
    Predicate<string> bins,
    ImmutableArray<string> date,
    OperationFacts facts,
    IOperationContext context
) : RecycleKeeper(facts, context)
{
    private const int Depth = 5;

    /// <summary>Enough was seen.</summary>
    protected bool IsDone { get; set; }

    /// <returns>Why the bin can't be read. Null: it was.</returns>
    public async Task<Refused?> RunAsync()
    {
        var (bin, end) = await LookAsync(Bin);
        if (bin is not null)
            await DescendAsync(bin.Directory, []);
        return end as Refused;
    }

    protected abstract Task VisitAsync(RecycleFolder folder);

    /// <summary>All entries of a directory, page by page.</summary>
    protected async IAsyncEnumerable<DirectoryProtocol.Page> ReadAsync(DirectoryId directory)
    {
        for (var (after, hasMore) = ("", true); hasMore && !IsDone; )
        {
            var reply = await AskAsync(
                new DirectoryProtocol.ReadPage(directory, Facts.NewOp(), after, EntryPages.MaxEntries)
            );
            Context.NoteProgress();
            if (reply is not DirectoryProtocol.Page { Entries.IsEmpty: false } page)
                yield break;
            yield return page;
            after = page.Entries[^1].Name;
            hasMore = page.More;
        }
    }

    /// <summary>What a folder's entries are; names that the bin did not make are passed over.</summary>
    protected async IAsyncEnumerable<RecycleItem> ReadItemsAsync(RecycleFolder folder)
    {
        await foreach (var page in ReadAsync(folder.Entry.Id))
        {
            var replies = await AskAllAsync(page.Entries.OfType<ChildEntry>().Select(tree => Lookup(tree.Id, "")));
            var trees = replies.OfType<DirectoryProtocol.Found>().ToDictionary(found => found.Directory);
            foreach (var entry in page.Entries)
                if (RecycleNames.Parse(entry.Name) is { } name)
                    yield return ItemOf(folder, page.Self, entry, name, trees);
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
            _ => throw new InvalidOperationException($"{entry.GetType().Name} can't be in the bin"),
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

/// <summary>`recycle ls`.</summary>
/// <param name="fits">Asked for each thing.</param>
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

    /// <summary>There is more than a listing names.</summary>
    public bool IsCut => IsDone;

    protected override async Task VisitAsync(RecycleFolder folder)
    {
        await foreach (var item in ReadItemsAsync(folder))
        {
            if (!fits(item))
                continue;
            if (_items.Count < RecycleBin.MostListed)
                _items.Add(item);
            else
                IsDone = true;
        }
    }
}

/// <summary>Removes for good what fits.</summary>
/// <param name="fits">Asked for each thing.</param>
/// <param name="max">So many bytes are enough; null: all that fits goes.</param>
/// <param name="isDry">Counts, and removes nothing.</param>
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
    /// The only entry that fits, and the client's operation. The entry is removed under that id, so a retry succeeds.
    /// </summary>
    public (RecycleKey Key, DirectoryProtocol.Call Call)? Only { get; init; }

    private const int SiblingsAtOnce = 8;

    /// <summary>So many fit into one report, also with long paths.</summary>
    private const int MaxReported = 100;

    /// <summary>
    /// What is left of what was to be removed, and why, by the paths that it had: the first <see cref="MaxReported"/>.
    /// </summary>
    public IReadOnlyList<Refusal> Left => _left;

    /// <summary>How many could not be removed.</summary>
    public ulong Kept { get; private set; }

    private readonly List<Refusal> _left = [];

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
            await WithOwnIdAsync(own => // stays if something is left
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

    /// <returns>False: something of it is left.</returns>
    private async Task<bool> RemoveAsync(RecycleItem item)
    {
        if (item.Entry is ChildEntry tree && !await EmptyAsync(item.Parent, tree, item.Path, SiblingsAtOnce))
            return false;
        return await (Only is var (_, call) ? RemoveEntryAsync(call) : WithOwnIdAsync(RemoveEntryAsync));

        async Task<bool> RemoveEntryAsync(DirectoryProtocol.Call call)
        {
            if (item.Entry is ChildEntry emptied)
                return await RemoveEmptyAsync(item.Parent, emptied, item.Path, call);
            var reply = await AskAsync(new DirectoryProtocol.RemoveFile(item.Parent.Id, call, item.Entry.Name));
            return Note(WhyLeft(reply, item.Entry.Name, item.Path));
        }
    }

    /// <param name="files">Names, and the paths that they had.</param>
    private async Task<bool> RemoveFilesAsync(DirectoryId directory, IReadOnlyList<(string Name, string Path)> files)
    {
        var replies = await ChangeEachAsync(files, (file, call) =>
            new DirectoryProtocol.RemoveFile(directory, call, file.Name)
        );
        return files
            .Zip(replies, (file, reply) => Note(WhyLeft(reply, file.Name, file.Path)))
            .ToList()
            .TrueForAll(isGone => isGone);
    }

    private bool Note(Refusal? left)
    {
        if (left is null)
            return true;

        Kept++;
        if (_left.Count < MaxReported)
            _left.Add(left);
        return false;
    }

    private async Task<bool> RemoveTreeAsync(DirectoryRecord above, ChildEntry tree, string path, int width) =>
        await EmptyAsync(above, tree, path, width)
        && await WithOwnIdAsync(call => RemoveEmptyAsync(above, tree, path, call));

    private async Task<bool> RemoveEmptyAsync(
        DirectoryRecord above,
        ChildEntry tree,
        string path,
        DirectoryProtocol.Call call
    ) => Note(await RemoveDirectoryAsync(path, above, tree, call) is { Why: not Errno.NoEntry } left ? left : null);

    /// <summary>Removes the files, then the directories.</summary>
    /// <param name="width">So many of its directories are removed at once.</param>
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
