using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>A directory at the time of a snapshot.</summary>
/// <param name="Today">The directory's current record, or null if it has been removed.</param>
internal sealed record PastDirectory(DirectoryRecord Record, DirectorySummary Summary, DirectoryRecord? Today);

/// <summary>A directory's record and name at the time of a snapshot. The top of the tree has no name.</summary>
internal sealed record PastLocation(DirectoryRecord Record, PresentDirectory Present, TreeName Name)
{
    /// <summary>The records whose permissions a reader needs.</summary>
    public ImmutableArray<DirectoryRecord> Records => Present.Today is { } today ? [Record, today] : [Record];
}

/// <summary>The entries of a range of names at the time of a snapshot.</summary>
/// <param name="Last">The last name of the range, or null if it reaches the end of the directory.</param>
internal sealed record PastEntries(List<DirectoryEntry> Entries, string? Last);

/// <summary>
/// Reads one snapshot, by real ids and without checking permissions. It always reads the live directory before the undo
/// rows: a change that the directory shows has then stored its row. What it has read is cached until the tree's
/// snapshots change.
/// </summary>
internal sealed class TreeSnapshotReader(
    DirectoryId mark,
    TreeSnapshotSettings settings,
    ulong epoch,
    OperationFacts facts,
    IOperationContext context
)
{
    /// <summary>The size of an entry's attributes, in characters, above which it is not cached.</summary>
    private const int MaxCachedAttributes = 1024;

    private static readonly TimeSpan CacheTime = TimeSpan.FromMinutes(1);

    private readonly NameHistories _histories = new(mark, facts, context);
    private readonly PresentDirectories _present = new(facts, context);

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

    public static Task<IReply?> LookupLiveAsync(TreeName name, OperationFacts facts, IOperationContext context) =>
        AskLiveAsync(new Lookup(name.Directory, facts.NewOp(), name.Name, null) { InSleep = true }, facts, context);

    public Task<IReply?> LookupLiveAsync(DirectoryId directory, string name) =>
        LookupLiveAsync(new(directory, name), facts, context);

    /// <param name="live">The directory's reply to a query.</param>
    /// <returns>Null if the directory is not part of the snapshot.</returns>
    public async Task<PastDirectory?> ReadDirectoryAsync(IReply? live)
    {
        if (live is null || MarkOf(live) != mark)
            return null;

        var today = StateOf(live);
        _present.Observe(live.Directory, live);
        if (FindCached<PastDirectory>(live.Directory, epoch) is { } known)
            return known with { Today = today?.Self };

        var record = await ReadRecordAsync(live.Directory, live);
        var sums = await ReadRowAsync(UndoKeys.Summary(mark, live.Directory));
        var summary = sums is null ? today?.Summary : DirectorySummary.Codec.Decode(sums.Previous);
        return record is null || summary is null
            ? null
            : Cache(
                new PastDirectory(record with { Times = summary.Times }, summary, today?.Self),
                live.Directory,
                epoch
            );
    }

    /// <param name="live">The directory's reply to a lookup of the name.</param>
    public async Task<DirectoryEntry?> ReadEntryAsync(IReply? live, string name)
    {
        if (live is null || MarkOf(live) != mark || !UndoRules.IsRecorded(name))
            return null;
        if (FindCached<DirectoryEntry>(live.Directory, epoch, name) is { } known)
            return known;

        var row = await ReadRowAsync(UndoKeys.Entry(mark, live.Directory, name));
        var entry = row is null ? (live as Found)?.Entry : NameHistories.EntryOf(row);
        if (entry is not null)
            CacheEntry(live.Directory, entry);
        return entry;
    }

    /// <summary>Checks whether a name is missing because root has taken it out of the snapshot.</summary>
    public async Task<bool> IsPurgedAsync(DirectoryId directory, string name) =>
        await ReadRowAsync(UndoKeys.Entry(mark, directory, name)) is { PurgedFrom: > 0 };

    /// <summary>Checks whether root has taken an entry out of the snapshot, whatever its name was then.</summary>
    public Task<bool> IsPurgedAsync(DirectoryEntry entry) =>
        entry is ChildEntry child
            ? HasPurgedRowAsync(UndoKeys.Location(mark, child.Id))
            : IsFilePurgedAsync(NameHistories.IdentityOf(entry).Inode);

    public Task<bool> IsFilePurgedAsync(ulong inode) => HasPurgedRowAsync(UndoKeys.InodeLocation(mark, inode));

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
        var (names, last, epochs) = await _histories.ReadRangeAsync(live, after, limit);
        IsRemoved |= !epochs.Snapshots.Contains(epoch);
        var entries = names.Select(name => name.Entries.At(epoch)).OfType<DirectoryEntry>().ToList();
        entries.ForEach(entry => CacheEntry(live.Directory, entry));
        return new(entries.FindAll(entry => EntryRoles.OfName(entry.Name).HasKey()), last);
    }

    /// <summary>Returns a directory and then its ancestors, or null if it was not in the tree at that time.</summary>
    public async ValueTask<List<PastLocation>?> ReadWayAsync(DirectoryId directory)
    {
        var way = new List<PastLocation>();
        while (way.Count <= EosPath.MaxPath)
        {
            var isTop = directory.Value == settings.Top;
            var name = isTop ? new(default, "") : await LocateAsync(directory);
            if (name is not { } at || await ReadRecordAsync(directory, null) is not { } record)
                break;
            way.Add(new(record, await _present.ReadAsync(directory), at));
            if (isTop)
                return way;
            directory = at.Directory;
        }

        return null;
    }

    /// <summary>Finds a hard link's target and the directory that held it, or returns null.</summary>
    public async Task<(DirectoryId Home, FileEntry Target)?> FindTargetAsync(DirectoryId near, string hidden)
    {
        var local = FindCached<DirectoryEntry>(near, epoch, hidden) ?? await FindAsync(near, hidden);
        if (local is FileEntry here && HardLinkRules.IsShared(here))
            return (near, here);

        var homes = FindCached<List<NameHistory>>(near, name: hidden)
            ?? Cache(await _histories.OfTargetAsync(near, hidden), near, name: hidden);
        foreach (var (name, entries) in homes)
            if (StateIn(entries) is FileEntry target && HardLinkRules.IsShared(target))
                return (name.Directory, target);
        return null;
    }

    private static (DirectoryRecord Self, DirectorySummary Summary)? StateOf(IReply? live) =>
        live switch
        {
            Found found => (found.Self, new(found.Self.Times, found.Counts, found.Tree)),
            Page page => (page.Self, new(page.Self.Times, page.Counts, page.Tree)),
            _ => null,
        };

    /// <param name="at">The epoch, or 0 for a value that covers all snapshots.</param>
    private T? FindCached<T>(DirectoryId directory, ulong at = 0, string name = "")
        where T : class => facts.Cache.Snapshots.Find<T>(KeyOf<T>(directory, at, name), facts.Now);

    private T Cache<T>(T value, DirectoryId directory, ulong at = 0, string name = "")
        where T : class =>
        IsRemoved ? value : facts.Cache.Snapshots.Add(KeyOf<T>(directory, at, name), value, facts.Now + CacheTime);

    private CacheKey KeyOf<T>(DirectoryId directory, ulong at, string name) =>
        new(typeof(T), mark, settings.LastEpoch, settings.Removals, directory, at, name);

    private void CacheEntry(DirectoryId directory, DirectoryEntry entry)
    {
        var attributes = entry is FileEntry file ? file.File.Attributes : ((ChildEntry)entry).Seed.Attributes;
        if (attributes.Sum(one => one.Key.Length + one.Value.Length) <= MaxCachedAttributes)
            Cache(entry, directory, epoch, entry.Name);
        if (entry is ChildEntry child)
            Cache(new CachedName(new(directory, child.Name)), child.Id, epoch);
    }

    private T? StateIn<T>(UndoHistory<T> history)
        where T : class
    {
        IsRemoved |= !history.Epochs.Snapshots.Contains(epoch);
        return history.At(epoch);
    }

    /// <param name="live">The directory's reply to a query, or null to send one if necessary.</param>
    private async ValueTask<DirectoryRecord?> ReadRecordAsync(DirectoryId directory, IReply? live)
    {
        if (FindCached<UndoHistory<DirectoryRecord>>(directory) is { } known)
            return StateIn(known);

        live ??= await LookupLiveAsync(directory, "");
        if (_present.Observe(directory, live).Mark != mark)
            return null;
        var records = await _histories.ReadItemAsync(UndoKeys.Record(mark, directory), StateOf(live)?.Self, row =>
            RecordShapes.Directory.Decode(row.Previous)
        );
        return StateIn(Cache(records, directory));
    }

    private async Task<bool> HasPurgedRowAsync(byte[] location)
    {
        var prefix = UndoKeys.Purged(location);
        foreach (var (directory, name) in await _histories.ReadReferencesAsync(prefix))
        {
            var row = await ReadRowAsync(UndoKeys.Entry(mark, directory, name));
            if (row is not null && row.References.Any(reference => reference.Span.SequenceEqual(prefix)))
                return true;
        }

        return false;
    }

    /// <summary>Finds the name of a directory that may have moved since.</summary>
    private async ValueTask<TreeName?> LocateAsync(DirectoryId directory)
    {
        if (FindCached<CachedName>(directory, epoch) is { } known)
            return known.Name;
        var names = FindCached<List<NameHistory>>(directory)
            ?? Cache(await _histories.OfDirectoryAsync(directory), directory);
        return names.Find(name => (StateIn(name.Entries) as ChildEntry)?.Id == directory)?.Name;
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

    private sealed record CacheKey(
        Type Kind,
        DirectoryId Mark,
        ulong LastEpoch,
        ulong Removals,
        DirectoryId Directory,
        ulong Epoch,
        string Name
    );

    private sealed record CachedName(TreeName Name);
}
