using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>A directory at the time of a snapshot.</summary>
/// <param name="Today">The directory's current record, or null if it has been removed.</param>
internal sealed record PastDirectory(DirectoryRecord Record, DirectorySummary Summary, DirectoryRecord? Today)
{
    /// <summary>The records whose permissions a reader needs.</summary>
    public ImmutableArray<DirectoryRecord> Records => Today is null ? [Record] : [Record, Today];
}

/// <summary>The entries of a range of names at the time of a snapshot.</summary>
/// <param name="Last">The last name of the range, or null if it reaches the end of the directory.</param>
internal sealed record PastEntries(List<DirectoryEntry> Entries, string? Last);

/// <summary>
/// Reads one snapshot, by real ids and without checking permissions. It always reads the live directory before the undo
/// rows: a change that the directory shows has then stored its row.
/// </summary>
internal sealed class TreeSnapshotReader(
    DirectoryId mark,
    DirectoryId top,
    ulong epoch,
    OperationFacts facts,
    IOperationContext context
)
{
    /// <summary>Whether the snapshot was removed during a read, whose result must then be discarded.</summary>
    public bool IsRemoved { get; private set; }

    /// <summary>Returns the mark in a directory's reply to a query, or 0.</summary>
    public static DirectoryId MarkOf(IReply? live) =>
        (live as Gone)?.Snapshots ?? StateOf(live)?.Self.Snapshots ?? default;

    /// <summary>
    /// Queries a live directory, and initializes it from its parent's entry if it has never been used.
    /// </summary>
    public static async Task<IReply?> AskLiveAsync(IQuery query, OperationFacts facts, IOperationContext context)
    {
        var reply = await context.AskDirectoryAsync(query);
        if (reply is not Unborn)
            return reply;

        var session = DirectorySession.OfRoot(facts, context);
        if (await session.ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(query.Directory)) is { } spot)
        {
            var parent = await session.AskAsync(session.Lookup(spot.Directory, spot.Name));
            if (parent is Found { Entry: ChildEntry child })
                session.LearnSeed(child);
        }
        return await session.AskAsync(query);
    }

    public Task<IReply?> LookupLiveAsync(DirectoryId directory, string name) =>
        AskLiveAsync(new Lookup(directory, facts.NewOp(), name, null) { InSleep = true }, facts, context);

    /// <param name="live">The directory's reply to a query.</param>
    /// <returns>Null if the directory is not part of the snapshot.</returns>
    public async Task<PastDirectory?> ReadDirectoryAsync(IReply? live)
    {
        if (live is null || MarkOf(live) != mark)
            return null;

        var today = StateOf(live);
        var rows = await Task.WhenAll(
            ReadRowAsync(UndoKeys.Record(mark, live.Directory)),
            ReadRowAsync(UndoKeys.Summary(mark, live.Directory))
        );
        var record = rows[0] is { } own ? RecordShapes.Directory.Decode(own.Previous) : today?.Self;
        var summary = rows[1] is { } sums ? DirectorySummary.Codec.Decode(sums.Previous) : today?.Summary;
        return record is null || summary is null
            ? null
            : new(record with { Times = summary.Times }, summary, today?.Self);
    }

    /// <param name="live">The directory's reply to a lookup of the name.</param>
    public async Task<DirectoryEntry?> ReadEntryAsync(IReply? live, string name) =>
        live is null || MarkOf(live) != mark || !UndoRules.IsRecorded(name) ? null
        : await ReadRowAsync(UndoKeys.Entry(mark, live.Directory, name)) is { } row ? EntryOf(row)
        : (live as Found)?.Entry;

    public async Task<DirectoryEntry?> FindAsync(DirectoryId directory, string name) =>
        await ReadEntryAsync(await LookupLiveAsync(directory, name), name);

    /// <summary>Reads the entries that users see, from a page of names.</summary>
    public async Task<PastEntries> ReadEntriesAsync(DirectoryId directory, string after) =>
        await AskLiveAsync(new Peek(directory, facts.NewOp(), after, EntryPages.MaxEntries), facts, context) is { } live
            ? await ReadEntriesAsync(live, after, EntryPages.MaxEntries)
            : new([], null);

    /// <summary>Reads the entries that users see, from a range of about <paramref name="limit"/> names.</summary>
    /// <param name="live">The directory's reply to a query for the page after the same name.</param>
    public async Task<PastEntries> ReadEntriesAsync(IReply live, string after, int limit)
    {
        var page = live as Page;
        var last = page is { More: true } ? page.Entries[^1].Name : null;
        var changed = new Dictionary<string, DirectoryEntry?>();
        var start = UndoKeys.At(UndoKeys.Entry(mark, live.Directory, after), ulong.MaxValue);
        await foreach (var row in ReadRowsAsync(UndoKeys.Entries(mark, live.Directory), start))
        {
            var name = UndoKeys.NameOf(row.Key.Span).Name;
            if (IsAfter(name, last))
                break;
            if (changed.TryAdd(name, EntryOf(UndoRow.Codec.Decode(row.Value))) && changed.Count == limit)
            {
                last = name;
                break;
            }
        }

        var unchanged = (page?.Entries ?? []).Where(entry =>
            !changed.ContainsKey(entry.Name) && !IsAfter(entry.Name, last)
        );
        return new(
            [
                .. unchanged
                    .Concat(changed.Values.OfType<DirectoryEntry>())
                    .Where(entry => EntryRoles.OfName(entry.Name).HasKey())
                    .OrderBy(entry => entry.Name, NameOrder.Instance),
            ],
            last
        );
    }

    /// <summary>
    /// Returns the records of the directories above one, or null if it was not in the tree at that time.
    /// </summary>
    public async Task<ImmutableArray<DirectoryRecord>?> ReadAncestorsAsync(DirectoryId directory)
    {
        var ancestors = ImmutableArray<DirectoryRecord>.Empty;
        for (var depth = 0; directory != top; depth++)
        {
            var child = directory;
            var spot = await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(child));
            var found = await LocateAsync(spot, UndoKeys.Location(mark, child), entry =>
                (entry as ChildEntry)?.Id == child
            );
            if (found is not var (parent, _) || depth > EosPath.MaxPath)
                return null;
            ancestors = ancestors.AddRange(parent.Records);
            directory = parent.Record.Id;
        }

        return ancestors;
    }

    /// <summary>Finds a hard link's target and the directory that held it, or returns null.</summary>
    public async Task<(PastDirectory Home, DirectoryEntry Target)?> FindTargetAsync(DirectoryId near, string hidden) =>
        await TryLocationAsync(new(near, hidden), HardLinkRules.IsShared)
        ?? await LocateAsync(
            await ReadSpotAsync(NamespaceIndex.Homes, NamespaceIndex.HomeKey(hidden)),
            UndoKeys.Location(mark, hidden),
            HardLinkRules.IsShared
        );

    private static (DirectoryRecord Self, DirectorySummary Summary)? StateOf(IReply? live) =>
        live switch
        {
            Found found => (found.Self, new(found.Self.Times, found.Counts, found.Tree)),
            Page page => (page.Self, new(page.Self.Times, page.Counts, page.Tree)),
            _ => null,
        };

    private static DirectoryEntry? EntryOf(UndoRow row) =>
        row.Previous.IsEmpty ? null : EntryShapes.Entry.Decode(row.Previous);

    private static bool IsAfter(string name, string? last) =>
        last is not null && NameOrder.Instance.Compare(name, last) > 0;

    private async Task<TreeName?> ReadSpotAsync(string index, byte[] key) =>
        await DirectorySession.OfRoot(facts, context).ReadSpotAsync(index, key) is { } spot
            ? new(spot.Directory, spot.Name)
            : null;

    /// <summary>Finds an entry that may have moved since, at today's location or at one that it has left.</summary>
    private async Task<(PastDirectory, DirectoryEntry)?> LocateAsync(
        TreeName? today,
        byte[] references,
        Func<DirectoryEntry, bool> isWanted
    )
    {
        if (today is { } at && await TryLocationAsync(at, isWanted) is { } unmoved)
            return unmoved;
        await foreach (var row in ReadRowsAsync(references, default))
            if (await TryLocationAsync(UndoKeys.NameOf(row.Key.Span, references.Length), isWanted) is { } moved)
                return moved;
        return null;
    }

    private async Task<(PastDirectory, DirectoryEntry)?> TryLocationAsync(
        TreeName at,
        Func<DirectoryEntry, bool> isWanted
    )
    {
        var live = await LookupLiveAsync(at.Directory, at.Name);
        if (await ReadEntryAsync(live, at.Name) is not { } entry || !isWanted(entry))
            return null;
        return await ReadDirectoryAsync(live) is { } directory ? (directory, entry) : null;
    }

    /// <summary>
    /// Returns the row that holds an item's state in the snapshot, or null if the item has not changed.
    /// </summary>
    private async Task<UndoRow?> ReadRowAsync(byte[] item)
    {
        var page = await UndoPage.ReadAsync(context, item, UndoKeys.At(item, epoch - 1), limit: 1);
        IsRemoved |= !page.Epochs.Snapshots.Contains(epoch);
        return page.Rows is [var row] ? UndoRow.Codec.Decode(row.Value) : null;
    }

    /// <summary>Reads the rows or references whose epoch is at least that of the snapshot.</summary>
    private async IAsyncEnumerable<KvRow> ReadRowsAsync(byte[] prefix, ReadOnlyMemory<byte> after)
    {
        await foreach (var page in UndoPage.ReadAllAsync(context, prefix, after))
        {
            IsRemoved |= !page.Epochs.Snapshots.Contains(epoch);
            foreach (var row in page.Rows.Where(row => UndoKeys.EpochOf(row.Key.Span) >= epoch))
                yield return row;
        }
    }
}
