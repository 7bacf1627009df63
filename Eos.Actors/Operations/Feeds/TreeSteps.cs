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
/// The steps that the master's services perform in trees, addressed by directory id. They bypass workflows, versioning
/// and the recycle bin. Each operation runs one step, which throws on failure.
/// </summary>
[Deletion(DeletionKind.Exempt, "Moves entries aside, and removes only empty directories.")]
internal sealed class TreeSteps(Head head, Func<TreeSteps, Task<object?>> step, OperationFacts facts)
    : Operation(head, Mirror, facts)
{
    /// <summary>The attribute with the original path of an entry that a mirror has set aside.</summary>
    public const string PathKey = "sys.mirror.path";

    /// <summary>The name of a set-aside link in the directory that records its path.</summary>
    private const string LinkName = "link";

    private const int MaxDuplicates = 16;
    private static readonly uint RootOnly = Modes.Parse("700");

    private static readonly VirtualIdentity Mirror = new(
        Caller.Root with
        {
            App = TreeRules.MirrorApp,
        },
        "root",
        "localhost",
        Proof.ClusterKey
    );

    public EntryDescriber Describer => DescriberOf(hasHistory: true);

    public UserBook Users => Facts.Users();

    /// <summary>The total size of this site's filesystems, in bytes.</summary>
    public ulong Capacity =>
        Facts.View().Filesystems.Values.Aggregate(0ul, (sum, fs) => sum + fs.Report.Usage.Capacity);

    public TreeSnapshotStore SnapshotStore(DirectoryId mark) => new(mark, Facts, Context);

    public TreeSnapshotMarker SnapshotMarker(DirectoryId mark) => new(mark, Facts, Context);

    public HistoryMeter HistoryMeter(DirectoryId mark) => new(mark, Facts, Context);

    public LostFileFinder LostFiles => new(Facts, Context);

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

    /// <summary>Checks whether a mount may have a file open.</summary>
    public async Task<bool> IsOpenAsync(FileId file)
    {
        if (await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(file)) is not { } spot)
            return false;
        var reply = await AskAsync(new LookupFiles(spot.Directory, Facts.NewOp(), [file]));
        return reply is FilesFound { Files: [{ File.Opened: { } state }] }
            && (state.OpenUntil > Facts.Now || state.Delegation?.Until > Facts.Now);
    }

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

        if (
            await AskAsync(new DirectoryProtocol.ReadPage(directory, Facts.NewOp(), after.Name, EntryPages.MaxEntries))
            is not DirectoryProtocol.Page page
        )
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
            .Remove(PathKey);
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

    /// <summary>Moves an entry aside, under one of the <see cref="ReplacedNames"/>.</summary>
    /// <param name="isDuplicate">Whether the tree keeps the same contents under the entry's name.</param>
    public async Task<bool> SetAsideAsync(TreeName from, TreeEntry entry, DirectoryId aside, bool isDuplicate)
    {
        var path = await PathOfAsync(new(from.Directory, entry.Name));
        var key = entry.IsLost ? MirrorKeys.Digest($"lost {entry.Key}") : entry.Key;
        var name = await NameAsideAsync(
            key,
            entry.Name,
            entry.IsDirectory || entry.IsLost || isDuplicate ? null : path
        );
        if (entry is { Link.Length: 0, IsShared: false })
        {
            if (entry.IsDirectory)
                await FindAsync(new(entry.Id));
            await RecordPathAsync(entry.IsDirectory ? new(new(entry.Id), "") : from, path);
            return await MoveAsync(from, new(aside, name));
        }

        // A link has no attributes of its own, so a directory around it records the path.
        var properties = new FileImport(default(Owner), RootOnly, Facts.Now, NoOptions);
        var wrapper = await MakeDirectoryAsync(aside, new(name, IsDirectory: true, 0, properties));
        await RecordPathAsync(new(wrapper, ""), path);
        return await MoveAsync(from, new(wrapper, LinkName));
    }

    /// <summary>Creates an empty file aside, which records the properties and the path of an entry.</summary>
    public async Task<bool> RecordAsideAsync(TreeName of, TreeEntry record, string prefix, DirectoryId aside)
    {
        var path = await PathOfAsync(of);
        var name = await NameAsideAsync(prefix, path[(path.LastIndexOf('/') + 1)..], null);
        await CopyAsync(aside, record with { Name = name });
        await RecordPathAsync(new(aside, name), path);
        return true;
    }

    /// <summary>Moves aside the earlier versions of a file that leaves its name, if there are any.</summary>
    public async Task<bool> SetVersionsAsideAsync(TreeName file, string key, DirectoryId aside)
    {
        var at = file with { Name = HiddenNames.VersionsOf(file.Name) };
        if (await AskAsync(Lookup(at.Directory, at.Name)) is not DirectoryProtocol.Found { Entry: ChildEntry versions })
            return false;
        Learn(at.Directory, versions);
        await RecordPathAsync(new(versions.Id, ""), await PathOfAsync(at));
        return await MoveAsync(at, new(aside, await NameAsideAsync(VersionsKey(key), file.Name, null)));
    }

    /// <summary>Gives a renamed file its earlier versions back, unless its new name has some.</summary>
    public async Task<bool> RestoreVersionsAsync(DirectoryId[] asides, string key, TreeName file)
    {
        var to = file with { Name = HiddenNames.VersionsOf(file.Name) };
        if (EosPath.CheckName(to.Name) is not null)
            return false;
        foreach (var aside in asides)
        {
            if (await FindAsideAsync(aside, VersionsKey(key)) is not { } versions)
                continue;
            if (await AskAsync(Lookup(to.Directory, to.Name)) is DirectoryProtocol.Found { Entry: null })
                return await MoveAsync(new(aside, versions.Name), to);
        }
        return false;
    }

    /// <summary>Restores the latest entry that was set aside with the key.</summary>
    /// <returns>The entry, or null if none has the key.</returns>
    public async Task<TreeEntry?> RestoreSetAsideAsync(DirectoryId[] asides, string key, TreeName to)
    {
        foreach (var aside in asides)
        {
            if (await FindAsideAsync(aside, key) is not { } found)
                continue;
            if (await TryMoveAsync(new(aside, found.Name), key, to) is { } entry)
                return entry;
            if (
                found is not ChildEntry wrapper
                || await TryMoveAsync(new(wrapper.Id, LinkName), key, to) is not { } link
            )
                continue;
            if (await FindAsync(aside) is { } parent)
                await WithOwnIdAsync(call => RemoveDirectoryAsync(found.Name, parent, wrapper, call));
            return link;
        }

        return null;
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

    private static string VersionsKey(string key) => MirrorKeys.Digest($"versions {key}");

    private async Task<string> NameAsideAsync(string key, string name, string? series) =>
        ReplacedNames.Of(key, Facts.Now.Seconds, await Context.NextNumberAsync(IdProtocol.Counter.File), name, series);

    /// <summary>Records an entry's path, unless its attributes are at their size limit.</summary>
    private async Task RecordPathAsync(TreeName at, string path)
    {
        try
        {
            await ChangeAsync(call => new DirectoryProtocol.SetAttributes(
                at.Directory,
                call,
                at.Name,
                NoOptions.Add(PathKey, path),
                [],
                OnlyNew: false
            ));
        }
        catch (EosException full) when (full.Why == Errno.NoSpace)
        {
            // The entry's name still tells what it was.
        }
    }

    /// <summary>Finds the latest entry set aside with the key, as an older one may lack its hard links.</summary>
    private async Task<DirectoryEntry?> FindAsideAsync(DirectoryId aside, string key) =>
        (
            await AskAsync(new DirectoryProtocol.ReadPage(aside, Facts.NewOp(), key, MaxDuplicates))
            as DirectoryProtocol.Page
        )?.Entries.LastOrDefault(one => one.Name.StartsWith(key, StringComparison.Ordinal));

    private async Task<TreeEntry?> TryMoveAsync(TreeName from, string key, TreeName to)
    {
        var described = await Describer.DescribeAsync(Op, [from]);
        if (described.Entries[0].Entry is not { IsLost: false } entry || entry.Key != key)
            return null;
        return await MoveAsync(from, to) ? entry with { Name = to.Name } : null;
    }

    private async Task ChangeAsync(Func<DirectoryProtocol.Call, DirectoryProtocol.ICommand> command)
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
