using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// The base class of operations: a facade over the classes of this folder, which ask directories for one caller.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public class DirectoryClient
{
    private readonly DirectorySession _session;
    private readonly PathWalker _walker;
    private readonly PathParser _parser;

    /// <param name="context">Null: an operation gets it when it is run.</param>
    public DirectoryClient(Head head, VirtualIdentity who, OperationFacts facts, IOperationContext? context = null)
    {
        _session = new(head, who, facts)
        {
            Context = context!,
            ReadLinked = ReadLinkedAsync,
            OnStranded = (directory, file) => Shared.GatherAsync(directory, file),
        };
        _walker = new(_session);
        _parser = new(_session, _walker, () => TakesDetached);
    }

    /// <summary>A directory that was found by its path.</summary>
    /// <param name="Path">The way there without symbolic links.</param>
    /// <param name="Links">Links followed so far.</param>
    /// <param name="QuotaAbove">The deepest quota node above it, and how many names deep that lies.</param>
    protected internal record Place(
        DirectoryId Directory,
        EosPath Path,
        int Links,
        (DirectoryId Node, int Depth)? QuotaAbove
    )
    {
        /// <summary>The bucket above it that keeps versions, or has kept them. Null: there is none.</summary>
        internal DirectoryRecord? BucketAbove { get; init; }

        /// <summary>The quota node above it has <see cref="QuotaRules.EnforceKey"/>.</summary>
        internal bool IsEnforcedAbove { get; init; }
    }

    /// <summary>A directory that was found by its path, and what it says of itself.</summary>
    protected internal sealed record KnownPlace(Place Found, DirectoryRecord Record) : Place(Found)
    {
        /// <summary>The quota node that accounts for what is in the directory.</summary>
        public DirectoryId? DeepestQuotaNode => Record.IsQuotaNode ? Record.Id : QuotaAbove?.Node;

        /// <summary>That node enforces its limits, whatever the space says.</summary>
        internal bool IsQuotaEnforced =>
            Record.IsQuotaNode ? Record.Attributes.ContainsKey(QuotaRules.EnforceKey) : IsEnforcedAbove;

        /// <summary>The bucket that it is or lies in, if that may have S3 versions.</summary>
        internal DirectoryRecord? Bucket => BucketRules.HasVersioning(Record) ? Record : BucketAbove;

        /// <summary>Its path.</summary>
        public EosPath DeepestQuotaPath =>
            Record.IsQuotaNode || QuotaAbove is not { } above ? Path : Path.Above(above.Depth);
    }

    /// <param name="Path">Without symbolic links.</param>
    protected internal abstract record FoundEntry(EosPath Path);

    protected internal sealed record FoundFile(EosPath Path, DirectoryId Parent, FileEntry Entry) : FoundEntry(Path)
    {
        public FileRecord Record => Entry.File;

        /// <inheritdoc cref="DirectoryProtocol.Found.Writer"/>
        internal FsId? Writer { get; init; }

        /// <summary>What its directory has said of itself in the same answer.</summary>
        internal DirectoryRecord? Above { get; init; }
    }

    /// <param name="Tree">What is in it and below.</param>
    protected internal sealed record FoundDirectory(
        EosPath Path,
        DirectoryRecord Record,
        DirectoryCounts Counts,
        TreeCounts Tree
    ) : FoundEntry(Path);

    /// <summary>An entry and where it goes.</summary>
    /// <param name="Path">What refusals name.</param>
    /// <param name="Overwrite">A file that has the new name is replaced, else EEXIST.</param>
    protected internal sealed record MoveOrder(
        EosPath Path,
        DirectoryId Source,
        string Name,
        DirectoryId Target,
        string NewName,
        bool Overwrite
    )
    {
        /// <summary>What becomes of the file that is replaced; null: it is removed.</summary>
        public DirectoryProtocol.Displacement? Displaces { get; init; }

        /// <summary>What the source has just said of the name and of this call; null: it is asked.</summary>
        public DirectoryProtocol.Found? Seen { get; init; }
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
    protected PathLimits Limits => _session.Limits;
    protected Caller Caller => _session.Caller;
    protected bool HasIndexes => _session.HasIndexes;
    protected (DirectoryId Keeper, FileEntry File)? Detached => _parser.Detached;
    private protected SharedFiles Shared => SharedFiles.Of(_session);
    private protected QuotaRequests Quota => new(_session);

    /// <summary>The operation knows what to do with a detached file; for all others there is no such file.</summary>
    protected virtual bool TakesDetached => false;

    /// <summary>This request's operation, for changes that must happen once.</summary>
    protected DirectoryProtocol.Call Call => new(Op, _session.Head.AnsweredBelow, Caller);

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

    protected Task<NamespaceIndex.Spot?> ReadSpotAsync(string index, byte[] key) => _session.ReadSpotAsync(index, key);

    private protected Task<DirectoryProtocol.IReply?> MoveAcrossAsync(
        DirectoryProtocol.PrepareMove prepare,
        DirectoryProtocol.IMove commit
    ) => _session.MoveAcrossAsync(prepare, commit);

    protected Task<Result<EosPath>> ParseAsync(string text) => _parser.ParseAsync(text);

    protected Task<Result<EosPath>> ParseFileAsync(string text, Errno ofDirectory = Errno.IsADirectory) =>
        _parser.ParseFileAsync(text, ofDirectory);

    protected Task<Result<Place>> ResolveAsync(EosPath path, int links = 0) => _walker.ResolveAsync(path, links);

    protected Result<EosPath> Follow(Place place, string name, string target) => _walker.Follow(place, name, target);

    private protected Task<Result<EosPath>> FollowAsync(Place place, string name, string target, bool isHard) =>
        _walker.FollowAsync(place, name, target, isHard);

    protected Task<Result<KnownPlace>> KnowAsync(EosPath path, int links = 0) => _walker.KnowAsync(path, links);

    protected Task<Result<KnownPlace>> KnowEffectiveAsync(EosPath path, int links = 0) =>
        _walker.KnowEffectiveAsync(path, links);

    protected Task<Result<(Place Place, DirectoryProtocol.IReply? Reply)>> AskAtAsync(
        EosPath path,
        Func<DirectoryId, IForDirectory> messageTo,
        int links = 0,
        bool isLimited = true
    ) => _walker.AskAtAsync(path, messageTo, links, isLimited);

    protected Task<Result<(EosPath Path, DirectoryProtocol.Found Found)>> LookAtAsync(
        EosPath path,
        OpId? earlier = null,
        bool follow = false
    ) => _walker.LookAtAsync(path, earlier, follow);

    private protected void ForgetWay(EosPath path, int depth) => _walker.ForgetWay(path, depth);

    protected Task<Result<FoundEntry>> FindAsync(EosPath path, bool follow = false, bool wakes = true) =>
        new EntryFinder(_session, _walker).FindAsync(path, follow, wakes);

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

    /// <summary>The head of a request that is a part of this one, under its own operation id.</summary>
    protected Head HeadOf(DirectoryProtocol.Call call) =>
        _session.Head with
        {
            Op = call.Op,
            AnsweredBelow = call.AnsweredBelow,
        };

    /// <summary>Asks for a change for each item, every one an operation of this gateway.</summary>
    /// <returns>The answers in the order of the items.</returns>
    protected Task<ImmutableArray<DirectoryProtocol.IReply?>> ChangeEachAsync<T>(
        IEnumerable<T> items,
        Func<T, DirectoryProtocol.Call, DirectoryProtocol.ICommand> change
    ) => Facts.OwnIds.ChangeEachAsync(Context, Caller, Facts.Settings.WalkWidth, items, change);

    /// <summary>Asks a directory that was found by its path for a change, which is all there is to do.</summary>
    /// <param name="named">What a refusal names.</param>
    protected async Task<IFinal> ChangeAtAsync(
        EosPath path,
        EosPath named,
        Func<DirectoryId, DirectoryProtocol.ICommand> change
    )
    {
        var ((_, reply), end) = await AskAtAsync(path, change);
        return end ?? OutcomeOf(reply, named);
    }

    /// <summary>Changes the configuration of the instance.</summary>
    /// <returns>Why it was not changed. Null: it was.</returns>
    protected async Task<IFinal?> ChangeInstanceAsync(Func<InstanceState, Revision> revise) =>
        await Context.AskInstanceAsync(new InstanceProtocol.Change(Op, revise)) switch
        {
            InstanceProtocol.NotChanged not => Refuse(not.Refusal),
            InstanceProtocol.NotKnown unknown => new Unknown(Op, unknown.Why),
            _ => null,
        };

    /// <summary>The directory that an attribute link names.</summary>
    protected async Task<Result<DirectoryRecord>> FindLinkedAsync(string text)
    {
        var (path, end) = await ParseAsync(text);
        if (end is not null)
            return new(end);
        (var place, end) = await KnowAsync(path);
        if (end is not null)
            return new(end);
        return Limits.Look(place.Path) is { } limit ? Refuse(limit) : place.Record;
    }

    /// <summary>The caller's limits in the directories of a walk.</summary>
    /// <param name="top">As the walk shows it.</param>
    /// <param name="real">The same directory without symbolic links.</param>
    protected Func<TreeNode, Refusal?> LimitBelow(EosPath top, EosPath real)
    {
        return Limits.AreNone ? _ => null : node => Limits.Open(RealPathOf(node));

        EosPath RealPathOf(TreeNode node)
        {
            var below = EosPath.OfOwn(node.Path).Names[top.Names.Length..];
            return below.Aggregate(real, (path, name) => path.Child(name));
        }
    }

    /// <summary>Why a change in a walk was not made. Null: it was, or what it was about has gone meanwhile.</summary>
    internal static Refusal? WhyLeft(DirectoryProtocol.IReply? reply, string path) =>
        reply switch
        {
            DirectoryProtocol.Done or DirectoryProtocol.Gone or DirectoryProtocol.Refused { Why: Errno.NoEntry } =>
                null,
            DirectoryProtocol.Refused refused => refused.Refusal.At(path),
            _ => new Refusal(Errno.TryAgain, $"{path}: has changed meanwhile"),
        };

    /// <summary>The same for the removal of a file. The hidden file of hard links goes with its names.</summary>
    internal static Refusal? WhyLeft(DirectoryProtocol.IReply? reply, string name, string path) =>
        EntryRoles.OfName(name) == EntryRole.HardLinkTarget && reply is DirectoryProtocol.Refused { Why: Errno.Busy }
            ? null
            : WhyLeft(reply, path);

    /// <summary>
    /// What the directory has that others are linked to. Whoever may ask for those need not be able to see it.
    /// </summary>
    private async Task<ImmutableSortedDictionary<string, string>> ReadLinkedAsync(string link)
    {
        var none = ImmutableSortedDictionary<string, string>.Empty;
        if (EosPath.Parse(link).Path is not { } path)
            return none;
        var (place, end) = await new PathWalker(DirectorySession.OfRoot(Facts, Context)).KnowAsync(path);
        var all = end is null ? place.Record.Attributes : none;
        return all.RemoveRange(all.Keys.Where(key => key == AttributeRules.LinkKey || DavRules.IsKey(key)));
    }
}
