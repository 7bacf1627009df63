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

    /// <summary>The first error of a directory that could not be read, or null. The walk continues.</summary>
    protected Refused? ReadError { get; private set; }

    /// <returns>An error if any part of the bin cannot be read, otherwise null.</returns>
    public async Task<Refused?> RunAsync()
    {
        var (bin, end) = await ReadDirectoryAsync(Bin);
        if (end is not null)
            return end as Refused ?? Refuse(Errno.TryAgain, "the recycle bin does not respond");
        if (bin is not null)
            await DescendAsync(bin.Directory, []);
        return ReadError;
    }

    protected abstract Task VisitAsync(RecycleFolder folder);

    /// <summary>Checks whether to enter a bin, or the directory of a year, month, day or index in it.</summary>
    protected virtual bool Enters(ImmutableArray<string> way) =>
        way.Length == 1
            ? bins(way[0])
            : way.Length - 1 > date.Length || way[^1].TrimStart('0') == date[way.Length - 2].TrimStart('0');

    /// <summary>Called for each directory that the walk has entered, after all below it.</summary>
    protected virtual Task LeaveAsync(ImmutableArray<string> way, DirectoryRecord above, ChildEntry directory) =>
        Task.CompletedTask;

    /// <summary>Reads all entries of a directory, page by page.</summary>
    protected async IAsyncEnumerable<DirectoryProtocol.Page> ReadAsync(DirectoryId directory)
    {
        if (IsDone)
            yield break;
        await foreach (var page in Listings.ReadAsync(after => ReadPageAsync(directory, after)))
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
        foreach (var item in await ItemsOfAsync(folder, page.Self, page.Entries))
            yield return item;
    }

    /// <summary>Returns the items among some entries of a dated directory.</summary>
    protected async Task<List<RecycleItem>> ItemsOfAsync(
        RecycleFolder folder,
        DirectoryRecord parent,
        ImmutableArray<DirectoryEntry> entries
    )
    {
        var children = entries.OfType<ChildEntry>().ToList();
        var replies = await AskAllAsync(children.Select(tree => Lookup(tree.Id, "")));
        var trees = replies.OfType<DirectoryProtocol.Found>().ToDictionary(found => found.Directory);

        // The seed of an unreadable tree may lack the path and the time of its removal.
        var unreadable = children.Where((_, index) => !CheckRead(replies[index])).Select(tree => tree.Name).ToHashSet();
        var items = new List<RecycleItem>();
        foreach (var entry in entries)
        {
            if (unreadable.Contains(entry.Name) || RecycleNames.Parse(entry.Name) is not { } name)
                continue;
            var item = ItemOf(folder, parent, entry, name, trees);
            items.Add(Locates ? item with { Origin = await Locator.LocateAsync(item.Origin) } : item);
        }

        return items;
    }

    /// <summary>Returns false if a query has failed, which makes the walk end with an error.</summary>
    /// <remarks>A directory that was removed or has not begun is empty, which is not a failure.</remarks>
    protected bool CheckRead(DirectoryProtocol.IReply? reply)
    {
        if (reply is not (null or DirectoryProtocol.Refused))
            return true;

        var cause = (reply as DirectoryProtocol.Refused)?.Text ?? "it does not respond";
        ReadError ??= Refuse(Errno.TryAgain, $"a directory of the recycle bin cannot be read: {cause}");
        return false;
    }

    private async Task<DirectoryProtocol.IReply?> ReadPageAsync(DirectoryId directory, string after)
    {
        var query = new DirectoryProtocol.ReadPage(directory, Facts.NewOp(), after, EntryPages.MaxEntries);
        var reply = await AskAsync(query);
        CheckRead(reply);
        return reply;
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
        foreach (var child in page.Entries.OfType<ChildEntry>())
        {
            if (IsDone)
                return;
            var here = way.Add(child.Name);
            if (!Enters(here))
                continue;

            Learn(page.Directory, child);
            if (here.Length == Depth)
                await VisitAsync(new RecycleFolder(here, page.Self, child));
            else
                await DescendAsync(child.Id, here);
            await LeaveAsync(here, page.Self, child);
        }
    }
}
