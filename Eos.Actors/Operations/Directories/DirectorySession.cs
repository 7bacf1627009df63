using System.Buffers.Binary;
using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Sends the requests of one caller to directories whose ids are known.</summary>
internal sealed class DirectorySession(Head head, VirtualIdentity who, OperationFacts facts)
{
    private const int DefaultDepth = 7;

    /// <summary>The max directory depth: that of two paths of 4096 bytes.</summary>
    private const int MaxDepth = EosPath.MaxPath;

    /// <summary>How long a lookup by id waits for a file between two directories. This covers a failover.</summary>
    private static readonly TimeSpan HandoverTimeout = TimeSpan.FromSeconds(10);

    private static readonly DirectoryRecord RootSeed = new(
        DirectoryId.Root,
        default,
        default,
        Modes.Parse("2755"),
        Times.At(Instant.Epoch),
        ImmutableSortedDictionary<string, string>.Empty
    );

    private readonly Dictionary<DirectoryId, DirectoryRecord> _seeds = new(DefaultDepth)
    {
        [DirectoryId.Root] = RootSeed,
    };

    private readonly ResolvedPaths _resolved = new();
    private Caller? _caller;

    public IOperationContext Context { get; set; } = null!;

    /// <summary>Reads the attributes of an attribute link's target directory. If null, links are ignored.</summary>
    public Func<string, Task<ImmutableSortedDictionary<string, string>>>? ReadLinked { get; set; }

    /// <summary>Called when a change leaves a hard link target in a directory that has none of its links.</summary>
    public Func<DirectoryId, string, Task> OnStranded { get; set; } = (_, _) => Task.CompletedTask;

    public Head Head => head;

    public OpId Op => head.Op;

    public VirtualIdentity Who => who;

    public OperationFacts Facts => facts;

    /// <summary>The directories on all paths that this session has resolved.</summary>
    public IReadOnlyCollection<DirectoryId> Walked => _seeds.Keys;

    /// <inheritdoc cref="ResolvedPaths.HasMissedDirectory"/>
    public bool HasMissedDirectory => _resolved.HasMissedDirectory;

    /// <summary>What the directories have reported about the changes of a mount, in order.</summary>
    public ImmutableArray<ChangeReport> Reports { get; private set; } = [];

    /// <summary>Creates a root session for steps that Eos performs on its own behalf.</summary>
    public static DirectorySession OfRoot(OperationFacts facts, IOperationContext context) =>
        new(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts) { Context = context };

    public void LearnSeed(ChildEntry child) => _seeds[child.Id] = child.Seed;

    /// <summary>Returns the seed of one of the <see cref="Walked"/> directories.</summary>
    public DirectoryRecord SeedOf(DirectoryId directory) => _seeds[directory];

    public void LearnVersionAccess(VersionAccess access) => _caller = Caller with { Versions = access };

    /// <summary>The directory of <see cref="Caller.Linked"/>, reachable without rights on its ancestors.</summary>
    public string? LinkedHome { get; private set; }

    public void LearnLinkedFile(EosPath home, LinkedFile file) =>
        (LinkedHome, _caller) = ($"{home}", Caller with { Linked = file });

    /// <summary>The shares that the caller has received.</summary>
    public IReadOnlyList<Share> Shares =>
        field ??=
            !IgnoresShares && ShareTable.Of(facts.Instance()) is { IsEmpty: false } table
                ? table.With(who, facts.Now)
                : Array.Empty<Share>();

    /// <summary>Whether only the caller's own permissions count. It must be set before the first lookup.</summary>
    public bool IgnoresShares { get; set; }

    /// <summary>Replaces the shares that apply to the caller in one directory.</summary>
    public void LearnShares(ShareScope scope)
    {
        if (scope.IsEmpty && Caller.Shares.IsEmpty)
            return;
        var others = Caller.Shares.RemoveAll(one => one.Directory == scope.Directory);
        _caller = Caller with { Shares = scope.IsEmpty ? others : others.Add(scope) };
    }

