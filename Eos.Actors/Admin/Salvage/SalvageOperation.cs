using System.Globalization;
using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Scheduling;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Runs one page of <c>ns salvage</c>, which compares the replicas on all disks with the index in file id order. Each
/// difference is a record. The first line is the <c>after</c> value for the next page, or empty; further lines are
/// warnings.
/// </summary>
internal sealed class SalvageOperation(AdminFacts admin, OperationFacts facts)
    : ReplicaOperation(admin.Request.Head, admin.Who, facts)
{
    /// <summary>The approximate number of files per page. Their paths must fit in one message.</summary>
    private const int PageFiles = 128;
    private const int MaxPageChars = 40_000;

    /// <summary>Starts the position of the last pages, which check snapshots once all files have their data.</summary>
    private const string InSnapshots = "snapshots:";

    private HashSet<FsId> _online = [];

    /// <summary>The filesystems that are offline but may return with their data.</summary>
    private HashSet<FsId> _offline = [];

    private LostAndFound LostAndFound => field ??= new(admin.Request.Head, Who, Facts, Context);

    private bool IsDryRun => admin.Has("dry-run");

    private bool IsAfterRestore => Facts.DeletionPause.Check(DeletionKind.Cleanup) == PauseCause.Restore;

    private TreeSnapshotCheck SnapshotCheck => field ??= new(Facts, Context);

    private PreservedFileSalvage Snapshots => field ??= new(Facts, Context);

    protected override async Task<IFinal> RunAsync()
    {
        if (admin.Option("after").StartsWith(InSnapshots, StringComparison.Ordinal))
            return await CheckSnapshotsAsync(admin.Option("after")[InSnapshots.Length..]);

        _ = Digits.TryParse(admin.Option("after"), out ulong after);
        var places = Facts.Places;
        _online = [.. places.View.Filesystems.Keys.Where(fs => places.PresenceOf(fs) == Presence.Online)];
        var sweeping = _online.Where(fs => places.View.Filesystems[fs].Report.Health.IsSweeping).Order().ToList();
        if (after == 0 && sweeping.Count > 0 && !Facts.DeletionPause.Allows(DeletionKind.Cleanup))
            return Refuse(
                Errno.Busy,
                $"{HealthRules.FormatSubject("filesystem", sweeping)} still recovering the last uploads; try again later"
            );

        var absent = await HealthOperation.ReadAbsentAsync(Context, places);
        _offline = [.. places.View.Filesystems.Keys.Union(absent).Except(_online).Where(fs => !IsGone(fs))];
        var limit = (uint)Math.Max(2, PageFiles / Math.Max(1, _online.Count));
        var lists = await Context.OrderAsync(
            [
                .. _online.Select(fs => new ReplicaOrder(fs, Facts.NewOp(), OrderKind.List, new(after), "")
                {
                    Limit = limit,
                    // A power cut can leave an acknowledged update pending. During this pause, no sweep drops it.
                    ListsPending = IsAfterRestore,
                }),
            ],
            Timeout
        );
        if (lists.FirstOrDefault(list => !list.IsDone) is { } silent)
            return Refuse(Errno.TryAgain, $"filesystem {silent.Fs} failed to list its files: {silent.Text}");
        if (
            await Context.ReadRowsAsync(NamespaceIndex.Files, default, NamespaceIndex.Key(new FileId(after)), PageFiles)
            is not { } rows
        )
            return Refuse(Errno.NotSupported, "this instance has no indexes");

        var named = rows.Rows.ToDictionary(row => FileOf(row.Key), row => NamespaceIndex.SpotOf(row.Value.Span));
        var found = SalvageRules.FindCopies(lists).ToLookup(copy => copy.Record.File);
        var last = lists
            .Where(list => list.Listed.Length == limit)
            .Select(list => list.Listed[^1].File.Value)
            .Concat(rows.More ? [named.Keys.Max().Value] : [])
            .Append(ulong.MaxValue)
            .Min();
        var files = named.Keys.Union(found.Select(copies => copies.Key)).Where(file => file.Value <= last).Order();
        return await CompareAsync([.. files], named, found, last);
    }

    /// <summary>Checks whether an administrator has declared a filesystem lost. Time offline is not enough.</summary>
    private bool IsGone(FsId fs) =>
        admin.Option("gone").Split(',').Contains(fs.ToString())
        || Facts.View().Configuration.Filesystems.GetValueOrDefault(fs)
            is { IsUnregistered: true }
                or { Status: FstProtocol.ConfigStatus.DrainDead or FstProtocol.ConfigStatus.Empty };

    private static FileId FileOf(ReadOnlyMemory<byte> key) =>
        new(System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(key.Span[^sizeof(ulong)..]));

    private async Task<IFinal> CompareAsync(
        List<FileId> files,
        Dictionary<FileId, NamespaceIndex.Spot> named,
        ILookup<FileId, (FsId Fs, ReplicaRecord Record)> found,
        ulong last
    )
    {
        var replies = await AskAllAsync(
            from directory in files.Where(named.ContainsKey).GroupBy(file => named[file].Directory)
            from some in directory.Chunk(LookupFiles.Max)
            select new LookupFiles(directory.Key, Facts.NewOp(), [.. some])
        );
        var entries = replies.OfType<FilesFound>().SelectMany(reply => reply.Files).ToLookup(entry => entry.File.Id);
        var records = new List<AdminRecord>();
        var room = MaxPageChars;
        foreach (var file in files)
        {
            var record = default(AdminRecord);
            if (!named.TryGetValue(file, out var spot))
                record = await AdoptOrphanAsync(file, found[file]);
            else if (entries[file].FirstOrDefault() is { } entry)
                record =
                    MayHaveBeenPublished(entry) && SalvageRules.HasBytes(entry.File, found[file])
                        ? await SetAsideAsync(spot.Directory, entry)
                        : await CompareAsync(spot.Directory, entry, found[file]);
            if (record is null)
                continue;
            records.Add(record);
            if ((room -= record.Pairs.Sum(pair => pair.Key.Length + pair.Value.Length)) < 0)
                return PageOf(records, file.Value);
        }
        return PageOf(records, last);
    }

    private Report PageOf(List<AdminRecord> records, ulong last)
    {
        if (last != ulong.MaxValue)
            return new Report(Op, [.. records], [last.ToString(CultureInfo.InvariantCulture)]);
        var warning =
            $"these filesystems are offline and were not compared: {string.Join(' ', _offline.Order().Take(100))}. Specify those that were retired or lost with --gone";
        var next = Facts.Snapshots.Trees.IsEmpty ? "" : InSnapshots;
        return new Report(Op, [.. records], _offline.Count == 0 ? [next] : [next, warning]);
    }

    private async Task<IFinal> CheckSnapshotsAsync(string after)
    {
        if (after.Length % 2 != 0 || !after.All(char.IsAsciiHexDigit))
            return Refuse(Errno.Invalid, $"'{after}' is not a valid position to resume a salvage from");

        var (lost, next) = await SnapshotCheck.FindLostAsync(Convert.FromHexString(after));
        var records = new List<AdminRecord>();
        foreach (var past in lost)
        {
            var preserved = await Snapshots.FindAsync(past.Mark, PreservedName.Of(past.File));
            if (preserved is { Content.Locations.IsEmpty: true })
                continue; // This loss has been listed already.

            var record = RecordOf("lost", past.File.Id, past.File.Content.Size, [], past.Path);
            records.Add(
                IsDryRun || preserved is not null ? record : WithOutcome(record, await Snapshots.RecordLossAsync(past))
            );
        }

        return new Report(Op, [.. records], [next is null ? "" : InSnapshots + Convert.ToHexString(next)]);
    }

    private async Task<AdminRecord> AdoptCopyAsync(DirectoryId mark, FileRecord copy)
    {
        var name = PreservedName.Of(copy);
        var record = await RecordOfAsync("snapshot", name.DirectoryIn(mark), new FileEntry($"{name}", copy));
        return IsDryRun ? record : WithOutcome(record, await Snapshots.AdoptAsync(mark, name, copy));
    }

    /// <summary>
    /// Links data that has no name into lost+found. The index was read after the disks, so the data is not a new
    /// file's.
    /// </summary>
    private async Task<AdminRecord> AdoptOrphanAsync(FileId id, IEnumerable<(FsId Fs, ReplicaRecord Record)> found)
    {
        if (SalvageRules.FindVersion(found, Facts.Now) is not { } file)
            return RecordOf("fragment", id, 0, found.Select(copy => copy.Fs), "");
        if (PreservedName.Of(file).File != id)
        {
            var mark = SnapshotCheck.MarkOfStore(found.First().Record.Directory);
            if (mark != default && await Snapshots.IsNeededAsync(mark, file))
                return await AdoptCopyAsync(mark, file);

            var content = file.Content with { Lineage = null };
            file = file with { Content = content };
        }

        var record = RecordOf("nameless", id, file.Content.Size, file.Content.Locations, $"{LostAndFound.PathFor(id)}");
        return IsDryRun ? record : WithError(record, await LostAndFound.AdoptAsync(file));
    }

    /// <summary>
    /// Checks for a part or staged file of the restored metadata. It may be the only copy of a file that was published
    /// after the backup, and would expire as an unfinished upload. A restore restarts every node.
    /// </summary>
    private bool MayHaveBeenPublished(FileEntry entry) =>
        IsAfterRestore
        && EntryRoles.OfName(entry.Name).IsUnfinished()
        && entry.File.Content.Size > 0
        && entry.File.Times.Born < Facts.StartedAt;

    /// <summary>Moves a part or staged file into lost+found.</summary>
    private async Task<AdminRecord> SetAsideAsync(DirectoryId directory, FileEntry entry)
    {
        var (file, from) = (entry.File, await PathOfAsync(directory, entry));
        var path = LostAndFound.PathFor(file.Id);
        var record = RecordOf("upload", file.Id, file.Content.Size, file.Content.Locations, $"{path}")
            .Add("old-path", $"{from}");
        return IsDryRun ? record : WithError(record, await LostAndFound.MoveAsync(from, directory, entry));
    }

    /// <summary>Removes the name of a part or staged file whose data was deleted when its upload ended.</summary>
    private async Task<AdminRecord> ForgetUploadAsync(DirectoryId directory, FileEntry entry)
    {
        var record = await RecordOfAsync("ended", directory, entry);
        if (IsDryRun)
            return record;
        var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.RemoveFile(directory, call, entry.Name)
        {
            Only = entry.File.Id,
        });
        if (reply is DirectoryProtocol.Done)
            await ClearFaultsAsync(entry.File);
        return WithOutcome(record, reply);
    }

    /// <summary>
    /// Compares a file with the disks. Returns null if its data is present, or may be on an offline filesystem.
    /// </summary>
    private async Task<AdminRecord?> CompareAsync(
        DirectoryId directory,
        FileEntry entry,
        IEnumerable<(FsId Fs, ReplicaRecord Record)> found
    )
    {
        var file = entry.File;
        if (SalvageRules.HasBytes(file, found))
            return SalvageRules.FindBetter(file, found, _online, Facts.Now) is { } better
                ? await ApplyFoundVersionAsync(directory, entry, better)
                : null;

        var other = SalvageRules.FindVersion(found, Facts.Now);
        if (other?.Open == file.Open && !IsAfterRestore && await IsEvictedAsync(directory, entry))
            return null; // The copy is being deleted, and may be gone since the listing.

        var isUsable = other?.Content.Generation >= file.Content.Generation;
        if ((!isUsable && file.Content.Locations.Any(_offline.Contains)) || await HasNewBytesAsync(directory, entry))
            return null;
        return isUsable
            ? await ApplyFoundVersionAsync(directory, entry, other!)
            : await ExplainMissingAsync(directory, entry);
    }

    /// <summary>Looks the file up again, since the entries of a page lack their attributes.</summary>
    private async Task<bool> IsEvictedAsync(DirectoryId directory, FileEntry entry) =>
        entry.File.Content.Locations.IsEmpty
        && await AskAsync(Lookup(directory, entry.Name)) is DirectoryProtocol.Found { Entry: FileEntry current }
        && current.File.IsOffline();

    /// <summary>Checks the disks directly, because a file committed just now is missing from their listings.</summary>
    private async Task<bool> HasNewBytesAsync(DirectoryId directory, FileEntry entry)
    {
        var file = entry.File;
        var places = file.Content.Locations.RemoveAll(fs => !_online.Contains(fs));
        if (places.IsEmpty)
            return false;

        var text = Capability(await PathOfAsync(directory, entry), directory, file, places);
        var looks = await Context.OrderAsync(
            [.. places.Select(fs => new ReplicaOrder(fs, Facts.NewOp(), OrderKind.Look, file.Id, text))],
            Timeout
        );
        return looks.Count(look => !look.IsDone || look.Fault == CopyFault.None) >= file.Content.Layout.Needed;
    }

    /// <summary>
    /// Handles a file that no disk has, but a tape may. Returns null if it is tape-only or has changed.
    /// </summary>
    private async Task<AdminRecord?> ExplainMissingAsync(DirectoryId directory, FileEntry entry)
    {
        // The entries of a page lack their attributes, so look the file up again.
        if (
            await AskAsync(Lookup(directory, entry.Name))
                is not DirectoryProtocol.Found { Entry: FileEntry { File: var file }, Self: var parent }
            || file.Open != entry.File.Open
            || file.IsOffline()
        )
            return null;
        if (IsAfterRestore && (await PathOfAsync(directory, entry)).Role.IsUnfinished())
            return await ForgetUploadAsync(directory, entry);
        if (file.IsOnTape() && file.Content.Size > 0)
            return await ChangeAsync("evicted", directory, entry, file.WithoutCopies());

        var state = SalvageRules.Archives(await EffectiveAsync(parent)) ? "ask-tape" : "lost";
        return await RecordOfAsync(state, directory, entry with { File = file });
    }

    private Task<AdminRecord> ApplyFoundVersionAsync(DirectoryId directory, FileEntry entry, FileRecord found) =>
        found.Open == entry.File.Open
            ? ChangeAsync("moved", directory, entry, entry.File.WithLocations(found.Content.Locations))
            : ChangeAsync("changed", directory, entry, found);

    private async Task<AdminRecord> ChangeAsync(string state, DirectoryId directory, FileEntry entry, FileRecord next)
    {
        var record = await RecordOfAsync(state, directory, entry with { File = next });
        if (IsDryRun)
            return record;
        var reply = await ChangeWithOwnIdAsync(call => new TakeVersion(
            directory,
            call,
            entry.Name,
            entry.File.Open,
            next
        ));
        if (reply is DirectoryProtocol.Done)
            await ClearFaultsAsync(entry.File);
        return WithOutcome(record, reply);
    }

    /// <summary>
    /// Has the former locations forget faults that they found by comparing with the outdated entry. No later check
    /// would clear them on a filesystem that is no longer a location.
    /// </summary>
    private Task ClearFaultsAsync(FileRecord outdated) =>
        Context.OrderAsync(
            [
                .. from fs in outdated.Content.Locations
                where _online.Contains(fs)
                select new ReplicaOrder(fs, Facts.NewOp(), OrderKind.Look, outdated.Id, "") { ClearsFault = true },
            ],
            Timeout
        );

    private async Task<AdminRecord> RecordOfAsync(string state, DirectoryId directory, FileEntry entry)
    {
        var content = entry.File.Content;
        var path = await PathOfAsync(directory, entry);
        var record = RecordOf(state, entry.File.Id, content.Size, content.Locations, path.ToString());
        return await SnapshotCheck.FindOldPathAsync(directory, entry.Name) is { } old
            ? record.Add("old-path", old)
            : record;
    }

    private async Task<EosPath> PathOfAsync(DirectoryId directory, FileEntry entry) =>
        await AscendAsync(directory, new([entry.Name])) ?? EosPath.Root.Child(entry.Name);

    private static AdminRecord WithError(AdminRecord record, string? error) =>
        error is null ? record : record.Add("error", error);

    private static AdminRecord WithOutcome(AdminRecord record, DirectoryProtocol.IReply? reply) =>
        reply is DirectoryProtocol.Done ? record : record.Add("error", RefusalOf(reply, "its directory").Text);

    private static AdminRecord RecordOf(string state, FileId file, ulong size, IEnumerable<FsId> places, string path) =>
        AdminRecord
            .Empty.Add("state", state)
            .Add("fxid", file.ToString())
            .Add("size", size)
            .Add("locations", string.Join(',', places))
            .Add("path", path);
}
