using System.Globalization;
using Eos.Api;
using Eos.Fst;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Whether snapshots need a preserved file.</summary>
internal enum PreservedUse
{
    Unused,
    Referenced,

    /// <summary>The file is the copy for an update that may still commit, and then add a reference.</summary>
    Pending,
}

/// <summary>
/// The directories of a tree's preserved files, <c>proc/snapshots/MARK/SHARD</c>. They form a quota node, so the files
/// do not count for their owners.
/// </summary>
[Deletion(DeletionKind.Exempt, "The tree's worker checks for a pause before each step that removes files.")]
internal sealed class TreeSnapshotStore(DirectoryId mark, OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), Keeper, facts, context)
{
    public static readonly VirtualIdentity Keeper = RecycleBin.Keeper with
    {
        Caller = Caller.Root with { App = TreeSnapshotProtocol.KeeperApp },
    };

    private static readonly uint RootOnly = Modes.Parse("700");

    private EosPath Root => RootOf(Facts.Settings.Instance);

    private string Name => TreeSettings.KeyOf(mark);

    public static EosPath RootOf(string instance) => RecycleBin.Root(instance).Parent.Child("snapshots");

    /// <summary>Allocates a mark, which is followed by the ids of its shards.</summary>
    public static async Task<DirectoryId> AllocateMarkAsync(IOperationContext context)
    {
        var (first, last) = (0ul, 0ul);
        while (last - first < TreeSnapshotIds.StoreDirectories)
        {
            var next = await context.NextNumberAsync(IdProtocol.Counter.Directory);
            (first, last) = (next == last + 1 ? first : next, next);
        }

        return new(first);
    }

    /// <summary>Creates the directories that do not exist yet.</summary>
    /// <returns>The error, or null on success.</returns>
    public async Task<Refusal?> CreateAsync()
    {
        foreach (var (path, mode) in new[] { (Root.Parent, Modes.Parse("755")), (Root, RootOnly) })
            await WithOwnIdAsync(call =>
                new MakeDirectoryOperation(new(HeadOf(call), $"{path}", Parents: true, mode), Who, Facts).RunAsync(
                    Context
                )
            );
        if (await ResolveDirectoryIdAsync(Root) is not ({ } parent, null))
            return new(Errno.NoEntry, $"{Root}: cannot be created");

        var error = await MakeAsync(parent.Directory, Name, mark);
        for (var shard = 0; shard < TreeSnapshotIds.StoreDirectories && error is null; shard++)
            error = await MakeAsync(mark, NameOf(shard), TreeSnapshotIds.StoreDirectory(mark, shard));
        error ??= FailureOf(
            await ChangeWithOwnIdAsync(call => new QuotaProtocol.SetQuota(
                mark,
                call,
                QuotaSubject.Project,
                0,
                0,
                false
            )),
            Name
        );
        return error is not null || await new QuotaNodeFinder(Facts, Context).NoteChangeAsync(mark)
            ? error
            : new(Errno.TryAgain, "the metadata store does not respond");
    }

    /// <summary>Returns the totals of the preserved files, which lag by a few seconds.</summary>
    public async Task<TreeCounts> MeasureAsync() =>
        (await AskAsync(Lookup(mark, "")) as DirectoryProtocol.Found)?.Tree ?? default;

    /// <summary>Returns the space that counts against the tree's limit, which lags like the totals.</summary>
    /// <param name="timeout">The time after which the store counts as empty, or null to wait for it.</param>
    public async Task<HeldSpace> MeasureSpaceAsync(TimeSpan? timeout = null)
    {
        var reply = await AskAsync(new QuotaProtocol.ReadQuota(mark, Facts.NewOp()), timeout);
        var usage = BinMeter.Sum((reply as QuotaProtocol.QuotaRead)?.Usage ?? []);
        var disks = Facts
            .View()
            .Filesystems.Values.Where(fs => fs.Report.Status >= FstProtocol.ConfigStatus.ReadOnly)
            .ToList();
        var capacity = Views.SumRules.CapacityOf(disks);

        // A single disk has one copy of a file, however many the file wants.
        return new(usage.Logical, disks.Count == 1 ? usage.Logical : usage.Physical, capacity);
    }

    /// <summary>Removes the directories, which must be empty. Returns false if one is not.</summary>
    public async Task<bool> RemoveAsync()
    {
        if (await AskAsync(Lookup(mark, "")) is not DirectoryProtocol.Found { Self: var self })
            return true;

        for (var shard = 0; shard < TreeSnapshotIds.StoreDirectories; shard++)
            if (!await RemoveAsync(mark, NameOf(shard)))
                return false;
        await ChangeWithOwnIdAsync(call => new QuotaProtocol.EndQuotaNode(mark, call));
        return await RemoveAsync(self.Parent, Name);
    }

    /// <summary>Divides the keys in a page of undo rows by whether they serve a snapshot.</summary>
    /// <param name="after">The key of the row before the page, or empty.</param>
    /// <returns>Also the key to continue after, or null after the last page.</returns>
    public async Task<(List<byte[]> Unused, List<byte[]> Used, byte[]? Next)> FindUnusedRowsAsync(byte[] after)
    {
        var page = await UndoPage.ReadAsync(Context, UndoKeys.Rows(mark), after);
        List<byte[]> unused = [],
            used = [];
        foreach (var key in page.Rows.Select(row => row.Key.ToArray()))
        {
            // A row serves the snapshots after the previous row of its item, up to its own epoch.
            var isSameItem =
                after.Length > 0
                && !UndoKeys.IsDeparture(key)
                && UndoKeys.ItemOf(after).SequenceEqual(UndoKeys.ItemOf(key));
            var (previous, own) = (isSameItem ? UndoKeys.EpochOf(after) : 0, UndoKeys.EpochOf(key));
            (page.Epochs.Snapshots.Any(epoch => epoch > previous && epoch <= own) ? used : unused).Add(key);
            after = key;
        }

        return (unused, used, page.More ? after : null);
    }

