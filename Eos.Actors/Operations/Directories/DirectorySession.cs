using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Operations.DirectoryClient;

namespace Eos.Operations;

/// <summary>Sends the requests of one caller to directories whose ids are known.</summary>
internal sealed class DirectorySession(Head head, VirtualIdentity who, OperationFacts facts)
{
    private const int DefaultDepth = 7;

    /// <summary>As deep as two paths of 4096 bytes can be.</summary>
    private const int MaxDepth = EosPath.MaxPath;

    private static readonly DirectoryRecord RootSeed = new(
        DirectoryId.Root,
        default,
        default,
        0x5ed,
        Times.At(Instant.Epoch),
        ImmutableSortedDictionary<string, string>.Empty
    );

    private readonly Dictionary<DirectoryId, DirectoryRecord> _seeds = new(DefaultDepth)
    {
        [DirectoryId.Root] = RootSeed,
    };

    private Caller? _caller;

    public IOperationContext Context { get; set; } = null!;

    /// <summary>Reads the attributes of the directory that an attribute link names. Null: links are ignored.</summary>
    public Func<string, Task<ImmutableSortedDictionary<string, string>>>? ReadLinked { get; set; }

    /// <summary>Is called when a change has left a file with hard links in a directory without any of them.</summary>
    public Func<DirectoryId, string, Task> OnStranded { get; set; } = (_, _) => Task.CompletedTask;

    public Head Head => head;

    public OpId Op => head.Op;

    public VirtualIdentity Who => who;

    public OperationFacts Facts => facts;

    /// <summary>A session of root, for the steps that Eos takes on its own account.</summary>
    public static DirectorySession OfRoot(OperationFacts facts, IOperationContext context) =>
        new(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts) { Context = context };

    public void LearnSeed(ChildEntry child) => _seeds[child.Id] = child.Seed;

    public void LearnVersionAccess(VersionAccess access) => _caller = Caller with { Versions = access };

    /// <summary>The home of <see cref="Caller.Linked"/>, which is reached without entering those above it.</summary>
    public string? LinkedHome { get; private set; }

    public void LearnLinkedFile(EosPath home, LinkedFile file) =>
        (LinkedHome, _caller) = ($"{home}", Caller with { Linked = file });

    /// <summary>Where the caller may go at all.</summary>
    public PathLimits Limits { get; } = new(who, facts.PublicAccessLevel) { Denials = new(who, facts.Clock) };

    /// <summary>Who asks, with what spaces say of the rules in directories.</summary>
    public Caller Caller =>
        _caller ??= who.Caller with
        {
            SpaceRules = facts.View().Configuration.SpaceRules(facts.Settings.Usual.Space),
            AsksAt = facts.Now.Seconds,
            IsExpiryPaused = facts.DeletionPause.StopsExpiry,
            LockIds = head.Claim.LockIds,
        };

    /// <summary>False: rows were asked for, and the instance keeps none.</summary>
    public bool HasIndexes { get; private set; } = true;

    public Refused Refuse(Errno why, string text) => new(head.Op, why, text);

    public Refused Refuse(Refusal refusal) => Refused.For(Op, refusal);

    public Refused Refuse(Refusal refusal, EosPath path) => Refuse(refusal.At(path));

    /// <summary>Hands a directory's refusal on; anything else that was not hoped for is stale or gone.</summary>
    public Refused Refuse(DirectoryProtocol.IReply? reply, EosPath path) => Refuse(RefusalOf(reply, path.ToString()));

    /// <inheritdoc cref="Refuse(DirectoryProtocol.IReply?, EosPath)"/>
    public static Refusal RefusalOf(DirectoryProtocol.IReply? reply, string path) =>
        reply switch
        {
            DirectoryProtocol.Refused refused => refused.Refusal.At(path),
            DirectoryProtocol.MoveRefused refused => refused.Refusal.At(path),
            _ => new Refusal(Errno.NoEntry, $"{path}: no such file or directory"),
        };

    /// <summary>The answer that a directory's reply to a change is worth.</summary>
    public IFinal OutcomeOf(DirectoryProtocol.IReply? reply, EosPath path) =>
        reply is DirectoryProtocol.Done ? new Done(Op) : Refuse(reply, path);

    /// <summary>
    /// Asks a directory. If it was never begun and its seed is known, it is begun and asked again.
    /// </summary>
    /// <param name="timeout">After this time the answer is null. Null: it is waited for without end.</param>
    public async Task<DirectoryProtocol.IReply?> AskAsync(IForDirectory message, TimeSpan? timeout = null)
    {
        var reply = await Context.AskDirectoryAsync(message, timeout);
        if (reply is DirectoryProtocol.Unborn && _seeds.TryGetValue(message.Directory, out var seed))
        {
            await facts.OwnIds.UseAsync(Caller, call =>
                Context.AskDirectoryAsync(new DirectoryProtocol.Begin(seed.Id, call, seed))
            );
            reply = await Context.AskDirectoryAsync(message);
        }
        var self = (reply as DirectoryProtocol.Found)?.Self ?? (reply as DirectoryProtocol.Page)?.Self;
        if (self is not null)
            await LearnLinkAsync(self);
        if (reply is DirectoryProtocol.Done { Stranded.Length: > 0 } done)
            await OnStranded(done.Directory, done.Stranded);
        return reply;
    }

