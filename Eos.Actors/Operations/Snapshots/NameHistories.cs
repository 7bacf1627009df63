using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>
/// The states of an item in all snapshots: its undo rows, and the live state that was read before them.
/// </summary>
/// <param name="Epochs">The snapshots that still existed after the rows were read.</param>
internal sealed record UndoHistory<T>(T? Live, List<(ulong Epoch, T? State)> Rows, UndoEpochs Epochs)
    where T : class
{
    public T? At(ulong epoch) => Rows.FindIndex(row => row.Epoch >= epoch) is var at and >= 0 ? Rows[at].State : Live;
}

internal sealed record NameHistory(TreeName Name, UndoHistory<DirectoryEntry> Entries);

/// <summary>Reads what names have stood for in all snapshots of a tree at once.</summary>
internal sealed class NameHistories(DirectoryId mark, OperationFacts facts, IOperationContext context)
{
    public static DirectoryEntry? EntryOf(UndoRow row) =>
        row.Previous.IsEmpty ? null : EntryShapes.Entry.Decode(row.Previous);

    /// <summary>Returns an entry's directory id or inode, which survives renames.</summary>
    public static (DirectoryId Directory, ulong Inode) IdentityOf(DirectoryEntry? entry) =>
        ((entry as ChildEntry)?.Id ?? default, (entry as FileEntry)?.File.Inode ?? 0);

    public async Task<UndoHistory<T>> ReadItemAsync<T>(byte[] item, T? live, Func<UndoRow, T?> decode)
        where T : class
    {
        var rows = new List<(ulong, T?)>();
        var epochs = default(UndoEpochs);
        await foreach (var page in UndoPage.ReadAllAsync(context, item))
        {
            epochs = page.Epochs;
            rows.AddRange(
                page.Rows.Select(row => (UndoKeys.EpochOf(row.Key.Span), decode(UndoRow.Codec.Decode(row.Value))))
            );
        }

        return new(live, rows, epochs!);
    }

    public async Task<NameHistory> ReadAsync(TreeName name)
    {
        var live = await TreeSnapshotReader.LookupLiveAsync(name, facts, context);
        var isRecorded =
            TreeSnapshotReader.MarkOf(live) == mark
            && !TreeSnapshotIds.IsStore(mark, name.Directory)
            && UndoRules.IsRecorded(name.Name);
        var entry = isRecorded ? (live as Found)?.Entry : null;
        return new(name, await ReadItemAsync(UndoKeys.Entry(mark, name.Directory, name.Name), entry, EntryOf));
    }

    /// <summary>Reads a range of about <paramref name="limit"/> names, in order.</summary>
    /// <param name="live">The directory's reply to a query for the page after the same name.</param>
    /// <returns>Also the last name of the range, or null if it reaches the end of the directory.</returns>
    public async Task<(List<NameHistory> Names, string? Last, UndoEpochs Epochs)> ReadRangeAsync(
        IReply live,
        string after,
        int limit
    )
    {
        var page = live as Page;
        var last = page?.NextCursor();
        var changed = new Dictionary<string, List<(ulong, DirectoryEntry?)>>();
        var start = UndoKeys.At(UndoKeys.Entry(mark, live.Directory, after), ulong.MaxValue);
        var epochs = default(UndoEpochs)!;
        await foreach (var rows in UndoPage.ReadAllAsync(context, UndoKeys.Entries(mark, live.Directory), start))
        {
            epochs = rows.Epochs;
            if (!rows.Rows.All(TryAdd))
                break;
        }

        var entries = (page?.Entries ?? []).ToDictionary(entry => entry.Name);
        var names = entries.Keys.Union(changed.Keys).Where(name => IsInRange(name) && UndoRules.IsRecorded(name));
        return ([.. names.Order(NameOrder.Instance).Select(HistoryOf)], last, epochs);

        bool IsInRange(string name) => last is null || NameOrder.Instance.Compare(name, last) <= 0;

        NameHistory HistoryOf(string name) =>
            new(
                new(live.Directory, name),
                new(entries.GetValueOrDefault(name), changed.GetValueOrDefault(name) ?? [], epochs)
            );

        bool TryAdd(KvRow row)
        {
            var name = UndoKeys.NameOf(row.Key.Span).Name;
            if (!IsInRange(name))
                return false;
            if (changed.TryAdd(name, []) && changed.Count == limit)
                last = name;
            changed[name].Add((UndoKeys.EpochOf(row.Key.Span), EntryOf(UndoRow.Codec.Decode(row.Value))));
            return true;
        }
    }

