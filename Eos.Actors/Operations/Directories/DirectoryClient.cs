using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// The base class of operations: a facade over the classes that send one caller's requests to directories.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public class DirectoryClient
{
    private readonly DirectorySession _session;
    private readonly PathWalker _walker;
    private readonly PathParser _parser;

    /// <param name="context">Null for an operation, which receives its context when it runs.</param>
    public DirectoryClient(Head head, VirtualIdentity who, OperationFacts facts, IOperationContext? context = null)
    {
        _session = new(head, who, facts)
        {
            Context = context!,
            ReadLinked = link => LinkedDirectory.ReadAttributesAsync(link, Facts, Context),
            OnStranded = (directory, file) => Shared.RelocateStrandedAsync(directory, file),
        };
        _walker = new(_session);
        _parser = new(_session, _walker, () => TakesDetached);
    }

    /// <summary>A directory that was resolved from its path.</summary>
    /// <param name="Path">The path with symbolic links resolved.</param>
    /// <param name="Links">The number of links followed so far.</param>
    /// <param name="QuotaAbove">The nearest quota node above the directory, and its depth.</param>
    protected internal record Place(
        DirectoryId Directory,
        EosPath Path,
        int Links,
        (DirectoryId Node, int Depth)? QuotaAbove
    )
    {
        /// <summary>The names through which the path was resolved. It leads here while they are leased.</summary>
        internal ImmutableStack<HeldName> Names { get; init; } = [];

        /// <summary>The nearest bucket above the directory that has or had versioning, or null.</summary>
        internal DirectoryRecord? BucketAbove { get; init; }

        /// <summary>Whether the quota node above the directory has <see cref="QuotaRules.EnforceKey"/>.</summary>
        internal bool IsEnforcedAbove { get; init; }

        /// <summary>The shares on the path, or null if the caller has received none.</summary>
        internal ShareWalk? Shares { get; init; }
    }

    /// <summary>A resolved directory together with its record.</summary>
    protected internal sealed record KnownPlace(Place Found, DirectoryRecord Record) : Place(Found)
    {
        /// <summary>The quota node that accounts for the directory's contents.</summary>
        public DirectoryId? DeepestQuotaNode => Record.IsQuotaNode ? Record.Id : QuotaAbove?.Node;

        /// <summary>Whether the quota node enforces its limits regardless of the space's setting.</summary>
        internal bool IsQuotaEnforced =>
            Record.IsQuotaNode ? Record.Attributes.ContainsKey(QuotaRules.EnforceKey) : IsEnforcedAbove;

        /// <summary>The bucket that this directory is or belongs to, if it may have S3 versions.</summary>
        internal DirectoryRecord? Bucket => BucketRules.HasVersioning(Record) ? Record : BucketAbove;

        /// <summary>The path of the nearest quota node.</summary>
        public EosPath DeepestQuotaPath =>
            Record.IsQuotaNode || QuotaAbove is not { } above ? Path : Path.Above(above.Depth);
    }

    /// <param name="Path">The path with symbolic links resolved.</param>
    protected internal abstract record FoundEntry(EosPath Path);

    protected internal sealed record FoundFile(EosPath Path, DirectoryId Parent, FileEntry Entry) : FoundEntry(Path)
    {
        public FileRecord Record => Entry.File;

        /// <inheritdoc cref="DirectoryProtocol.Found.Writer"/>
        internal FsId? Writer { get; init; }

        /// <inheritdoc cref="DirectoryProtocol.Found.IsBeingWritten"/>
        internal bool IsBeingWritten { get; init; }

        /// <summary>The parent directory's record, from the same response.</summary>
        internal DirectoryRecord? Above { get; init; }
    }

    /// <param name="Tree">The totals of the directory's whole tree.</param>
    protected internal sealed record FoundDirectory(
        EosPath Path,
        DirectoryRecord Record,
        DirectoryCounts Counts,
        TreeCounts Tree
    ) : FoundEntry(Path)
    {
        /// <inheritdoc cref="Totals.Changes"/>
        internal ulong Changes { get; init; }

        /// <summary>The lookup of the directory in its parent, or null for the root directory.</summary>
        internal DirectoryProtocol.Found? InParent { get; init; }
    }

    /// <summary>A request to move an entry.</summary>
    /// <param name="Path">The path to show in errors.</param>
    /// <param name="Overwrite">Whether to replace a file at the new name instead of failing with EEXIST.</param>
    protected internal sealed record MoveOrder(
        EosPath Path,
        DirectoryId Source,
        string Name,
        DirectoryId Target,
        string NewName,
        bool Overwrite
    )
    {
        /// <summary>Where a replaced file goes, or null to remove it.</summary>
        public DirectoryProtocol.Displacement? Displaces { get; init; }

        /// <summary>The result of a fresh lookup of the name and this call in the source, or null to do one.</summary>
        public DirectoryProtocol.Found? Seen { get; init; }

        internal bool IsMoveOut { get; init; }
    }

    /// <inheritdoc cref="PathParser.PathsOfIds"/>
    internal ImmutableDictionary<string, string> PathsOfIds => _parser.PathsOfIds;

    protected IOperationContext Context
    {
        get => _session.Context;
        set => _session.Context = value;
    }
    protected OpId Op => _session.Op;
    protected VirtualIdentity Who => _session.Who;
    protected OperationFacts Facts => _session.Facts;
    protected PathLimits Limits => new(_session.Paths);
    protected Caller Caller => _session.Caller;
    protected bool HasIndexes => _session.HasIndexes;
    protected (DirectoryId Keeper, FileEntry File)? Detached => _parser.Detached;
    private protected DirectorySession Session => _session;
    private protected PathParser Parser => _parser;
    private protected SharedFiles Shared => SharedFiles.Of(_session);

    /// <inheritdoc cref="DirectorySession.Walked"/>
    private protected IReadOnlyCollection<DirectoryId> Walked => _session.Walked;
    private protected QuotaRequests Quota => new(_session);
    private protected SaveRequests Saves => new(_session);

    /// <summary>Whether the operation accepts a removed file that still has a record; others get ENOENT.</summary>
    protected virtual bool TakesDetached => false;

    /// <summary>The call with this request's operation id, for changes that must happen only once.</summary>
    protected DirectoryProtocol.Call Call => new(Op, _session.Head.AnsweredBelow, Caller);

    /// <inheritdoc cref="DirectorySession.Decide"/>
    private protected Verdict Decide(
        EntryAction action,
        EosPath real,
        DirectoryRecord? directory,
        DirectoryEntry? entry
    ) => _session.Decide(action, real, directory, entry);

    /// <inheritdoc cref="DirectorySession.Authorize"/>
    private protected Refusal? Authorize(
        EntryAction action,
        EosPath real,
        DirectoryRecord? directory = null,
        DirectoryEntry? entry = null
    ) => _session.Authorize(action, real, directory, entry);

    protected Refused Refuse(Errno why, string text) => _session.Refuse(why, text);

    protected Refused Refuse(Refusal refusal) => _session.Refuse(refusal);

    protected Refused Refuse(Refusal refusal, EosPath path) => _session.Refuse(refusal, path);

    protected Refused Refuse(DirectoryProtocol.IReply? reply, EosPath path) => _session.Refuse(reply, path);

    protected static Refusal RefusalOf(DirectoryProtocol.IReply? reply, string path) =>
        DirectorySession.RefusalOf(reply, path);

    protected IFinal OutcomeOf(DirectoryProtocol.IReply? reply, EosPath path) => _session.OutcomeOf(reply, path);

    protected Task<DirectoryProtocol.IReply?> AskAsync(IForDirectory message, TimeSpan? patience = null) =>
        _session.AskAsync(message, patience);

    protected Task<IReadOnlyList<DirectoryProtocol.IReply?>> AskAllAsync(IEnumerable<IForDirectory> messages) =>
        _session.AskAllAsync(messages);

    protected DirectoryProtocol.Lookup Lookup(DirectoryId directory, string name, OpId? earlier = null) =>
        _session.Lookup(directory, name, earlier);

    protected void Learn(DirectoryId parent, ChildEntry child) => _session.Learn(parent, child);

    protected Task LearnLinkAsync(DirectoryRecord record) => _session.LearnLinkAsync(record);

    private protected Task LearnLinkAsync(string link) => _session.LearnLinkAsync(link);

    protected Task<ImmutableSortedDictionary<string, string>> EffectiveAsync(DirectoryRecord record) =>
        _session.EffectiveAsync(record);

    protected Task<T> WithOwnIdAsync<T>(Func<DirectoryProtocol.Call, Task<T>> change) =>
        _session.WithOwnIdAsync(change);

    protected Task<DirectoryProtocol.IReply?> ChangeWithOwnIdAsync(
        Func<DirectoryProtocol.Call, DirectoryProtocol.ICommand> change
    ) => _session.ChangeWithOwnIdAsync(change);

    protected Task<EosPath?> AscendAsync(DirectoryId? directory, Stack<string> names) =>
        _session.AscendAsync(directory, names);

    /// <summary>Checks whether an open file counts as removed: it is now a version, recycled or preserved.</summary>
    private protected bool IsRemovedForHolders(EosPath path) =>
        path.Role.IsFileHistory()
        || path.Role.IsObjectHistory()
        || RecycleBin.IsInside(path, RecycleBin.Root(Facts.Settings.Instance))
        || RecycleBin.IsInside(path, TreeSnapshotStore.RootOf(Facts.Settings.Instance));

    private protected void IgnoreShares() => _session.IgnoresShares = true;

    protected Task<NamespaceIndex.Spot?> ReadSpotAsync(string index, byte[] key) => _session.ReadSpotAsync(index, key);

    private protected Task<DirectoryProtocol.IReply?> MoveAcrossAsync(
        DirectoryProtocol.PrepareMove prepare,
        DirectoryProtocol.IMove commit
    ) => _session.MoveAcrossAsync(prepare, commit);

    protected Task<Result<EosPath>> ParseAsync(string text) => _parser.ParseAsync(text);

    protected Task<Result<EosPath>> ParseFileAsync(string text, Errno ofDirectory = Errno.IsADirectory) =>
        _parser.ParseFileAsync(text, ofDirectory);

    /// <summary>Walks a path to a directory's id, without reading that directory.</summary>
    private protected Task<Result<Place>> ResolveDirectoryIdAsync(EosPath path, int links = 0) =>
        _walker.ResolveDirectoryIdAsync(path, links);

    protected Result<EosPath> Follow(Place place, string name, string target) => _walker.Follow(place, name, target);

    private protected Task<Result<EosPath>> FollowAsync(Place place, string name, string target, bool isHard) =>
        _walker.FollowAsync(place, name, target, isHard);

    /// <summary>Returns a directory with its own record, from the cache if that is recent.</summary>
    private protected Task<Result<KnownPlace>> GetCachedDirectoryAsync(EosPath path, int links = 0) =>
        _walker.GetCachedDirectoryAsync(path, links);

    /// <summary>Returns the cached directory with the attributes of its link and its space added.</summary>
    private protected Task<Result<KnownPlace>> GetEffectiveDirectoryAsync(EosPath path, int links = 0) =>
        _walker.GetEffectiveDirectoryAsync(path, links);

    protected Task<Result<(Place Place, DirectoryProtocol.IReply? Reply)>> AskAtAsync(
        EosPath path,
        Func<DirectoryId, IForDirectory> messageTo,
        int links = 0,
        bool isLimited = true
    ) => _walker.AskAtAsync(path, messageTo, links, isLimited);

    /// <summary>Asks the parent for the last name of a path. A missing entry is not an error.</summary>
    private protected Task<Result<(EosPath Path, DirectoryProtocol.Found Found)>> LookUpInParentAsync(
        EosPath path,
        OpId? earlier = null,
        bool follow = false
    ) => _walker.LookUpInParentAsync(path, earlier, follow);

    private protected void InvalidateCachedPath(EosPath path, int depth) => _walker.InvalidateCachedPath(path, depth);

    /// <summary>Reads the current record of a file or directory that must exist and be visible.</summary>
    private protected Task<Result<FoundEntry>> StatEntryAsync(EosPath path, bool follow = false, bool wakes = true) =>
        new EntryFinder(_session, _walker).StatEntryAsync(path, follow, wakes);

    // The next five methods are the released names of the lookups above. Eos itself does not call them.
    protected Task<Result<Place>> ResolveAsync(EosPath path, int links = 0) => ResolveDirectoryIdAsync(path, links);

    protected Task<Result<KnownPlace>> KnowAsync(EosPath path, int links = 0) => GetCachedDirectoryAsync(path, links);

    protected Task<Result<KnownPlace>> KnowEffectiveAsync(EosPath path, int links = 0) =>
        GetEffectiveDirectoryAsync(path, links);

    protected Task<Result<(EosPath Path, DirectoryProtocol.Found Found)>> LookAtAsync(
        EosPath path,
        OpId? earlier = null,
        bool follow = false
    ) => LookUpInParentAsync(path, earlier, follow);

    protected Task<Result<FoundEntry>> FindAsync(EosPath path, bool follow = false, bool wakes = true) =>
        StatEntryAsync(path, follow, wakes);

    protected Task<IFinal> MoveEntryAsync(MoveOrder order, DirectoryProtocol.Call call) =>
        new EntryMover(_session).MoveEntryAsync(order, call);

    protected Task<Refusal?> RemoveDirectoryAsync(
        string path,
        DirectoryRecord parent,
        ChildEntry child,
        DirectoryProtocol.Call call
    ) => new EntryMover(_session).RemoveDirectoryAsync(path, parent, child, call);

    protected Task<(Refusal? Exceeded, ulong? Left)> AskQuotaAsync(
        KnownPlace place,
        string space,
        ulong volume,
        string name,
        bool replaces
    ) => Quota.AskQuotaAsync(place, space, volume, name, replaces);

    /// <summary>Returns the header for a sub-request that has its own operation id.</summary>
    protected Head HeadOf(DirectoryProtocol.Call call) =>
        _session.Head with
        {
            Op = call.Op,
            AnsweredBelow = call.AnsweredBelow,
        };

    /// <summary>Sends one change per item, each under a new operation id of this gateway.</summary>
    /// <returns>The responses in the order of the items.</returns>
    protected Task<ImmutableArray<DirectoryProtocol.IReply?>> ChangeEachAsync<T>(
        IEnumerable<T> items,
        Func<T, DirectoryProtocol.Call, DirectoryProtocol.ICommand> change
    ) => Facts.OwnIds.ChangeEachAsync(Context, Caller, Facts.Settings.WalkWidth, items, change);

    /// <summary>Sends a single change to the directory at a path and returns the result.</summary>
    /// <param name="named">The path to show in errors.</param>
    protected async Task<IFinal> ChangeAtAsync(
        EosPath path,
        EosPath named,
        Func<DirectoryId, DirectoryProtocol.ICommand> change
    )
    {
        var ((_, reply), end) = await AskAtAsync(path, change);
        return end ?? OutcomeOf(reply, named);
    }

    /// <summary>Changes the instance configuration. Returns null on success, otherwise the failure.</summary>
    protected async Task<IFinal?> ChangeInstanceAsync(Func<InstanceState, Revision> revise) =>
        await Context.AskInstanceAsync(new InstanceProtocol.Change(Op, revise)) switch
        {
            InstanceProtocol.NotChanged not => Refuse(not.Refusal),
            InstanceProtocol.NotKnown unknown => new Unknown(Op, unknown.Why),
            _ => null,
        };

    /// <summary>Finds the directory that an attribute link points to.</summary>
    protected async Task<Result<DirectoryRecord>> FindLinkedAsync(string text)
    {
        var (path, end) = await ParseAsync(text);
        if (end is not null)
            return new(end);
        (var place, end) = await GetCachedDirectoryAsync(path);
        if (end is not null)
            return new(end);
        return Authorize(EntryAction.Stat, place.Path) is { } denied ? Refuse(denied, path) : place.Record;
    }

    /// <summary>Returns a check of the caller's path limits for the directories of a walk.</summary>
    /// <param name="top">The top directory as the walk shows it.</param>
    /// <param name="real">The top directory with symbolic links resolved.</param>
    protected Func<TreeNode, Refusal?> LimitBelow(EosPath top, EosPath real) => LimitBelow(top, real, EntryAction.List);

    /// <summary>Also applies the policies of the buckets on the way to what the walk does with a tree.</summary>
    private protected Func<TreeNode, Refusal?> LimitBelow(EosPath top, EosPath real, EntryAction inBuckets)
    {
        var paths = _session.Paths;
        return node =>
        {
            if (node.Self is { } self && paths.IsLimiting(self))
                paths.AddDirectory(RealPathOf(node), self);
            if (paths.IsUnrestricted)
                return null;
            var path = RealPathOf(node);
            return Authorize(EntryAction.List, path)
                ?? (paths.Buckets is null || path.Role.IsFileHistory() ? null : Authorize(inBuckets, path));
        };

        EosPath RealPathOf(TreeNode node)
        {
            var below = EosPath.ParseUnchecked(node.Path).Names[top.Names.Length..];
            return below.Aggregate(real, (path, name) => path.Child(name));
        }
    }

    /// <summary>Returns the error of a change in a walk, or null if it succeeded or the entry is gone.</summary>
    internal static Refusal? FailureOf(DirectoryProtocol.IReply? reply, string path) =>
        reply switch
        {
            DirectoryProtocol.Done or DirectoryProtocol.Gone or DirectoryProtocol.Refused { Why: Errno.NoEntry } =>
                null,
            DirectoryProtocol.Refused refused => refused.Refusal.At(path),
            _ => new Refusal(Errno.TryAgain, $"{path}: was changed concurrently"),
        };

    /// <summary>Returns a file removal's error, ignoring busy hard link targets, which go with their links.</summary>
    internal static Refusal? FailureOf(DirectoryProtocol.IReply? reply, string name, string path) =>
        EntryRoles.OfName(name) == EntryRole.HardLinkTarget && reply is DirectoryProtocol.Refused { Why: Errno.Busy }
            ? null
            : FailureOf(reply, path);
}
