using System.Globalization;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Kv;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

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
        return error
            ?? FailureOf(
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
    }

    /// <summary>Returns the totals of the preserved files, which lag by a few seconds.</summary>
    public async Task<TreeCounts> MeasureAsync() =>
        (await AskAsync(Lookup(mark, "")) as DirectoryProtocol.Found)?.Tree ?? default;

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

    /// <summary>Returns the keys in a page of undo rows that serve no snapshot.</summary>
    /// <param name="after">The key of the row before the page, or empty.</param>
    /// <returns>Also the key to continue after, which is empty after the last page.</returns>
    public async Task<(List<ReadOnlyMemory<byte>> Unused, ReadOnlyMemory<byte> Next)> FindUnusedRowsAsync(
        ReadOnlyMemory<byte> after
    )
    {
        var page = await UndoPage.ReadAsync(Context, UndoKeys.Rows(mark), after);
        var unused = new List<ReadOnlyMemory<byte>>();
        foreach (var key in page.Rows.Select(row => row.Key))
        {
            // A row serves the snapshots after the previous row of its item, up to its own epoch.
            var isSameItem =
                !after.IsEmpty
                && !UndoKeys.IsDeparture(key.Span)
                && UndoKeys.ItemOf(after.Span).SequenceEqual(UndoKeys.ItemOf(key.Span));
            var (previous, own) = (isSameItem ? UndoKeys.EpochOf(after.Span) : 0, UndoKeys.EpochOf(key.Span));
            if (!page.Epochs.Snapshots.Any(epoch => epoch > previous && epoch <= own))
                unused.Add(key);
            after = key;
        }

        return (unused, page.More ? after : default);
    }

    /// <summary>Removes the files in a page of a shard that no snapshot needs.</summary>
    /// <param name="removesAll">Whether the tree is ending, so that it needs none.</param>
    /// <returns>The name to continue after, or null after the last page, and the number of removals.</returns>
    public async Task<(string? Next, int Removed)> RemoveUnusedFilesAsync(int shard, string after, bool removesAll)
    {
        var directory = TreeSnapshotIds.StoreDirectory(mark, shard);
        if (
            await AskAsync(new DirectoryProtocol.Peek(directory, Facts.NewOp(), after, EntryPages.MaxEntries))
            is not DirectoryProtocol.Page { Entries.IsEmpty: false } page
        )
            return (null, 0);

        var files = page.Entries.OfType<FileEntry>().ToList();
        var unused = removesAll ? files : await FindUnusedAsync((byte)shard, files);
        await ChangeEachAsync(unused, (file, call) =>
            new DirectoryProtocol.RemoveFile(directory, call, file.Name) { Only = file.File.Id }
        );
        return (page.NextCursor(), unused.Count);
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
        var caller = health.Spare < 0 && !Facts.IsLearning ? Caller : Caller.Root;
        return await Facts.OwnIds.UseAsync(caller, call =>
            AskAsync(new DirectoryProtocol.RemoveFile(directory, call, name) { Only = file.Id })
        );
    }

    private static string NameOf(int shard) => shard.ToString("x", CultureInfo.InvariantCulture);

    private async Task<List<FileEntry>> FindUnusedAsync(byte shard, List<FileEntry> files)
    {
        var named = new Dictionary<PreservedName, FileEntry>();
        var unused = new List<FileEntry>();
        foreach (var file in files)
        {
            if (PreservedName.Parse(file.Name) is { } name)
                named[name] = file;
            else
                unused.Add(file); // A copy with the same contents had the name when this file arrived.
        }

        if (named.Count > 0)
            await RemoveReferencedAsync(shard, named);
        foreach (var (name, file) in named)
            if (file.File.Id == name.File || await IsUnusedCopyAsync(name, file.File))
                unused.Add(file);
        return unused;
    }

    /// <summary>Removes the names that an undo row refers to, with one scan over their range of references.</summary>
    private async Task RemoveReferencedAsync(byte shard, Dictionary<PreservedName, FileEntry> named)
    {
        var byKey = named.Keys.ToDictionary(name => Convert.ToHexString(UndoKeys.Contents(mark, name)));
        var (first, last) = (byKey.Keys.Min(StringComparer.Ordinal)!, byKey.Keys.Max(StringComparer.Ordinal)!);
        await foreach (
            var page in UndoPage.ReadAllAsync(Context, UndoKeys.Shard(mark, shard), Convert.FromHexString(first))
        )
        {
            foreach (var key in page.Rows.Select(row => Convert.ToHexString(row.Key.Span[..(first.Length / 2)])))
            {
                if (string.CompareOrdinal(key, last) > 0)
                    return;
                if (byKey.TryGetValue(key, out var name))
                    named.Remove(name);
            }
        }
    }

    /// <summary>
    /// Checks a copy that an update has made. It is needed as long as that update can commit, which then adds the
    /// reference, so the references are read after the file.
    /// </summary>
    private async Task<bool> IsUnusedCopyAsync(PreservedName name, FileRecord copy)
    {
        var live = await new PreservedFiles(mark, Facts, Context).LocateAsync(name.File);
        var isUnchanged =
            live.File is { } file && PreservedName.Of(file) == name && file.Content.Size <= copy.Content.Size;
        return !live.IsInTransit
            && (!isUnchanged || TreeSnapshotIds.IsStore(mark, live.Directory))
            && (await UndoPage.ReadAsync(Context, UndoKeys.Contents(mark, name), limit: 1)).Rows.IsEmpty;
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
