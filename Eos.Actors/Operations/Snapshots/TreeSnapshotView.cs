using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>
/// Answers queries as a directory would have at the time of a snapshot. Ids are virtual, hard links are resolved, and
/// records carry the <see cref="TreeSnapshotItem"/> with which access is decided.
/// </summary>
internal sealed class TreeSnapshotView(
    DirectoryId mark,
    TreeSnapshotSettings settings,
    TreeSnapshot snapshot,
    OperationFacts facts,
    IOperationContext context
)
{
    private readonly TreeSnapshotReader _reader = new(mark, settings, snapshot.Epoch, facts, context);
    private readonly LastPermissions _last = new(mark, new(settings.Top), snapshot.Epoch, facts, context);
    private readonly TreeSnapshotItem _item = new(mark) { Epoch = snapshot.Epoch };

    /// <summary>Returns the view of a tree's snapshot, or null if no snapshot has the slot.</summary>
    public static TreeSnapshotView? Of(DirectoryId mark, int slot, OperationFacts facts, IOperationContext context) =>
        facts.Snapshots[mark] is { } settings
        && settings.Snapshots.FirstOrDefault(one => one.Slot == slot) is { } snapshot
            ? new(mark, settings, snapshot, facts, context)
            : null;

    public static DirectoryRecord ToVirtual(DirectoryRecord record, int slot, TreeSnapshotItem item) =>
        record with
        {
            Id = TreeSnapshotIds.Virtual(slot, record.Id),
            Parent = TreeSnapshotIds.Virtual(slot, record.Parent),
            IsQuotaNode = false,
            Tree = default,
            Snapshots = default,
            Attributes = record.Attributes.RemoveRange(record.Attributes.Keys.Where(IsLiveState)),
            InSnapshot = item,
        };

    /// <summary>
    /// Returns the entry <c>.snap/NAME</c> of a directory, or null if the snapshot does not include it.
    /// </summary>
    /// <param name="live">The directory's reply to a lookup.</param>
    public async Task<ChildEntry?> DescribeTopAsync(IReply live)
    {
        if (await _reader.ReadDirectoryAsync(live) is not { } directory)
            return null;
        if (await _reader.ReadWayAsync(live.Directory) is not { } way || _reader.IsRemoved)
            return null;
        return new(
            snapshot.Name,
            Show(directory, _item) with
            {
                InSnapshot = _item with { Ancestors = AncestorsOf(way) },
            }
        );
    }

    /// <param name="live">The live directory's reply to the corresponding query.</param>
    /// <returns>Null if the snapshot does not include the directory.</returns>
    public async Task<IReply?> AnswerAsync(IForDirectory message, IReply live)
    {
        if (await _reader.ReadDirectoryAsync(live) is not { } directory)
            return null;
        if (await _reader.ReadWayAsync(live.Directory) is not { } way)
            return null;

        var self = Show(directory, _item with { Limits = await _last.OfDirectoryAsync(way) });
        IReply? reply = (message is Peek peek ? peek.Question : message) switch
        {
            _ when self.Exclusion.IsActive => ExcludedContents.Answer(message, self),
            Lookup lookup => FoundOf(lookup, await FindAsync(directory, live, lookup.Name)),
            KeyCommands.LookupKey key => FoundOf(key, await FindKeyAsync(directory, live, key)),
            ReadPage page => await ReadPageAsync(directory, self, live, page),
            KeyCommands.ReadKeys keys => await new TreeSnapshotKeys(_reader).ReadAsync(keys, self, entries =>
                ShowAsync(directory, entries)
            ),
            OpenStateProtocol.Hold hold when await FindAsync(directory, live, hold.Name) is FileEntry held =>
                new OpenStateProtocol.Held(self.Id, hold.Call.Op, held.File),
            _ => null,
        };
        return _reader.IsRemoved ? null : reply;

        Found FoundOf(IQuery query, DirectoryEntry? entry) =>
            new(self.Id, query.Op, self, directory.Summary.Counts, entry, null) { Tree = directory.Summary.Tree };
    }

    /// <summary>Checks for an attribute that holds a lock, share or quota, which do not apply in a snapshot.</summary>
    private static bool IsLiveState(string key) =>
        WriteLock.IsKey(key) || key is LockRules.Key or RangeLockRules.Key or AttributeKeys.ShareId or PastQuota.Key;

    private static ImmutableArray<DirectoryRecord> AncestorsOf(List<PastLocation> way) =>
        [.. way.Skip(1).SelectMany(above => above.Records)];

    private DirectoryRecord Show(PastDirectory directory, TreeSnapshotItem item)
    {
        if (directory.Today is not { } today)
            return ToVirtual(directory.Record, snapshot.Slot, item);

        var attributes = RestoredProperties.Merge(directory.Record.Attributes, today.Attributes, key =>
            key is BucketPolicy.Key or PublicAccess.Key
        );
        return ToVirtual(
            directory.Record with
            {
                Attributes = attributes,
            },
            snapshot.Slot,
            item with
            {
                Directories = [today],
                PastAttributes = directory.Record.Attributes,
            }
        );
    }

    private FileEntry Show(string name, FileRecord file, TreeSnapshotItem item) =>
        new(
            name,
            SharedNames.Without(file) with
            {
                Origin = new(TreeSnapshotIds.Virtual(snapshot.Slot, file.Inode)),
                Opened = null,
                Snapshots = default,
                Attributes = SharedNames.Without(file).Attributes.RemoveRange(file.Attributes.Keys.Where(IsLiveState)),
                InSnapshot = item with { Links = SharedNames.CountIn(file) },
            }
        );

    /// <summary>Converts an entry for a listing, which needs no permissions of the entry itself.</summary>
    private async Task<DirectoryEntry?> ShowAsync(PastDirectory directory, DirectoryEntry entry) =>
        entry switch
        {
            ChildEntry child when TreeRules.IsProc(directory.Today ?? directory.Record, child.Name) => null,
            ChildEntry child => child with { Seed = ToVirtual(child.Seed, snapshot.Slot, _item) },
            FileEntry { File: { IsHardLink: true } link } => await _reader.FindTargetAsync(
                directory.Record.Id,
                link.Link
            )
                is (_, FileEntry target)
                ? Show(entry.Name, target.File, _item)
                : null,
            _ => Show(entry.Name, ((FileEntry)entry).File, _item),
        };

    private async Task<List<DirectoryEntry>> ShowAsync(PastDirectory directory, IEnumerable<DirectoryEntry> entries)
    {
        var shown = new List<DirectoryEntry>();
        foreach (var some in entries.Chunk(facts.Settings.WalkWidth))
            shown.AddRange(
                (await Task.WhenAll(some.Select(entry => ShowAsync(directory, entry)))).OfType<DirectoryEntry>()
            );
        return shown;
    }

    /// <summary>Looks up a name, together with all records whose permissions a reader of the file needs.</summary>
    private async Task<DirectoryEntry?> FindAsync(PastDirectory directory, IReply? live, string name)
    {
        var entry =
            name.Length > 0 && EntryRoles.OfName(name).HasKey() ? await _reader.ReadEntryAsync(live, name) : null;
        if (entry is not FileEntry { File: var file })
            return entry is null ? null : await ShowAsync(directory, entry);

        var item = _item;
        if (file.IsHardLink)
        {
            if (await _reader.FindTargetAsync(directory.Record.Id, file.Link) is not (var home, FileEntry target))
                return null;
            var creator = HardLinkRules.CreatorOf(file);
            file = target.File;
            // The target stays when its directory is purged, but the permissions above it are then unknown.
            item = await _reader.ReadWayAsync(home) is { } way
                ? item with
                {
                    Directories = way[0].Records,
                    Ancestors = AncestorsOf(way),
                    Link = new(creator, [.. way.Select(one => one.Record)]),
                    Limits = await _last.OfDirectoryAsync(way),
                }
                : item with
                {
                    Link = new(creator, []),
                    Limits = [HistoryLimit.Unknown(file.Owner)],
                };
        }

        return Show(name, file, await _last.AddFileAsync(item, file, live!, name));
    }

    private async Task<DirectoryEntry?> FindKeyAsync(PastDirectory directory, IReply live, KeyCommands.LookupKey key)
    {
        var entry = ObjectNames.IsPlain(key.Name) ? await FindAsync(directory, live, key.Name) : null;
        if (entry is not FileEntry { File.IsLink: false })
        {
            var escaped = ObjectNames.EscapedFile + key.Name;
            entry = await FindAsync(directory, await _reader.LookupLiveAsync(live.Directory, escaped), escaped);
        }

        return entry is FileEntry file && (key.Version.Length == 0 || file.File.IsVersion(key.Version)) ? entry : null;
    }

    private async Task<Page> ReadPageAsync(PastDirectory directory, DirectoryRecord self, IReply live, ReadPage query)
    {
        var limit = (int)Math.Clamp(query.Limit, 1, EntryPages.MaxEntries);
        var range = await _reader.ReadEntriesAsync(live, query.After, limit);
        var shown = await ShowAsync(directory, range.Entries);
        // A page that has more must not be empty, because its last name is the cursor.
        while (shown.Count == 0 && range.Last is { } after)
        {
            range = await _reader.ReadEntriesAsync(live.Directory, after);
            shown = await ShowAsync(directory, range.Entries);
        }

        var weight = 0;
        List<DirectoryEntry> fitting =
        [
            .. shown.TakeWhile(
                (entry, i) =>
                    ((weight += EntryRecord.Encode(entry).Length) <= EntryPages.MaxAnswer && i < limit) || i == 0
            ),
        ];
        var hasMore = fitting.Count > 0 && (range.Last is not null || fitting.Count < shown.Count);
        return new(query.Directory, query.Op, self, [.. fitting], hasMore)
        {
            Counts = directory.Summary.Counts,
            Tree = directory.Summary.Tree,
        };
    }
}
