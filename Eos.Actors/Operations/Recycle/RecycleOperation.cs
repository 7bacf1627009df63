using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>The base class of operations that use the recycle bin.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class RecycleOperation(Head head, VirtualIdentity who, OperationFacts facts)
    : Operation(head, who, facts)
{
    protected EosPath Bin => RecycleBin.Root(Facts.Settings.Instance);

    protected RecyclePolicy Policy => RecycleBin.PolicyOf(Facts.Instance());

    /// <inheritdoc cref="DirectoryProtocol.RemoveFile.Unwritten"/>
    internal OpenId? Unwritten { get; init; }

    /// <inheritdoc cref="RemoveFile.OnlyTag"/>
    private protected virtual string OnlyTag => "";

    /// <summary>The removed entry if it was renamed aside, or else null.</summary>
    internal RenamedAside? Aside { get; set; }

    /// <summary>Whether a restore takes the entry's name. The bin then protects it from early purges.</summary>
    internal virtual bool IsDisplacedByRestore { get; init; }

    /// <summary>Whether more removals are likely to follow one by one, which the bin then stores together.</summary>
    private protected virtual bool IsOneOfSeries => false;

    private protected RecycleBinClient BinClient => field ??= new RecycleBinClient(Facts, Context);

    private protected BinLocator Locator => field ??= new BinLocator(Facts, Context);

    /// <summary>Makes a change as root, under one of the gateway's own operation ids.</summary>
    protected Task<T> AsKeeperAsync<T>(Func<DirectoryProtocol.Call, Task<T>> change) =>
        Facts.OwnIds.UseAsync(Caller.Root, change);

    /// <summary>Looks up the current path of a key's file or directory in the indexes.</summary>
    private protected async Task<EosPath?> FindPathAsync(RecycleKey wanted)
    {
        var spot = wanted.IsTree
            ? await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(new DirectoryId(wanted.Id)))
            : await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(new FileId(wanted.Id)));
        return spot is { Name.Length: > 0 } named
            ? await AscendAsync(named.Directory, new Stack<string>([named.Name]))
            : null;
    }

    /// <summary>Returns the bin, date, index and name of an entry in the bin, or nothing for any other path.</summary>
    private protected ImmutableArray<string> WayInBin(EosPath? path) =>
        path is not null && RecycleBin.IsInside(path, Bin) && path.Names.Length == Bin.Names.Length + 6
            ? path.Names[Bin.Names.Length..]
            : [];

    /// <summary>Checks whether the caller has deleted an entry in a share, and can still write there.</summary>
    private protected async Task<bool> MayUndoAsRecipientAsync(BinEntry entry) =>
        RecycleAccess.IsOwnDeletion(Caller, entry)
        && await new RecipientChecks(HeadOf(Call), Who, Facts, Context).IsInWritableShareAsync(entry.Path);

    /// <summary>Checks that the caller could remove every entry in a tree. Returns null if so.</summary>
    /// <param name="checksRoot">Whether to walk the tree for root too, to find locked entries.</param>
    private protected async Task<Refusal?> CheckContentsAsync(
        string path,
        EosPath real,
        DirectoryId directory,
        bool checksRoot = false
    )
    {
        if (Caller.IsRoot && !checksRoot)
            return await new MovedTree(Facts, Context).CheckObjectLockAsync(real);
        var check = new RemovalCheck(() => Caller, Facts);
        var walk = new TreeWalk(Context, check, () => Caller.Root, Facts)
        {
            LearnAsync = LearnLinkAsync,
            Limit = LimitBelow(EosPath.ParseUnchecked(path), real, EntryAction.DeleteTree),
        };
        await walk.RunAsync([new TreeNode(path, 0, directory, null, null)]);
        return check.Denied;
    }

    /// <summary>Checks that an entry could be removed with all its contents. Returns null if so.</summary>
    private protected async Task<Refusal?> CheckRemovalAsync(
        EosPath real,
        DirectoryRecord above,
        DirectoryEntry entry,
        bool keepsHistory
    )
    {
        var action = entry is ChildEntry ? EntryAction.RecycleTree : EntryAction.Delete;
        if (Authorize(action, real, above, entry) is { } denied)
            return denied.At(real);
        if (entry is not ChildEntry tree)
            return null;
        if (await CheckContentsAsync($"{real}", real, tree.Id, checksRoot: true) is { } inside)
            return inside;
        if (keepsHistory && await HasObjectHistoryAsync(real))
            return new(Errno.NotEmpty, $"{real}: the directory cannot be removed because its S3 versions are kept");
        return null;
    }

    /// <summary>
    /// Checks whether removing a hard link in a team or a writable share would leave its file only to others, so that
    /// the bin needs a copy.
    /// </summary>
    private protected async Task<bool> IsLastNameInsideAsync(EosPath path, DirectoryRecord directory, FileEntry link)
    {
        if (!link.File.IsHardLink)
            return false;
        if (await Locator.FindBinAsync(path) is not { } bin)
            return false;
        if (!bin.IsOfTeam && !directory.Attributes.ContainsKey(AttributeKeys.ShareOwner))
            return false;

        var open = bin.IsOfTeam ? new AccountBin(BinKind.Team, bin.Id) : bin;
        await foreach (var other in Shared.FindOtherNamesAsync(directory.Id, link))
            if (await Locator.FindBinAsync(other) is { } same && (same == bin || same == open))
                return false;
        return true;
    }

    /// <summary>Checks for a non-empty directory in a versioned bucket.</summary>
    private async Task<bool> HasObjectHistoryAsync(EosPath path)
    {
        var (found, _) = await StatEntryAsync(path);
        if (found is not FoundDirectory directory || directory.Counts == default)
            return false;

        var (place, _) = await GetCachedDirectoryAsync(path);
        return place?.Bucket is not null;
    }

    /// <summary>Moves a whole tree to the bin as one entry.</summary>
    /// <param name="owner">The owner whose bin receives the tree outside homes and team directories.</param>
    protected async Task<Result<RecycleKey>> RecycleTreeAsync(
        EosPath path,
        DirectoryProtocol.Found parent,
        ChildEntry tree,
        DirectoryProtocol.Found self,
        Owner owner,
        DirectoryProtocol.Call call
    )
    {
        var denied = Authorize(EntryAction.DeleteDirectory, path, parent.Self, tree)
            ?? Facts.Snapshots.CheckRemoval(tree.Id);
        if (denied is not null)
            return Refuse(denied, path);

        var bin = await Locator.ChooseAsync(path, self.Self, owner);
        var (folder, end) = await FindRoomAsync(path, bin, BinLoad.Measure(self.Tree));
        if (end is not null)
            return new(end);

        var marks = await CreateMarksAsync(path);
        await AsKeeperAsync(own =>
            AskAsync(new DirectoryProtocol.SetAttributes(tree.Id, own, "", marks, [], OnlyNew: false))
        );

        var key = new RecycleKey(tree.Id.Value, IsTree: true);
        var name = RecycleNames.Entry(OriginalOf(path), key);
        var order = new MoveOrder(path, parent.Directory, tree.Name, folder, name, Overwrite: false);
        var root = Caller.Root with { LockIds = Caller.LockIds };
        var moved = await MoveEntryAsync(order, call with { Caller = root });
        if (moved is not Done)
            return new(moved);
        return key;
    }

    /// <summary>Moves a file to the bin.</summary>
    /// <param name="versions">The key of the file's versions, which are already in the bin, or null.</param>
    protected async Task<IFinal> RecycleFileAsync(
        EosPath path,
        DirectoryProtocol.Found parent,
        FileEntry file,
        DirectoryProtocol.Call call,
        RecycleKey? versions
    )
    {
        if (Authorize(EntryAction.Delete, path, parent.Self, file) is { } denied)
            return Refuse(denied, path);
        var (to, end) = await FindBinDestinationAsync(path, parent.Self, file.File);
        if (end is not null)
            return end;

        var marks = await CreateMarksAsync(path);
        if (versions is { } key)
            marks = marks.Add(RecycleNames.VersionKey, $"{key}");
        var command = new DirectoryProtocol.HandOverFile(parent.Directory, call, file.Name, file.File.Id, to, marks)
        {
            Unwritten = Unwritten,
            OnlyTag = OnlyTag,
            MayDefer = IsOneOfSeries,
        };
        return OutcomeOf(await AskAsync(command), path);
    }

    /// <summary>Returns the directory and the name that a file gets in the bin.</summary>
    private protected async Task<Result<DirectoryProtocol.Destination>> FindBinDestinationAsync(
        EosPath path,
        DirectoryRecord directory,
        FileRecord file
    )
    {
        var bin = await Locator.ChooseAsync(path, directory, file.Owner);
        var (folder, end) = await FindRoomAsync(path, bin, BinLoad.Measure(file));
        if (end is not null)
            return new(end);

        var name = RecycleNames.Entry(OriginalOf(path), new RecycleKey(file.Id.Value, IsTree: false));
        return new DirectoryProtocol.Destination(folder, name, null);
    }

    /// <summary>Returns a directory in the bin that can accept the given load.</summary>
    protected async Task<Result<DirectoryId>> FindRoomAsync(EosPath path, string bin, BinLoad load)
    {
        if (await BinClient.CheckCapacityAsync(load) is { } full)
            return Refuse(full, path);
        var (folder, end) = await BinClient.FindFolderAsync(bin);
        if (end is Refused refused)
            return Refuse(Errno.NoDevice, $"{path}: {refused.Text}");
        if (end is not null)
            return new(new Unknown(Op, "the recycle bin does not respond"));
        return folder;
    }

    private protected Task<ImmutableSortedDictionary<string, string>> CreateMarksAsync(EosPath path) =>
        new OpenParents(Facts, Context).AddAsync(path, Marks(OriginalOf(path)));

    /// <summary>Returns the attributes for a file whose name gets other contents.</summary>
    private protected async Task<ImmutableSortedDictionary<string, string>> CreateMarksOfReplacedAsync(
        EosPath path,
        FileRecord file
    )
    {
        var marks = await CreateMarksAsync(path);
        return Facts.Format >= Levels.SafeDefaultsFormat ? EarlierStates.Mark(marks, file) : marks;
    }

    protected ImmutableSortedDictionary<string, string> Marks(EosPath path)
    {
        var marks = RecycleBin.AttributesForRecycledEntry(path, Who, Facts.Now);
        return IsDisplacedByRestore && Facts.Format >= Levels.SafeDefaultsFormat ? BinProtection.AddTo(marks) : marks;
    }

    private EosPath OriginalOf(EosPath path) => Aside?.OriginalOf(path) ?? path;
}

/// <summary>The size of an entry that is added to the bin.</summary>
/// <param name="Physical">The space used on disks, in bytes.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct BinLoad(ulong Bytes, ulong Physical, ulong Inodes)
{
    public static BinLoad Measure(FileRecord file) => new(file.Content.Size, Usage.Measure(file).Physical, 1);

    /// <summary>Measures a tree. The layouts of its files are unknown, so each byte counts once.</summary>
    public static BinLoad Measure(TreeCounts tree) => new(tree.Bytes, tree.Bytes, tree.Files + tree.Directories + 1);
}
