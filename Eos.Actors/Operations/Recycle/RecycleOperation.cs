using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>What operations that use the recycle bin have in common.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class RecycleOperation(Head head, VirtualIdentity who, OperationFacts facts)
    : Operation(head, who, facts)
{
    protected EosPath Bin => RecycleBin.Root(Facts.Settings.Instance);

    protected RecyclePolicy Policy => RecycleBin.PolicyOf(Facts.Instance());

    /// <inheritdoc cref="DirectoryProtocol.RemoveFile.Unwritten"/>
    internal OpenId? Unwritten { get; init; }

    private protected RecycleKeeper Keeper => field ??= new RecycleKeeper(Facts, Context);

    /// <summary>Changes something as the bin's keeper, under an operation id of this gateway.</summary>
    protected Task<T> AsKeeperAsync<T>(Func<DirectoryProtocol.Call, Task<T>> change) =>
        Facts.OwnIds.UseAsync(Caller.Root, change);

    /// <summary>Why the caller could not remove the contents of a tree one by one. Null: it could.</summary>
    /// <param name="checksRoot">Root may remove all but what is locked, which takes the walk.</param>
    private protected async Task<Refusal?> CheckContentsAsync(
        string path,
        EosPath real,
        DirectoryId directory,
        bool checksRoot = false
    )
    {
        if (Caller.IsRoot && !checksRoot)
            return await new MovedTree(Facts, Context).CheckObjectLockAsync(real);
        var check = new RemovalCheck(() => Caller);
        var walk = new TreeWalk(Context, check, () => Caller.Root, Facts)
        {
            LearnAsync = LearnLinkAsync,
            Limit = LimitBelow(EosPath.OfOwn(path), real),
        };
        await walk.RunAsync([new TreeNode(path, 0, directory, null, null)]);
        return check.Denied;
    }

    /// <summary>Why the entry would not go as a whole. Null: it would.</summary>
    private protected async Task<Refusal?> CheckRemovalAsync(
        EosPath real,
        DirectoryRecord above,
        DirectoryEntry entry,
        bool keepsHistory
    )
    {
        if (AccessRules.Check(Caller, above, Intent.Delete, entry) is { } denied)
            return denied.At(real);
        if (entry is not ChildEntry tree)
            return Limits.RemoveFile(real);
        if ((Limits.TakeTree(real) ?? await CheckContentsAsync($"{real}", real, tree.Id, checksRoot: true)) is { } why)
            return why;
        return
            keepsHistory
            && await FindAsync(real) is (FoundDirectory { Counts: var counts }, null)
            && counts != default
            && (await KnowAsync(real)).Value?.Bucket is not null
            ? new Refusal(Errno.NotEmpty, $"{real}: its S3 versions would keep the directory")
            : null;
    }

    /// <summary>A tree leaves its directory for the bin, as one thing.</summary>
    /// <param name="owner">In whose bin it comes to lie.</param>
    protected async Task<Result<RecycleKey>> RecycleTreeAsync(
        EosPath path,
        DirectoryProtocol.Found parent,
        ChildEntry tree,
        DirectoryProtocol.Found self,
        Owner owner,
        DirectoryProtocol.Call call
    )
    {
        if (AccessRules.Check(Caller, parent.Self, Intent.Delete, tree) is { } denied)
            return Refuse(denied, path);
        var (folder, end) = await FindRoomAsync(path, RecycleBin.BinOf(self.Self, owner), BinLoad.Measure(self.Tree));
        if (end is not null)
            return new(end);
        await AsKeeperAsync(own =>
            AskAsync(new DirectoryProtocol.SetAttributes(tree.Id, own, "", Marks(path), [], OnlyNew: false))
        );
        var key = new RecycleKey(tree.Id.Value, IsTree: true);
        var name = RecycleNames.Entry(path, key);
        var moved = await MoveEntryAsync(
            new MoveOrder(path, parent.Directory, tree.Name, folder, name, Overwrite: false),
            call with
            {
                Caller = Caller.Root,
            }
        );
        if (moved is not Done)
            return new(moved);
        return key;
    }

    /// <summary>A file leaves its directory for the bin.</summary>
    /// <param name="versions">Its versions, which are there already; null: it has none.</param>
    protected async Task<IFinal> RecycleFileAsync(
        EosPath path,
        DirectoryProtocol.Found parent,
        FileEntry file,
        DirectoryProtocol.Call call,
        RecycleKey? versions
    )
    {
        if (AccessRules.Check(Caller, parent.Self, Intent.Delete, file) is { } denied)
            return Refuse(denied, path);
        var bin = RecycleBin.BinOf(parent.Self, file.File.Owner);
        var (folder, end) = await FindRoomAsync(path, bin, BinLoad.Measure(file.File));
        if (end is not null)
            return end;
        var key = new RecycleKey(file.File.Id.Value, IsTree: false);
        var reply = await AskAsync(
            new DirectoryProtocol.HandOverFile(
                parent.Directory,
                call,
                file.Name,
                file.File.Id,
                new DirectoryProtocol.Destination(folder, RecycleNames.Entry(path, key), null),
                versions is { } link ? Marks(path).Add(RecycleNames.VersionKey, link.ToString()) : Marks(path)
            )
            {
                Unwritten = Unwritten,
            }
        );
        return OutcomeOf(reply, path);
    }

    /// <summary>A folder of the bin that has room for so much.</summary>
    protected async Task<Result<DirectoryId>> FindRoomAsync(EosPath path, string bin, BinLoad load)
    {
        if (await Keeper.CheckRoomAsync(load) is { } full)
            return Refuse(full, path);
        var (folder, end) = await Keeper.FindFolderAsync(bin);
        if (end is Refused refused)
            return Refuse(Errno.NoDevice, $"{path}: {refused.Text}");
        if (end is not null)
            return new(new Unknown(Op, "the recycle bin does not answer"));
        return folder;
    }

    protected ImmutableSortedDictionary<string, string> Marks(EosPath path) => RecycleBin.Marks(path, Who, Facts.Now);
}

/// <summary>How much comes into the bin.</summary>
/// <param name="Physical">Bytes on disks.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct BinLoad(ulong Bytes, ulong Physical, ulong Inodes)
{
    public static BinLoad Measure(FileRecord file) => new(file.Content.Size, Usage.Measure(file).Physical, 1);

    /// <summary>How its files are stored is not known: each byte counts once.</summary>
    public static BinLoad Measure(TreeCounts tree) => new(tree.Bytes, tree.Bytes, tree.Files + tree.Directories + 1);
}