    /// <summary>Reads a page of a shard.</summary>
    /// <returns>Also the name to continue after, or null after the last page.</returns>
    public async Task<(List<FileEntry> Files, string? Next)> ReadFilesAsync(int shard, string after) =>
        await AskAsync(new DirectoryProtocol.Peek(DirectoryOf(shard), Facts.NewOp(), after, EntryPages.MaxEntries))
            is DirectoryProtocol.Page page
            ? ([.. page.Entries.OfType<FileEntry>()], page.NextCursor())
            : ([], null);

    public async Task<FileEntry?> FindFileAsync(int shard, string name) =>
        (await AskAsync(Lookup(DirectoryOf(shard), name)) as DirectoryProtocol.Found)?.Entry as FileEntry;

    public async Task<PreservedUse> ReadUseAsync(FileEntry entry)
    {
        if (PreservedName.Parse(entry.Name) is not { } name)
            return PreservedUse.Unused; // A copy with the same contents had the name when this file arrived.
        if (await IsReferencedAsync(name))
            return PreservedUse.Referenced;
        if (entry.File.Id == name.File)
            return PreservedUse.Unused;
        if (await MayCommitAsync(name, entry.File))
            return PreservedUse.Pending;

        // The update may have committed since the references were read.
        return await IsReferencedAsync(name) ? PreservedUse.Referenced : PreservedUse.Unused;
    }

    public Task RemoveFilesAsync(IEnumerable<(int Shard, FileEntry Entry)> files) =>
        ChangeEachAsync(files, (file, call) =>
            new DirectoryProtocol.RemoveFile(DirectoryOf(file.Shard), call, file.Entry.Name)
            {
                Only = file.Entry.File.Id,
            }
        );

    /// <summary>Removes the files in a page of a shard, once the tree has no more snapshots.</summary>
    /// <returns>The name to continue after, or null after the last page.</returns>
    public async Task<string?> RemoveAllFilesAsync(int shard, string after)
    {
        var (files, next) = await ReadFilesAsync(shard, after);
        await RemoveFilesAsync(files.Select(file => (shard, file)));
        return next;
    }

    /// <summary>
    /// Removes a preserved file for root if it cannot be read, as it would keep <c>eos health</c> at FAIL.
    /// </summary>
    public async Task<DirectoryProtocol.IReply?> RemoveLostAsync(DirectoryId directory, string name)
    {
        if (
            await AskAsync(Lookup(directory, name))
            is not DirectoryProtocol.Found { Entry: FileEntry { File: var file } }
        )
            return null;

        var health = Facts.Places.Evaluate(file.Content, await ServiceRows.ReadFindingsAsync(Context, file.Id));
        if (health.Spare < 0 && Facts.IsLearning)
            await Context.GiveUpAsync("the filesystems that store the file are not known yet");

        var caller = health.Spare < 0 ? Caller : Caller.Root;
        return await Facts.OwnIds.UseAsync(caller, call =>
            AskAsync(new DirectoryProtocol.RemoveFile(directory, call, name) { Only = file.Id })
        );
    }

    private static string NameOf(int shard) => shard.ToString("x", CultureInfo.InvariantCulture);

    private DirectoryId DirectoryOf(int shard) => TreeSnapshotIds.StoreDirectory(mark, shard);

    private async Task<bool> IsReferencedAsync(PreservedName name) =>
        !(await UndoPage.ReadAsync(Context, UndoKeys.Contents(mark, name), limit: 1)).Rows.IsEmpty;

    /// <summary>Checks whether the update that has made a copy can still commit.</summary>
    private async Task<bool> MayCommitAsync(PreservedName name, FileRecord copy)
    {
        var live = await new PreservedFiles(mark, Facts, Context).LocateAsync(name.File);
        var isUnchanged =
            live.File is { } file && PreservedName.Of(file) == name && file.Content.Size <= copy.Content.Size;
        return (live.IsInTransit || isUnchanged) && !TreeSnapshotIds.IsStore(mark, live.Directory);
    }

    private async Task<Refusal?> MakeAsync(DirectoryId parent, string name, DirectoryId id)
    {
        var template = new DirectoryRecord(id, parent, default, RootOnly, Times.At(Facts.Now), NoOptions)
        {
            Snapshots = mark,
        };
        var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.MakeChild(parent, call, name, id, null)
        {
            Template = template,
        });
        if (
            await AskAsync(Lookup(parent, name)) is not DirectoryProtocol.Found { Entry: ChildEntry child }
            || child.Id != id
        )
            return RefusalOf(reply, $"{Root}/{name}");
        return FailureOf(await ChangeWithOwnIdAsync(call => new DirectoryProtocol.Begin(id, call, child.Seed)), name);
    }

    private async Task<bool> RemoveAsync(DirectoryId parent, string name)
    {
        if (await AskAsync(Lookup(parent, name)) is not DirectoryProtocol.Found { Entry: ChildEntry child } found)
            return true;
        var error = await WithOwnIdAsync(call => RemoveDirectoryAsync(name, found.Self, child, call));
        return error is null;
    }
}
