using System.Collections.Immutable;
using Akka.Actor;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>The result of a step. Never leaves the process.</summary>
internal sealed record StepDone(OpId Op, object? Value) : IFinal, INoSerializationVerificationNeeded;

/// <summary>A page of a directory that was marked as part of a tree.</summary>
/// <param name="Links">The targets of its hard links that are in other directories.</param>
/// <param name="Next">The name to continue after, or empty on the last page.</param>
internal sealed record MarkedPage(ImmutableArray<ChildEntry> Children, ImmutableArray<string> Links, string Next);

/// <summary>
/// The steps that the master's services and restores from a backup perform in trees, addressed by directory id. They
/// bypass workflows, versioning and the recycle bin. Each operation runs one step, which throws on failure.
/// </summary>
[Deletion(DeletionKind.Exempt, "Moves entries and adds delete markers, but removes no contents.")]
internal sealed class TreeSteps(
    Head head,
    Func<TreeSteps, Task<object?>> step,
    OperationFacts facts,
    string app = TreeRules.MirrorApp
) : Operation(head, new VirtualIdentity(Caller.Root with { App = app }, "root", "localhost", Proof.ClusterKey), facts)
{
    public EntryDescriber Describer => DescriberOf(hasHistory: true);

    public UserBook Users => Facts.Users();

    /// <summary>The total size of this site's filesystems, in bytes.</summary>
    public ulong Capacity => Views.SumRules.CapacityOf(Facts.View().Filesystems.Values);

    public TreeSnapshotStore SnapshotStore(DirectoryId mark) => new(mark, Facts, Context);

    public TreeSnapshotMarker SnapshotMarker(DirectoryId mark) => new(mark, Facts, Context);

    public HistoryMeter HistoryMeter(DirectoryId mark) => new(mark, Facts, Context);

    public Task<List<Kv.SystemProtocol.IndexOp>> CleanAsync(CleanupStep cleanup) => cleanup(Facts, Context);

    public LostFileFinder LostFiles => new(Facts, Context);

    public SetAsideSteps Aside => new(this, Session);

    public QuotaAndBinWriter Settings => new(Facts, Context);

    public Task<DormantShares> FindDormantSharesAsync(Instance.InstanceState instance, Instance.Revision change) =>
        DormantShares.FindAsync(instance, change, Facts, Context);

    public EntryDescriber DescriberOf(bool hasHistory) => new(null, Facts, Context) { HasHistory = hasHistory };

    /// <summary>Returns the number of a directory's entries.</summary>
    public async Task<ulong> CountAsync(DirectoryId directory) =>
        await AskAsync(Lookup(directory, "")) is DirectoryProtocol.Found { Counts: var counts }
            ? counts.Files + counts.Directories
            : 0;

    public async Task<DirectoryId?> ParentOfAsync(DirectoryId directory) =>
        (await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory)))?.Directory;

    /// <summary>Returns the directory's record, or null if it no longer exists.</summary>
    public async Task<DirectoryRecord?> FindAsync(DirectoryId directory)
    {
        await Describer.DescribeAsync(Op, [new(directory, "")]);
        return (await AskAsync(Lookup(directory, "")) as DirectoryProtocol.Found)?.Self;
    }

    /// <summary>Returns the file's record, or null if it no longer exists.</summary>
    public async Task<FileRecord?> FindFileAsync(FileId file) => (await LocateFileAsync(file))?.File;

    /// <summary>Returns the record of a file that the bucket's owner or its team can read, or else null.</summary>
    public async Task<FileRecord?> FindObjectAsync(DirectoryId bucket, FileId id)
    {
        if (await LocateFileAsync(id) is not var (directory, file))
            return null;
        if (await AskAsync(Lookup(bucket, "")) is not DirectoryProtocol.Found { Self: var top })
            return null;
        var view = new BucketView(Session, top, TeamBuckets.GuestUid);
        return await view.MayAsync(EntryAction.Inspect, directory, file) ? file : null;
    }

    private async Task<(DirectoryId Directory, FileRecord File)?> LocateFileAsync(FileId file)
    {
        if (await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(file)) is not { } spot)
            return null;
        var reply = await AskAsync(new LookupFiles(spot.Directory, Facts.NewOp(), [file]));
        return reply is FilesFound { Files: [var found] } ? (spot.Directory, found.File) : null;
    }

    /// <summary>Checks whether a mount may have a file open.</summary>
    public async Task<bool> IsOpenAsync(FileId file) =>
        await FindFileAsync(file) is { Opened: { } state }
        && (state.OpenUntil > Facts.Now || state.Delegation?.Until > Facts.Now);

    public async Task<string> PathOfAsync(TreeName name) =>
        $"{await AscendAsync(name.Directory, []) ?? EosPath.Root}/{name.Name}".TrimEnd('/');

    /// <summary>Returns the tree that a directory should belong to, according to its parent.</summary>
    public async Task<DirectoryId> ExpectedTreeAsync(DirectoryId directory)
    {
        if (await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory)) is not { } spot)
            return default;
        var parent = await FindAsync(spot.Directory);
        return parent is not null && TreeRules.IsMember(parent, spot.Name) ? parent.Tree : default;
    }

    public async Task<DirectoryId?> TreeOfHiddenFileAsync(DirectoryId near, string hidden) =>
        await Shared.FindAsync(near, hidden) is { } home ? (await FindAsync(home.Directory))?.Tree : null;

    /// <summary>
    /// Marks a directory and reads a page. Marking comes first, so new subdirectories inherit the mark.
    /// </summary>
    public async Task<MarkedPage> MarkAsync(TreeName after, DirectoryId tree, bool isArrival)
    {
        var directory = after.Directory;
        if (after.Name.Length == 0 && await FindAsync(directory) is not null)
        {
            var holdsProc = directory == tree && await PathOfAsync(after) == $"/eos/{Facts.Settings.Instance}";
            await ChangeWithOwnIdAsync(call => new TreeProtocol.MarkTree(directory, call, tree, isArrival)
            {
                HoldsProc = holdsProc,
            });
            Facts.Cache.Forget(directory);
        }

        var query = new DirectoryProtocol.ReadPage(directory, Facts.NewOp(), after.Name, EntryPages.MaxEntries);
        if (Listings.PageOf(await AskAsync(query)) is not { } page)
            return new([], [], "");
        var links = page
            .Entries.OfType<FileEntry>()
            .Where(entry => entry.File.IsHardLink)
            .Select(entry => entry.File.Link);
        return new(
            [.. page.Entries.OfType<ChildEntry>().Where(child => TreeRules.IsMember(page.Self, child.Name))],
            [.. links.Distinct().Except(page.Entries.Select(entry => entry.Name))],
            page.NextCursor() ?? ""
        );
    }

    /// <summary>Creates a copy of a directory, which inherits site-local attributes from its parent.</summary>
    public async Task<DirectoryId> MakeDirectoryAsync(DirectoryId parent, TreeEntry original)
    {
        var above = await FindAsync(parent)
            ?? throw new EosException(Errno.NoEntry, "the parent directory no longer exists");
        var id = new DirectoryId(await Context.NextNumberAsync(IdProtocol.Counter.Directory));
        var inherited = AttributeRules
            .Inherited(above with { Mode = Permission.Inherit }, original.Name)
            .Remove(SetAsideSteps.PathKey);
        var seed = MirrorRules.Apply(
            new DirectoryRecord(id, parent, default, 0, Times.At(Facts.Now), inherited),
            original.Properties
        );
        await ChangeAsync(call => new DirectoryProtocol.MakeChild(parent, call, original.Name, id, null)
        {
            Template = seed,
        });
        if (
            await AskAsync(Lookup(parent, original.Name)) is DirectoryProtocol.Found { Entry: ChildEntry made }
            && made.Id == id
        )
            await ChangeAsync(call => new DirectoryProtocol.Begin(id, call, made.Seed));
        return id;
    }

    /// <inheritdoc cref="TreeProtocol.CopyEntry"/>
    public async Task<bool> CopyAsync(DirectoryId directory, TreeEntry original)
    {
        var existing = await AskAsync(Lookup(directory, original.Name));
        if (
            existing is DirectoryProtocol.Found { Entry: FileEntry { File: { IsHardLink: true } link } }
            && await Shared.FindAsync(directory, link.Link) is { } home
        )
            (directory, original) = (home.Directory, original with { Name = link.Link });
        var file = original is { IsDirectory: false, Size: 0 }
            ? await Context.NextNumberAsync(IdProtocol.Counter.File)
            : 0;
        await ChangeAsync(call => new TreeProtocol.CopyEntry(
            directory,
            call,
            original,
            new(file),
            Facts.Settings.UsualIn(Facts.View()).Layout
        ));
        Facts.Cache.Forget(directory);
        return true;
    }

    public async Task<bool> MoveAsync(TreeName from, TreeName to)
    {
        var order = new MoveOrder(
            EosPath.Root.Child(from.Name),
            from.Directory,
            from.Name,
            to.Directory,
            to.Name,
            Overwrite: false
        );
        return await WithOwnIdAsync(call => MoveEntryAsync(order, call)) is Refused refused
            ? throw refused.Refusal.ToException()
            : true;
    }

    /// <returns>False if the directory does not exist or has a different key.</returns>
    public async Task<bool> MoveDirectoryAsync(DirectoryId directory, string key, TreeName to)
    {
        if (await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(directory)) is not { } spot)
            return false;
        return await TryMoveAsync(new(spot.Directory, spot.Name), key, to) is not null;
    }

    /// <inheritdoc cref="SharedFiles.MoveHomeAsync"/>
    public Task<bool> MoveHomeAsync(TreeName link) => Shared.MoveHomeAsync(link.Directory, link.Name);

    /// <summary>Puts a delete marker on an S3 version that was written at this site, so that it keeps its id.</summary>
    /// <returns>False if the name has no such version.</returns>
    public async Task<bool> KeepVersionAsync(TreeName at)
    {
        if (!EntryRoles.OfName(at.Name).HasKey())
            return false;
        var current = await AskAsync(Lookup(at.Directory, at.Name));
        if (current is not DirectoryProtocol.Found { Entry: FileEntry { File: { IsLink: false } file } })
            return false;
        if (file.IsNullVersion() || !MirrorKeys.IsOriginal(file))
            return false;

        var marker = new FileId(await Context.NextNumberAsync(IdProtocol.Counter.File));
        var change = new KeyChange(KeyAction.Remove, BucketVersioning.Enabled) { Expects = file.Open };
        var key = EntryRoles.VisibleName(at.Name);
        await ChangeAsync(call => new KeyCommands.AlterKey(at.Directory, call, key, change, marker));
        return true;
    }

    /// <summary>Atomically exchanges a staged file with the file that has its final name.</summary>
    public async Task<bool> ExchangeAsync(TreeName staged, string name)
    {
        await ChangeAsync(call => new PosixProtocol.Exchange(staged.Directory, call, staged.Name, name));
        return true;
    }

    protected override async Task<IFinal> RunAsync()
    {
        try
        {
            return new StepDone(Op, await step(this));
        }
        catch (EosException refusal)
        {
            return Refuse(refusal.Why, refusal.Message);
        }
    }

    /// <summary>Moves an entry if it has the key. Returns it under its new name, or null if it stays.</summary>
    public async Task<TreeEntry?> TryMoveAsync(TreeName from, string key, TreeName to)
    {
        var described = await Describer.DescribeAsync(Op, [from]);
        if (described.Entries[0].Entry is not { IsLost: false } entry || entry.Key != key)
            return null;
        return await MoveAsync(from, to) ? entry with { Name = to.Name } : null;
    }

    public async Task ChangeAsync(Func<DirectoryProtocol.Call, DirectoryProtocol.ICommand> command)
    {
        var reply = await ChangeWithOwnIdAsync(command);
        if (reply is DirectoryProtocol.LinkWanted wanted)
        {
            await LearnLinkAsync(wanted.Link);
            reply = await ChangeWithOwnIdAsync(command);
        }

        if (reply is not (DirectoryProtocol.Done or DirectoryProtocol.ChildMade))
            throw (reply as DirectoryProtocol.Refused)?.Refusal.ToException()
                ?? new EosException(Errno.NoEntry, "the parent directory no longer exists");
    }
}