    public PathContext Paths { get; } = new(who, facts.PublicAccessLevel);

    /// <summary>The caller, with the access rules that spaces add to directories.</summary>
    public Caller Caller =>
        _caller ??= who.Caller with
        {
            SpaceRules = facts.View().Configuration.SpaceRules(facts.Settings.Usual.Space),
            LockIds = head.Claim.LockIds,
            HasNoModes = head.Claim.HasNoModes,
            UserAgent = head.Claim.UserAgent is { Length: > 0 and <= FeedRow.MaxUserAgentLength } agent ? agent : "",
            PrincipalUid = who.Principal is { } principal && MountAuthor.Of(Op) != 0 ? principal.Uid : null,
        };

    /// <summary>Whether the instance has indexes. True until an index read shows otherwise.</summary>
    public bool HasIndexes { get; private set; } = true;

    /// <summary>Decides on an action of the caller.</summary>
    /// <param name="real">The path with links resolved.</param>
    /// <param name="directory">The entry's directory, or null to leave permissions and locks to the directory.</param>
    public Verdict Decide(EntryAction action, EosPath real, DirectoryRecord? directory, DirectoryEntry? entry) =>
        Authorization.Authorize(
            new(Caller, action, directory, entry)
            {
                Path = (real, Paths),
                Now = facts.Now,
                ExpiryTime = facts.ExpiryTime,
            }
        );

    /// <summary>Returns the error of <see cref="Decide"/>, or null if the action is allowed.</summary>
    public Refusal? Authorize(
        EntryAction action,
        EosPath real,
        DirectoryRecord? directory = null,
        DirectoryEntry? entry = null
    ) => Decide(action, real, directory, entry).Denial;

    public Refused Refuse(Errno why, string text) => new(head.Op, why, text);

    public Refused Refuse(Refusal refusal) => Refused.For(Op, refusal);

    public Refused Refuse(Refusal refusal, EosPath path) => Refuse(refusal.At(path));

    /// <summary>Returns the directory's error, or ENOENT for any other unexpected reply.</summary>
    public Refused Refuse(DirectoryProtocol.IReply? reply, EosPath path) => Refuse(RefusalOf(reply, path.ToString()));

    /// <inheritdoc cref="Refuse(DirectoryProtocol.IReply?, EosPath)"/>
    public static Refusal RefusalOf(DirectoryProtocol.IReply? reply, string path) =>
        reply switch
        {
            DirectoryProtocol.Refused refused => refused.Refusal.At(path),
            DirectoryProtocol.MoveRefused refused => refused.Refusal.At(path),
            DirectoryProtocol.LinkWanted => new Refusal(Errno.TryAgain, $"{path}: was changed concurrently"),
            _ => new Refusal(Errno.NoEntry, $"{path}: no such file or directory"),
        };

    /// <summary>Converts a directory's reply to a change into the response for the client.</summary>
    public IFinal OutcomeOf(DirectoryProtocol.IReply? reply, EosPath path) =>
        reply is DirectoryProtocol.Done ? new Done(Op) : Refuse(reply, path);

    /// <summary>Sends a message to a directory, initializing it from its seed and retrying if necessary.</summary>
    /// <param name="timeout">The time after which null is returned, or null to wait indefinitely.</param>
    public Task<DirectoryProtocol.IReply?> AskAsync(IForDirectory message, TimeSpan? timeout = null) =>
        timeout is null && _resolved.FindFor(message, Op) is { } place
            ? _resolved.SendAsync(this, place, (DirectoryProtocol.ICommand)message)
            : AskAsync(message, timeout, path: null);

    /// <summary>Sends a message to the directory at a resolved path.</summary>
    /// <returns>Null if the path may have changed in the meantime. The message then had no effect.</returns>
    public async Task<DirectoryProtocol.IReply?> AskAtAsync(DirectoryClient.Place place, IForDirectory message)
    {
        var isLeased = place.Names.Any(name => name.Lease is not null);
        var reply = await AskAsync(message, timeout: null, isLeased ? place.Names : null);
        return message is DirectoryProtocol.ICommand || facts.Cache.Leases.Holds(place.Names) ? reply : null;
    }

