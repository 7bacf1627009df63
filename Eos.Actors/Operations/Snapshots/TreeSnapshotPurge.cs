using Eos.Api;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Namespace.DirectoryProtocol;
using static Eos.Namespace.TreeSnapshotProtocol;

namespace Eos.Operations;

/// <summary>
/// Takes entries out of a tree's unlocked snapshots, by replacing their undo rows and those of everything below them.
/// The tree's worker then deletes the preserved files that no row names. Each directory is read once to plan and once
/// to purge, however many snapshots show it.
/// </summary>
internal sealed class TreeSnapshotPurge(
    DirectoryId mark,
    TreeSnapshotSettings settings,
    IReadOnlySet<ulong> unlocked,
    OperationFacts facts,
    IOperationContext context
)
{
    private const int MaxBatchBytes = 64 << 10;

    private readonly NameHistories _histories = new(mark, facts, context);

    /// <summary>
    /// The directories to empty, parents first, each with the epochs of the snapshots to empty it in.
    /// </summary>
    private readonly OrderedDictionary<DirectoryId, HashSet<ulong>> _directories = [];
    private readonly Queue<(DirectoryId Directory, List<ulong> Epochs)> _unread = [];

    /// <summary>The hard links in those directories, by target.</summary>
    private readonly Dictionary<string, List<PastLink>> _links = [];
    private readonly Dictionary<DirectoryId, UndoHistory<DirectoryRecord>> _records = [];
    private readonly Dictionary<PreservedName, ulong> _sizes = [];
    private readonly List<PurgedEntry> _targets = [];
    private readonly List<PurgedEntry> _tops = [];

    /// <summary>The number of different file contents in the plan.</summary>
    public int Files => _sizes.Count;

    public ulong Bytes => _sizes.Values.Aggregate(0ul, (sum, size) => sum + size);

    /// <summary>Plans to purge each name from those of its snapshots that are unlocked.</summary>
    public async Task PlanAsync(IEnumerable<(NameHistory History, List<ulong> Epochs)> names)
    {
        foreach (var (history, epochs) in names)
        {
            var purged = epochs.FindAll(unlocked.Contains);
            _tops.AddRange(RangesOf(history, purged));
            await AddAsync(history, purged);
        }

        while (_unread.TryDequeue(out var next))
            await foreach (var page in ReadPagesAsync(next.Directory))
            foreach (var history in page)
                await AddAsync(history, next.Epochs);

        foreach (var (hidden, links) in _links)
            await AddTargetAsync(hidden, links);
    }

    /// <summary>Purges from the bottom up, so that a repetition finds what an interrupted run has left.</summary>
    /// <returns>The error, or null on success.</returns>
    public async Task<Refusal?> RunAsync()
    {
        if (await StoreAsync(_targets) is { } failure)
            return failure;
        foreach (var (directory, epochs) in _directories.Reverse())
        await foreach (var page in ReadPagesAsync(directory))
            if (await StoreAsync(page.SelectMany(history => RangesOf(history, epochs))) is { } error)
                return error;
        return await StoreAsync(_tops);
    }

    /// <summary>
    /// Returns the runs of consecutive snapshots, among the given ones, that have the same entry of the name.
    /// </summary>
    private List<PurgedEntry> RangesOf(NameHistory history, ICollection<ulong> epochs)
    {
        var ranges = new List<PurgedEntry>();
        var previous = 0ul;
        foreach (var epoch in settings.Snapshots.Select(snapshot => snapshot.Epoch))
        {
            if (epochs.Contains(epoch) && history.Entries.At(epoch) is { } entry)
            {
                if (
                    ranges is [.., var open]
                    && open.Last == previous
                    && NameHistories.IdentityOf(open.Entry) == NameHistories.IdentityOf(entry)
                )
                    ranges[^1] = open with { Last = epoch };
                else
                    ranges.Add(new(history.Name.Directory, entry, epoch, epoch));
            }
            previous = epoch;
        }

        return ranges;
    }

    private async Task AddAsync(NameHistory history, List<ulong> epochs)
    {
        var states = epochs.ConvertAll(epoch => (Epoch: epoch, Entry: history.Entries.At(epoch)));
        foreach (var (epoch, entry) in states)
        {
            if (entry is FileEntry { File: { IsHardLink: true } link })
            {
                // An excluded directory has no rows for its newer links, which the target's count does not include.
                if (await IsExcludedAsync(history.Name.Directory, epoch))
                    continue;
                _links.TryAdd(link.Link, []);
                _links[link.Link].Add(new(epoch, history.Name, link.Id));
            }
            else if (entry is FileEntry { File: var file })
                _sizes[PreservedName.Of(file)] = file.Content.Size;
        }

        var children = states.Where(state => state.Entry is ChildEntry);
        foreach (var child in children.GroupBy(state => ((ChildEntry)state.Entry!).Id, state => state.Epoch))
            await AddDirectoryAsync(child.Key, [.. child]);
    }

    private async Task<bool> IsExcludedAsync(DirectoryId directory, ulong epoch)
    {
        if (!_records.TryGetValue(directory, out var records))
        {
            var live = await TreeSnapshotReader.LookupLiveAsync(new(directory, ""), facts, context) as Found;
            _records[directory] = records = await _histories.ReadItemAsync(
                UndoKeys.Record(mark, directory),
                live?.Self,
                row => RecordShapes.Directory.Decode(row.Previous)
            );
        }

        return records.At(epoch) is { Exclusion.IsActive: true };
    }

    private async Task AddDirectoryAsync(DirectoryId directory, List<ulong> epochs)
    {
        // A directory in the recycle bin is not shown, but its undo rows hold space too.
        if (_directories.TryAdd(directory, []))
            foreach (var epoch in unlocked.Except(epochs).ToList())
                if (await new TreeSnapshotReader(mark, settings, epoch, facts, context).ReadWayAsync(directory) is null)
                    epochs.Add(epoch);

        if (epochs.FindAll(_directories[directory].Add) is [_, ..] added)
            _unread.Enqueue((directory, added));
    }

    /// <summary>Plans to purge a hard link target from the snapshots in which it loses all its links.</summary>
    private async Task AddTargetAsync(string hidden, List<PastLink> links)
    {
        context.NoteProgress();
        foreach (var history in await _histories.OfTargetAsync(links[0].Name.Directory, hidden))
        {
            var epochs = new List<ulong>();
            foreach (var lost in links.GroupBy(link => link.Epoch))
                if (await LosesAllLinksAsync(history, lost))
                    epochs.Add(lost.Key);
            _targets.AddRange(RangesOf(history, epochs));
            await AddAsync(history, epochs);
        }
    }

    /// <summary>Checks whether each link of a target in one snapshot is in the plan, or was purged earlier.</summary>
    private async Task<bool> LosesAllLinksAsync(NameHistory history, IGrouping<ulong, PastLink> lost)
    {
        if (history.Entries.At(lost.Key) is not FileEntry { File: var target })
            return false;
        if (SharedNames.CountIn(target) <= lost.Count())
            return true;

        context.NoteProgress();
        var reader = new TreeSnapshotReader(mark, settings, lost.Key, facts, context);
        var (home, names) = (history.Name.Directory, SharedNames.Of(target));
        var lostAtHome = lost.Where(link => link.Name.Directory == home).Select(link => link.Name.Name);
        foreach (var name in names.Local.Except(lostAtHome))
            if (!await reader.IsPurgedAsync(home, name))
                return false;
        foreach (var id in names.Remote.Except(lost.Select(link => link.Id)))
            if (!await reader.IsFilePurgedAsync(id.Value))
                return false;
        return true;
    }

    private async IAsyncEnumerable<List<NameHistory>> ReadPagesAsync(DirectoryId directory)
    {
        for (var after = ""; after is not null; )
        {
            context.NoteProgress();
            var query = new Peek(directory, facts.NewOp(), after, EntryPages.MaxEntries);
            var live = await TreeSnapshotReader.AskLiveAsync(query, facts, context);
            if (TreeSnapshotReader.MarkOf(live) != mark)
                yield break;
            var (names, last, _) = await _histories.ReadRangeAsync(live!, after, EntryPages.MaxEntries);
            after = last;
            yield return names.FindAll(history => EntryRoles.OfName(history.Name.Name).HasKey());
        }
    }

    private async Task<Refusal?> StoreAsync(IEnumerable<PurgedEntry> entries)
    {
        var bytes = 0L;
        foreach (var batch in entries.GroupBy(one => (bytes += PurgedEntry.Codec.Encode(one).Length) / MaxBatchBytes))
        {
            context.NoteProgress();
            var reply = await facts.OwnIds.UseAsync(TreeSnapshotStore.Keeper.Caller, call =>
                context.AskDirectoryAsync(new PurgeEntries(mark, call, [.. batch]))
            );
            if (reply is not Done)
                return DirectorySession.RefusalOf(reply, $"{TreeSnapshotStore.RootOf(facts.Settings.Instance)}");
        }

        return null;
    }

    private readonly record struct PastLink(ulong Epoch, TreeName Name, FileId Id);
}
