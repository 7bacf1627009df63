using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>The single entry that a purge removes.</summary>
/// <param name="Call">The client's operation, whose id the removal uses so that a retry succeeds.</param>
/// <param name="IsIndexed">Whether the instance has indexes. Without them, the entry must be searched for.</param>
/// <param name="Way">The entry's bin, date, index and name, or empty if the indexes do not have it in a bin.</param>
internal sealed record PurgeTarget(
    RecycleKey Key,
    DirectoryProtocol.Call Call,
    bool IsIndexed,
    ImmutableArray<string> Way
);

/// <summary>
/// Permanently removes items from the recycle bin, a page at a time, and then the empty directories of past days.
/// </summary>
/// <param name="fits">Selects the items to remove.</param>
internal class RecyclePurge(
    Predicate<string> bins,
    ImmutableArray<string> date,
    Func<RecycleItem, bool> fits,
    OperationFacts facts,
    IOperationContext context
) : RecycleWalk(bins, date, facts, context)
{
    private const int MaxConcurrentSiblings = 8;

    /// <summary>The number of errors that fit into one report, even with long paths.</summary>
    private const int MaxReported = 100;

    /// <summary>How long the directory of a day stays after midnight, for files that are on their way to it.</summary>
    private static readonly TimeSpan ArrivalTime = TimeSpan.FromHours(1);

    private readonly List<Refusal> _errors = [];

    /// <summary>The number of bytes after which to stop, or null to remove all selected items.</summary>
    public ulong? MaxBytes { get; init; }

    /// <summary>Whether to only count the items without removing them.</summary>
    public bool IsDry { get; init; }

    public PurgeTarget? Only { get; init; }

    /// <summary>A callback for each item that was removed or, in a dry run, would be.</summary>
    public Func<RecycleItem, Task> ObserveAsync { get; init; } = _ => Task.CompletedTask;

    public ulong Trees { get; private set; }
    public ulong Files { get; private set; }
    public ulong Bytes { get; private set; }

    /// <summary>
    /// The first <see cref="MaxReported"/> errors for entries that could not be removed, with their original paths.
    /// </summary>
    public IReadOnlyList<Refusal> Errors => _errors;

    /// <summary>The number of entries that could not be removed.</summary>
    public ulong FailedCount { get; private set; }

    protected override bool Enters(ImmutableArray<string> way) =>
        base.Enters(way) && (Only is not { Way.IsEmpty: false } only || only.Way[way.Length - 1] == way[^1]);

    protected override async Task VisitAsync(RecycleFolder folder)
    {
        if (Only is { } only)
        {
            await RemoveTargetAsync(folder, only);
            return;
        }

        await foreach (var page in ReadAsync(folder.Entry.Id))
        {
            var items = WithinLimit(await ItemsOfAsync(folder, page.Self, page.Entries));
            foreach (var item in IsDry ? items : await RemoveItemsAsync(page.Directory, items))
                await CountAsync(item);
            IsDone = MaxBytes <= Bytes;
        }
    }

    /// <summary>The purge of a single entry keeps the directory, whose record of the removal a retry needs.</summary>
    protected override async Task LeaveAsync(ImmutableArray<string> way, DirectoryRecord above, ChildEntry directory)
    {
        if (IsDry || Only is not null || BinPeriod.Of(way) is not { } period)
            return;
        if (period.Last >= BinPeriod.DayOf(Facts.ExpiryTime - ArrivalTime))
            return;

        // The removal fails harmlessly if an entry arrives meanwhile.
        if (
            await AskAsync(Lookup(directory.Id, "")) is DirectoryProtocol.Found { Counts: { Files: 0, Directories: 0 } }
        )
            await WithOwnIdAsync(call => RemoveDirectoryAsync(directory.Name, above, directory, call));
    }

    private List<RecycleItem> WithinLimit(List<RecycleItem> items)
    {
        var selected = new List<RecycleItem>();
        var bytes = Bytes;
        foreach (var item in items.Where(fits))
        {
            if (MaxBytes <= bytes)
                break;
            selected.Add(item);
            bytes += item.Bytes;
        }

        return selected;
    }

    private Task CountAsync(RecycleItem item)
    {
        Count(item.Key, item.Bytes);
        return ObserveAsync(item);
    }

    private void Count(RecycleKey key, ulong bytes)
    {
        Bytes += bytes;
        if (key.IsTree)
            Trees++;
        else
            Files++;
    }

    private async Task RemoveTargetAsync(RecycleFolder folder, PurgeTarget target)
    {
        var name = target.IsIndexed ? target.Way.LastOrDefault("") : await FindNameAsync(folder, target.Key);
        var reply = await AskAsync(Lookup(folder.Entry.Id, name, target.Call.Op));
        if (!CheckRead(reply) || reply is not DirectoryProtocol.Found found)
            return;

        if (found.Entry is { } entry)
        {
            if (await ItemsOfAsync(folder, found.Self, [entry]) is not [var item] || !fits(item))
                return;
            if (IsDry || await RemoveItemAsync(item, target.Call, MaxConcurrentSiblings))
                await CountAsync(item);
        }
        else if (found.Earlier is DirectoryProtocol.Done)
            Count(target.Key, 0);
    }

    /// <summary>Returns the name of a key's entry, or an empty string if the directory has none.</summary>
    private async Task<string> FindNameAsync(RecycleFolder folder, RecycleKey key)
    {
        await foreach (var page in ReadAsync(folder.Entry.Id))
            if (page.Entries.FirstOrDefault(entry => RecycleNames.Parse(entry.Name)?.Key == key) is { } found)
                return found.Name;
        return "";
    }

    /// <returns>The items that are gone.</returns>
    private async Task<List<RecycleItem>> RemoveItemsAsync(DirectoryId folder, List<RecycleItem> items)
    {
        var files = items.FindAll(item => item.Entry is FileEntry);
        var outcomes = await RemoveFilesAsync(folder, [.. files.Select(file => (file.Entry.Name, file.Path))]);
        var removed = files.Where((_, index) => outcomes[index]).ToList();
        foreach (var some in items.Where(item => item.Entry is ChildEntry).Chunk(MaxConcurrentSiblings))
        {
            Context.NoteProgress();
            var width = MaxConcurrentSiblings / some.Length;
            var areGone = await Task.WhenAll(some.Select(tree => RemoveItemAsync(tree, null, width)));
            removed.AddRange(some.Where((_, index) => areGone[index]));
        }

        return removed;
    }

    /// <param name="call">The operation that removes the item's name, or null for one of the gateway.</param>
    /// <returns>False if any part of the item remains.</returns>
    private async Task<bool> RemoveItemAsync(RecycleItem item, DirectoryProtocol.Call? call, int width)
    {
        if (item.Entry is ChildEntry tree && !await EmptyAsync(item, item.Parent, tree, item.Path, width))
            return false;
        return await (call is { } own ? RemoveEntryAsync(own) : WithOwnIdAsync(RemoveEntryAsync));

        async Task<bool> RemoveEntryAsync(DirectoryProtocol.Call removal)
        {
            if (item.Entry is ChildEntry emptied)
                return await RemoveEmptyAsync(item.Parent, emptied, item.Path, removal);
            var reply = await AskAsync(new DirectoryProtocol.RemoveFile(item.Parent.Id, removal, item.Entry.Name));
            return RecordOutcome(FailureOf(reply, item.Entry.Name, item.Path));
        }
    }

    /// <summary>Sends the removals together, so that the directory stores many in one commit.</summary>
    /// <param name="files">The files' names and original paths.</param>
    /// <returns>For each file, whether it is gone.</returns>
    private async Task<bool[]> RemoveFilesAsync(DirectoryId directory, IReadOnlyList<(string Name, string Path)> files)
    {
        var replies = await ChangeEachAsync(files, (file, call) =>
            new DirectoryProtocol.RemoveFile(directory, call, file.Name)
        );
        return [.. files.Zip(replies, (file, reply) => RecordOutcome(FailureOf(reply, file.Name, file.Path)))];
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

    private async Task<bool> RemoveEmptyAsync(
        DirectoryRecord above,
        ChildEntry tree,
        string path,
        DirectoryProtocol.Call call
    ) =>
        RecordOutcome(
            await RemoveDirectoryAsync(path, above, tree, call) is { Why: not Errno.NoEntry } left ? left : null
        );

    /// <summary>Empties a directory of an item: removes its files, then its subdirectories.</summary>
    /// <param name="width">The max number of subdirectories that are removed concurrently.</param>
    private async Task<bool> EmptyAsync(
        RecycleItem item,
        DirectoryRecord above,
        ChildEntry tree,
        string path,
        int width
    )
    {
        Learn(above.Id, tree);
        var isEmpty = true;
        await foreach (var page in ReadAsync(tree.Id))
        {
            // Directories keep their ids when they are restored, so the purge could follow them out of the bin.
            if (!await IsInBinAsync(item))
                return false;

            var files = page.Entries.OfType<FileEntry>().Select(file => (file.Name, $"{path}/{file.Name}"));
            isEmpty &= !(await RemoveFilesAsync(page.Directory, [.. files])).Contains(false);
            foreach (var some in page.Entries.OfType<ChildEntry>().Chunk(width))
            {
                if (!isEmpty && !await IsInBinAsync(item))
                    return false;
                var removals = some.Select(child => RemoveTreeAsync(page.Self, child, width / some.Length));
                isEmpty &= !(await Task.WhenAll(removals)).Contains(false);
            }
        }

        return isEmpty;

        async Task<bool> RemoveTreeAsync(DirectoryRecord parent, ChildEntry child, int share)
        {
            var below = $"{path}/{child.Name}";
            if (!await EmptyAsync(item, parent, child, below, share))
                return false;
            return await WithOwnIdAsync(call => RemoveEmptyAsync(parent, child, below, call));
        }
    }

    private async Task<bool> IsInBinAsync(RecycleItem item)
    {
        var reply = await AskAsync(Lookup(item.Parent.Id, item.Entry.Name));
        return CheckRead(reply) && reply is DirectoryProtocol.Found { Entry: not null };
    }
}