    /// <inheritdoc cref="ResolvedPaths.Add"/>
    public void NoteWalk(Result<DirectoryClient.Place> result) => _resolved.Add(result);

    /// <param name="path">The names that must still be leased when a command is applied, or null.</param>
    private async Task<DirectoryProtocol.IReply?> AskAsync(
        IForDirectory message,
        TimeSpan? timeout,
        ImmutableStack<HeldName>? path
    )
    {
        var ticket = facts.Cache.Leases.TakeTicket();
        var reply = await SendAsync(message, timeout, path);
        if (reply is DirectoryProtocol.Unborn && _seeds.ContainsKey(message.Directory))
        {
            await InitializeAsync(message.Directory);
            reply = await SendAsync(message, timeout: null, path);
        }
        facts.Cache.RememberLeased(message, reply, ticket, facts.Now);
        var self = (reply as DirectoryProtocol.Found)?.Self ?? (reply as DirectoryProtocol.Page)?.Self;
        if (self is not null)
            await LearnLinkAsync(self);
        if (self?.InSnapshot is not null && reply is DirectoryProtocol.Found { Entry: var entry })
            await LearnLinksAsync((entry as FileEntry)?.File.InSnapshot ?? (entry as ChildEntry)?.Seed.InSnapshot);
        if (reply is IReportingReply { Report: { } report })
            Reports = Reports.Add(EntryListing.ToReport(report));
        if (reply is DirectoryProtocol.Done { Stranded.Length: > 0 } done)
            await OnStranded(done.Directory, done.Stranded);
        return reply;
    }

    private Task<DirectoryProtocol.IReply?> SendAsync(
        IForDirectory message,
        TimeSpan? timeout,
        ImmutableStack<HeldName>? path
    ) =>
        path is not null && message is DirectoryProtocol.ICommand command
            ? Context.AskWhileLeasedAsync(command, path)
            : Context.AskDirectoryAsync(message, timeout);

    /// <summary>Makes a directory on a resolved path store its seed, unless it has already done so.</summary>
    public Task InitializeAsync(DirectoryId directory) =>
        _seeds.TryGetValue(directory, out var seed)
            ? WithOwnIdAsync(call => Context.AskDirectoryAsync(new DirectoryProtocol.Begin(seed.Id, call, seed)))
            : Task.CompletedTask;

    /// <summary>Sends messages to many directories, with the concurrency limit of a walk.</summary>
    /// <returns>The responses in the order of the messages.</returns>
    public async Task<IReadOnlyList<DirectoryProtocol.IReply?>> AskAllAsync(IEnumerable<IForDirectory> messages)
    {
        var replies = new List<DirectoryProtocol.IReply?>();
        foreach (var some in messages.Chunk(facts.Settings.WalkWidth))
            replies.AddRange(await Task.WhenAll(some.Select(message => Context.AskDirectoryAsync(message))));
        return replies;
    }

    /// <summary>Reads a whole directory. One that was removed or has not begun is empty.</summary>
    /// <returns>The pages. If one cannot be read, the last element is the error.</returns>
    public async IAsyncEnumerable<Result<DirectoryProtocol.Page>> ReadPagesAsync(DirectoryId directory)
    {
        var replies = PageReader.ReadAsync(
            "",
            after => AskAsync(new DirectoryProtocol.ReadPage(directory, facts.NewOp(), after, EntryPages.MaxEntries)),
            reply => (reply as DirectoryProtocol.Page)?.NextCursor()
        );
        await foreach (var reply in replies)
        {
            if (reply is DirectoryProtocol.Page page)
                yield return page;
            else if (reply is not (DirectoryProtocol.Gone or DirectoryProtocol.Unborn))
                yield return Refuse(Errno.TryAgain, $"a directory cannot be read: {CauseOf(reply)}");
        }

        static string CauseOf(DirectoryProtocol.IReply? reply) =>
            (reply as DirectoryProtocol.Refused)?.Text ?? "it does not respond";
    }