    /// <summary>Reads the names that a directory has or has had.</summary>
    public async Task<List<NameHistory>> OfDirectoryAsync(DirectoryId directory) =>
        await ReadAllAsync(
            [await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory))],
            ReadReferencesAsync(UndoKeys.Location(mark, directory))
        );

    /// <summary>Reads a hard link target's hidden name in each directory that has held it.</summary>
    public async Task<List<NameHistory>> OfTargetAsync(DirectoryId near, string hidden) =>
        await ReadAllAsync(
            [new(near, hidden), await ReadSpotAsync(NamespaceIndex.Homes, NamespaceIndex.HomeKey(hidden))],
            ReadReferencesAsync(UndoKeys.Location(mark, hidden))
        );

    /// <summary>Reads the names that a file has or has had. Rows of format 6 refer only to its contents.</summary>
    public async Task<List<NameHistory>> OfFileAsync(ulong inode, FileId id)
    {
        var key = NamespaceIndex.Key(new FileId(inode));
        if (await context.ReadRowsAsync(NamespaceIndex.Inodes, key, default, 1) is { Rows: [var rewritten] })
            key = rewritten.Value.ToArray();
        return await ReadAllAsync(
            [await ReadSpotAsync(NamespaceIndex.Files, key)],
            ReadReferencesAsync(UndoKeys.InodeLocation(mark, inode)),
            ReadReferencesAsync(UndoKeys.Generations(mark, id), UndoKeys.Contents(mark, default).Length)
        );
    }

    /// <summary>Returns a name under which users saw a file at the time of a snapshot, or null.</summary>
    public async Task<TreeName?> FindNameAsync(ulong inode, ulong epoch)
    {
        foreach (var (name, entries) in await OfFileAsync(inode, new(inode)))
        {
            if (entries.At(epoch) is not FileEntry { File: var file } || file.Inode != inode)
                continue;
            return SharedNames.Of(file) switch
            {
                { Local: [var link, ..] } => name with { Name = link },
                { Remote: [.., var link] } => await FindNameAsync(link.Value, epoch),
                _ => name,
            };
        }

        return null;
    }

    private async Task<List<NameHistory>> ReadAllAsync(TreeName?[] today, params Task<List<TreeName>>[] earlier)
    {
        var names = today.OfType<TreeName>().Union((await Task.WhenAll(earlier)).SelectMany(some => some));
        var histories = new List<NameHistory>();
        foreach (var name in names)
            histories.Add(await ReadAsync(name));
        return histories;
    }

    /// <param name="rowStart">The offset of the row's key in a reference, if it does not follow the prefix.</param>
    public async Task<List<TreeName>> ReadReferencesAsync(byte[] prefix, int? rowStart = null)
    {
        var names = new List<TreeName>();
        await foreach (var page in UndoPage.ReadAllAsync(context, prefix))
            names.AddRange(page.Rows.Select(row => UndoKeys.NameOf(row.Key.Span, rowStart ?? prefix.Length)));
        return names;
    }

    private async Task<TreeName?> ReadSpotAsync(string index, byte[] key) =>
        await DirectorySession.OfRoot(facts, context).ReadSpotAsync(index, key) is { Name.Length: > 0 } spot
            ? new(spot.Directory, spot.Name)
            : null;
}
