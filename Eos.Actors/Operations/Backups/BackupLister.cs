using System.Text.Json;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Operations;

/// <summary>
/// Lists a directory for a backup, as root. In a tree with the backup's snapshot, the current entries come from that
/// snapshot. Snapshots have no versions, so those come from the live directory, up to the time of the snapshot.
/// </summary>
internal sealed class BackupLister(BackupQuery query, OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    /// <summary>The size of the attributes at which a page ends, in characters.</summary>
    private const int MaxPageSize = 200_000;

    /// <summary>The names between these two include all S3 versions and version directories.</summary>
    private const string BeforeHistory = ".sys.s#",
        AfterHistory = ".sys.w";

    private readonly DirectoryId _directory = new(query.Directory);

    /// <summary>The snapshot that is read, or null if the directory is read live.</summary>
    private (TreeSnapshot Snapshot, TreeSnapshotReader Reader)? _past;

    public async Task<BackupPage> ListAsync()
    {
        var live = await TreeSnapshotReader.LookupLiveAsync(new(_directory, query.Name ?? ""), Facts, Context);
        SelectSnapshot(TreeSnapshotReader.MarkOf(live));
        var self = _past is { Reader: var reader }
            ? (await reader.ReadDirectoryAsync(live))?.Record
            : (live as Found)?.Self;
        if (self is null)
            throw Changed();

        var directory = await DescribeSelfAsync(self, (live as Found)?.Self);
        if (query.Name is not null)
            return new(directory, await DescribeAsync((live as Found)?.Entry is { } one ? [one] : []), null);
        if (directory.Self.Lacking is not null)
            return new(directory, [], null);

        var (items, next) = query.IsInHistory ? ([], query) : await ListCurrentAsync();
        if (next is { IsInHistory: true })
        {
            (var history, next) = await ListHistoryAsync(next);
            items.AddRange(history);
        }

        return _past is { Reader.IsRemoved: true } ? throw Changed() : new(directory, items, next);
    }

    private static EosException Changed() => new(Errno.Stale, "the directory or its snapshot has been removed");

    private void SelectSnapshot(DirectoryId mark)
    {
        if (query.Snapshots?.GetValueOrDefault(mark.Value) is not (> 0 and var epoch))
            return;
        if (Facts.Snapshots[mark] is not { } tree || tree.LastEpoch < epoch)
            throw new EosException(Errno.TryAgain, "this node does not know the snapshot yet");
        var snapshot = tree.Snapshots.FirstOrDefault(one => one.Epoch == epoch) ?? throw Changed();
        _past = (snapshot, new(mark, tree, epoch, Facts, Context));
    }

    private async Task<(List<BackupItem> Items, BackupQuery? Next)> ListCurrentAsync()
    {
        var (entries, last) = _past is { Reader: var reader }
            ? await reader.ReadEntriesAsync(_directory, query.After)
            : await ReadLiveAsync(query.After);
        (entries, last) = Fit(entries, last);
        var current = entries.Where(entry => EntryRoles.OfName(entry.Name).HasKey());
        var next =
            last is not null ? query with { After = last }
            : query.IsOfVersions ? null
            : query with { IsInHistory = true, After = BeforeHistory };
        return (await DescribeAsync(query.IsOfVersions ? current.Where(IsEarlierVersion) : current), next);

        bool IsEarlierVersion(DirectoryEntry entry) =>
            query.VersionsUpTo == 0
            || entry is not FileEntry { File: var file }
            || (file.Id.Value != query.CurrentVersion && file.Content.FirstEpoch <= query.VersionsUpTo);
    }

    private async Task<(List<BackupItem> Items, BackupQuery? Next)> ListHistoryAsync(BackupQuery position)
    {
        var (entries, last) = await ReadLiveAsync(position.After);
        var inRange = entries.FindAll(entry => string.CompareOrdinal(entry.Name, AfterHistory) < 0);
        (entries, last) = Fit(inRange, inRange.Count < entries.Count ? null : last);

        var items = new List<BackupItem>();
        foreach (var key in entries.GroupBy(entry => EntryRoles.VisibleName(entry.Name)))
        {
            var versions = key.OfType<FileEntry>().Where(entry => EntryRoles.OfName(entry.Name).IsObjectHistory());
            var shown = await FindShownAsync(key.Key);
            items.AddRange(await DescribeAsync(versions.Where(entry => IsBeforeSnapshot(entry.File, shown))));
            foreach (var child in key.OfType<ChildEntry>().Where(entry => HiddenNames.IsVersions(entry.Name)))
                items.Add(await DescribeVersionsAsync(child, key.Key, shown));
        }

        return (items, last is null ? null : position with { After = last });
    }

    /// <summary>Returns the file that the snapshot shows under a name or S3 key, or null.</summary>
    private async Task<FileRecord?> FindShownAsync(string key)
    {
        if (_past is not { Reader: var reader })
            return null;
        var plain = ObjectNames.IsPlain(key) ? await reader.FindAsync(_directory, key) as FileEntry : null;
        return (plain ?? await reader.FindAsync(_directory, ObjectNames.EscapedFile + key) as FileEntry)?.File;
    }

    /// <summary>Checks whether an S3 version was an earlier one at the snapshot. Empty ones have no epoch.</summary>
    private bool IsBeforeSnapshot(FileRecord version, FileRecord? shown) =>
        _past is not { Snapshot: var snapshot }
        || (
            version.ExactVersion() != shown?.ExactVersion()
            && version.Content.FirstEpoch <= snapshot.Epoch
            && (version.Content.Size > 0 || version.Times.Born.Seconds <= snapshot.CreatedAt)
        );

    /// <summary>
    /// Versions have the permissions of the file that has their name. They are left out if that is now another file
    /// than in the snapshot, with other permissions.
    /// </summary>
    private async Task<BackupItem> DescribeVersionsAsync(ChildEntry versions, string name, FileRecord? shown)
    {
        var item = DescribeChild(versions);
        var listing = item.Query! with { IsOfVersions = true };
        if (_past is not { Snapshot.Epoch: var epoch })
            return item with { Query = listing };

        var now = ((await AskAsync(Lookup(_directory, name)) as Found)?.Entry as FileEntry)?.File;
        if (now?.Inode == shown?.Inode || RulesOf(now) == RulesOf(shown))
            return item with { Query = listing with { VersionsUpTo = epoch, CurrentVersion = shown?.Id.Value ?? 0 } };

        var entry = new BackupEntry(versions.Name, Modes.FileType) { Lacking = "the file changed during the backup" };
        return new(entry, versions.Id.Value, 0);

        static string? RulesOf(FileRecord? file) => file is null ? null : BackupAccess.RulesOf(RecordOf("", file));
    }

    private async Task<PastEntries> ReadLiveAsync(string after)
    {
        var peek = new Peek(_directory, Facts.NewOp(), after, EntryPages.MaxEntries);
        return await TreeSnapshotReader.AskLiveAsync(peek, Facts, Context) switch
        {
            Page page => new([.. page.Entries], page.More ? page.Entries[^1].Name : null),
            Gone when _past is not null => new([], null),
            DirectoryProtocol.Refused refused => throw refused.Refusal.ToException(),
            _ => throw Changed(),
        };
    }

    /// <summary>Keeps as many leading entries as fit into a message, and at least one.</summary>
    private static PastEntries Fit(List<DirectoryEntry> entries, string? last)
    {
        var size = 0L;
        var fitting = entries.TakeWhile(entry => (size += SizeOf(entry)) - SizeOf(entry) < MaxPageSize).ToList();
        return new(fitting, fitting.Count < entries.Count ? fitting[^1].Name : last);

        static long SizeOf(DirectoryEntry entry) =>
            entry is FileEntry { File: var file }
                ? file.Link.Length + file.Attributes.Sum(one => one.Key.Length + one.Value.Length)
                : 0;
    }

    private async Task<List<BackupItem>> DescribeAsync(IEnumerable<DirectoryEntry> entries)
    {
        var items = new List<BackupItem>();
        foreach (var some in entries.Chunk(Facts.Settings.WalkWidth))
            items.AddRange((await Task.WhenAll(some.Select(DescribeOneAsync))).OfType<BackupItem>());
        return items;

        async Task<BackupItem?> DescribeOneAsync(DirectoryEntry entry) =>
            entry is ChildEntry child ? DescribeChild(child) : await DescribeFileAsync((FileEntry)entry);
    }

    private BackupItem DescribeChild(ChildEntry child) =>
        new(new(child.Name, Modes.DirectoryType), child.Id.Value, child.Seed.Times.Born.Nanoseconds)
        {
            Query = new(child.Id.Value) { Snapshots = query.Snapshots },
        };

    /// <returns>Null for a hard link that has just been removed.</returns>
    private async Task<BackupItem?> DescribeFileAsync(FileEntry entry)
    {
        var (home, file) = entry.File.IsHardLink ? await FindTargetAsync(entry) : (_directory, entry.File);
        if (file is null)
            return null;

        var record = RecordOf(entry.Name, file) with
        {
            IsVersion =
                query.IsOfVersions
                && EntryRoles.OfFile(EntryRole.VersionDirectory, entry.Name, file) == EntryRole.FileVersion,
            Link = entry.File.IsHardLink
                ? new(
                    file.Inode,
                    SharedNames.CountIn(file),
                    home == _directory,
                    entry.File.Attributes.GetValueOrDefault(HardLinkRules.CreatorKey)
                )
                : null,
            Shares =
                file.ShareId is { } id && EntryRoles.OfName(entry.Name).HasKey() && !query.IsOfVersions
                    ? SharesOf(new(IsFile: true, id))
                    : null,
            Lacking = file.IsOffline() ? "it is only on tape" : null,
        };
        var slot = EntryRoles.OfName(entry.Name).HasKey() ? _past?.Snapshot.Slot ?? 0 : 0;
        return new(record, file.Inode, file.Times.Changed.Nanoseconds)
        {
            Path = $"cid:{TreeSnapshotIds.Virtual(slot, _directory).Value}/{entry.Name}",
        };
    }

    private async Task<(DirectoryId Home, FileRecord? File)> FindTargetAsync(FileEntry link)
    {
        if (_past is { Reader: var reader })
            return await reader.FindTargetAsync(_directory, link.File.Link) is var (home, target)
                ? (home, target.File)
                : default;
        return await Shared.ResolveAsync(_directory, link) switch
        {
            LinkOutcome.Removed => default,
            LinkOutcome.Resolved(FileEntry { File: var file }, var at) => (at, file),
            _ => throw new EosException(Errno.TryAgain, $"the target of the hard link '{link.Name}' was not found"),
        };
    }

    private static BackupEntry RecordOf(string name, FileRecord file)
    {
        var properties = TreeEntry.Of(name, file, isShared: false).WithExplicitVersion().Properties;
        var type =
            file.IsLink ? Modes.LinkType
            : file.Special.Type != 0 ? file.Special.Type
            : Modes.FileType;
        var (size, checksum, layout, _) = file.Content;
        return new(name, type)
        {
            Owner = file.Owner,
            Mode = properties.Mode,
            Modified = properties.Modified.Nanoseconds,
            Attributes = BackupAttributes.Filter(properties.Attributes),
            Size = size,
            Checksum = size > 0 && checksum.Hex.Length > 0 ? $"{checksum.Type.Name()}:{checksum.Hex}" : null,
            Layout = size > 0 ? $"{layout.TypeName}:{layout.Stripes}" : null,
            Target = file.IsLink ? file.Link : null,
            Device = file.Special.Device,
        };
    }

    /// <summary>Attributes from <c>sys.attr.link</c> become the directory's own, as the link may not return.</summary>
    private async Task<BackupDirectory> DescribeSelfAsync(DirectoryRecord self, DirectoryRecord? today)
    {
        var attributes = await EffectiveAsync(self);
        var entry = new BackupEntry("", Modes.DirectoryType)
        {
            Owner = self.Owner,
            Mode = TreeEntry.Of("", self, "").Properties.Mode,
            Modified = self.Times.Modified.Nanoseconds,
            Attributes = BackupAttributes.Filter(attributes),
            Shares = SharesOf(new(IsFile: false, _directory.Value)),
            Lacking = self.Exclusion.IsActive ? "it is excluded from snapshots" : null,
        };
        return new(Facts.Roster()?.Store ?? "", entry)
        {
            Quota = self.Attributes.GetValueOrDefault(PastQuota.Key) ?? await ReadQuotaAsync(today),
            HasNotifications = attributes.ContainsKey(ObjectAttributes.Notifications),
        };
    }

    private async Task<string?> ReadQuotaAsync(DirectoryRecord? directory)
    {
        if (directory is not { IsQuotaNode: true })
            return null;
        return await AskAsync(new QuotaProtocol.ReadQuota(_directory, Facts.NewOp())) is QuotaProtocol.QuotaRead read
            ? JsonSerializer.Serialize(read.Book.Limits.ToArray())
            : throw Changed();
    }

    private string[]? SharesOf(SharedEntry entry) =>
        ShareTable.Of(Facts.Instance()).OfEntry(entry).Select(share => share.Id).ToArray() is [_, ..] ids ? ids : null;
}