    /// <summary>Creates a query for a directory's record and one entry.</summary>
    /// <param name="name">The entry, or empty for the record alone.</param>
    public DirectoryProtocol.Lookup Lookup(DirectoryId directory, string name, OpId? earlier = null) =>
        new(directory, facts.NewOp(), name, earlier);

    /// <summary>
    /// Records a subdirectory for this operation. One in a snapshot is cached for others too, since it needs no lease.
    /// </summary>
    public void Learn(DirectoryId parent, ChildEntry child)
    {
        LearnSeed(child);
        if (TreeSnapshotRouter.Handles(child.Id, facts))
            facts.Cache.Remember(parent, child, facts.Now);
    }

    /// <summary>Loads the attributes of the directory that this one links to, and adds them to the caller.</summary>
    public async Task LearnLinkAsync(DirectoryRecord record)
    {
        if (ReadLinked is not null && AttributeRules.MissingLink(Caller, record) is { } link)
            await LearnLinkAsync(link);
        await LearnLinksAsync(record.InSnapshot);
    }

    /// <summary>
    /// Loads the linked attributes of the directories whose permissions a reader of a snapshot needs.
    /// </summary>
    public async Task LearnLinksAsync(TreeSnapshotItem? item)
    {
        foreach (var record in item?.Directories.AddRange(item.Ancestors) ?? [])
            await LearnLinkAsync(record);
        foreach (var limit in item?.Limits ?? [])
            if (limit.Directory is { } record)
                await LearnLinkAsync(record);
    }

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
    /// Returns a directory's effective attributes: its own, then those of the directory that
    /// <see cref="AttributeRules.LinkKey"/> points to (if it exists), and those of its space.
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

    /// <summary>Runs a change under an operation id of this gateway.</summary>
    public Task<T> WithOwnIdAsync<T>(Func<DirectoryProtocol.Call, Task<T>> change) =>
        facts.OwnIds.UseAsync(Caller, change);

    /// <summary>Sends a change to one directory under an operation id of this gateway.</summary>
    public Task<DirectoryProtocol.IReply?> ChangeWithOwnIdAsync(
        Func<DirectoryProtocol.Call, DirectoryProtocol.ICommand> change
    ) => WithOwnIdAsync(call => AskAsync(change(call)));

    /// <summary>Returns the directory's path followed by the names, or null if it is unreachable.</summary>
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

    /// <summary>Returns an entry's directory and name from an index, or null if it has no row.</summary>
    public async Task<NamespaceIndex.Spot?> ReadSpotAsync(string index, byte[] key)
    {
        var spot = await ReadSpotRowAsync(index, key);
        if (index != NamespaceIndex.Files || spot is not { Name: "", Directory: var source })
            return spot;

        // The bin may not have stored the row of a file that was just recycled. The source replies once it has.
        var query = new DirectoryProtocol.LookDetached(
            source,
            facts.NewOp(),
            new(BinaryPrimitives.ReadUInt64BigEndian(key))
        );
        var reply = await Context.AskDirectoryAsync(query, HandoverTimeout);
        return reply is DirectoryProtocol.DetachedFound { File: not null } ? spot : await ReadSpotRowAsync(index, key);
    }

    private async Task<NamespaceIndex.Spot?> ReadSpotRowAsync(string index, byte[] key)
    {
        var rows = await Context.ReadRowsAsync(index, key, default, 1);
        HasIndexes = rows is not null;
        return rows is { Rows: [var row, ..] } ? NamespaceIndex.SpotOf(row.Value.Span) : null;
    }

    /// <summary>
    /// Moves a file to another directory in three steps: the target reserves the name, the source releases the file,
    /// and the target adds it or frees the name.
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