    /// <summary>Asks many directories, so many at once as a walk may.</summary>
    /// <returns>The answers in the order of the messages.</returns>
    public async Task<IReadOnlyList<DirectoryProtocol.IReply?>> AskAllAsync(IEnumerable<IForDirectory> messages)
    {
        var replies = new List<DirectoryProtocol.IReply?>();
        foreach (var some in messages.Chunk(facts.Settings.WalkWidth))
            replies.AddRange(await Task.WhenAll(some.Select(message => Context.AskDirectoryAsync(message))));
        return replies;
    }

    /// <summary>What a directory says of itself and of one name.</summary>
    /// <param name="name">Empty: of itself alone.</param>
    public DirectoryProtocol.Lookup Lookup(DirectoryId directory, string name, OpId? earlier = null) =>
        new(directory, facts.NewOp(), name, earlier);

    /// <summary>Remembers what an entry says, for this operation and for others.</summary>
    public void Learn(DirectoryId parent, ChildEntry child)
    {
        _seeds[child.Id] = child.Seed;
        facts.Cache.Remember(parent, child, facts.Now);
    }

    /// <summary>
    /// Has the attributes of the directory to which this one is linked come with the caller from now on.
    /// </summary>
    public Task LearnLinkAsync(DirectoryRecord record) =>
        ReadLinked is not null && AttributeRules.MissingLink(Caller, record) is { } link
            ? LearnLinkAsync(link)
            : Task.CompletedTask;

    public async Task LearnLinkAsync(string link)
    {
        var attributes = ReadLinked is null ? NoOptions : await ReadLinked(link);
        _caller = Caller with
        {
            Links =
            [
                .. Caller.Links,
                new LinkedAttribute(link, "", ""),
                .. attributes.Select(a => new LinkedAttribute(link, a.Key, a.Value)),
            ],
        };
    }

    /// <summary>
    /// Which attributes count in a directory: its own, below them those of the directory that
    /// <see cref="AttributeRules.LinkKey"/> names (one that is not there adds none), and those of its space.
    /// </summary>
    public async Task<ImmutableSortedDictionary<string, string>> EffectiveAsync(DirectoryRecord record)
    {
        await LearnLinkAsync(record);
        var all = AttributeRules.Effective(Caller, record);
        var space = SpaceAttributes.SpaceOf(all);
        return SpaceAttributes.Over(
            all,
            facts.View().Configuration.Attributes(space.Length > 0 ? space : facts.Settings.Usual.Space)
        );
    }

    /// <summary>Changes something under an operation id of this gateway.</summary>
    public Task<T> WithOwnIdAsync<T>(Func<DirectoryProtocol.Call, Task<T>> change) =>
        facts.OwnIds.UseAsync(Caller, change);

    /// <summary>Asks one directory for a change under an operation id of this gateway.</summary>
    public Task<DirectoryProtocol.IReply?> ChangeWithOwnIdAsync(
        Func<DirectoryProtocol.Call, DirectoryProtocol.ICommand> change
    ) => WithOwnIdAsync(call => AskAsync(change(call)));

    /// <summary>From a directory up to the root: its path with those names below it. Null: there is none.</summary>
    public async Task<EosPath?> AscendAsync(DirectoryId? directory, Stack<string> names)
    {
        while (directory is { } at && at != DirectoryId.Root && names.Count < MaxDepth)
        {
            var spot = await ReadSpotAsync(NamespaceIndex.Directories, NamespaceIndex.Key(at));
            if (spot is { } named)
                names.Push(named.Name);
            directory = spot?.Directory;
        }
        return directory == DirectoryId.Root ? names.Aggregate(EosPath.Root, (path, name) => path.Child(name)) : null;
    }

    /// <summary>Where the row of an index says that a file or directory is. Null: there is no row.</summary>
    public async Task<NamespaceIndex.Spot?> ReadSpotAsync(string index, byte[] key)
    {
        var rows = await Context.ReadRowsAsync(index, key, default, 1);
        HasIndexes = rows is not null;
        return rows is { Rows: [var row, ..] } ? NamespaceIndex.SpotOf(row.Value.Span) : null;
    }

    /// <summary>
    /// Into another directory in three steps: the target holds the name, the source gives the file away, the target
    /// takes it or frees the name.
    /// </summary>
    public async Task<DirectoryProtocol.IReply?> MoveAcrossAsync(
        DirectoryProtocol.PrepareMove prepare,
        DirectoryProtocol.IMove commit
    )
    {
        var prepared = await AskAsync(prepare);
        if (prepared is not DirectoryProtocol.Done)
            return prepared;
        var committed = await AskAsync(commit);
        if (committed is not (DirectoryProtocol.MoveCommitted or DirectoryProtocol.MoveRefused))
            return committed;
        var entry = (committed as DirectoryProtocol.MoveCommitted)?.Entry;
        var finished = await AskAsync(
            new DirectoryProtocol.FinishMove(prepare.Directory, prepare.Call, prepare.Name, prepare.Source, entry)
        );
        return committed is DirectoryProtocol.MoveCommitted ? finished : committed;
    }
}
