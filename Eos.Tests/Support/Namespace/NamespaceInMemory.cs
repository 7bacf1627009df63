using System.Collections.Immutable;
using Eos.Api;
using Eos.Fst;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;
using IndexOp = Eos.Kv.SystemProtocol.IndexOp;

namespace Eos.Tests.Support;

/// <summary>
/// Directories without actors, and a gateway that runs operations on them. Operations can be cut short, as by a crash.
/// </summary>
public sealed partial class NamespaceInMemory : IClock
{
    private readonly Dictionary<DirectoryId, DirectoryState> _directories = [];
    private PathCache _cache = NewCache();
    private readonly OpSource _ops = new(new Guid("00000000-0000-0000-0000-00000000000a"));
    private readonly IndexInMemory _rows = new();
    private readonly MoverInMemory _mover = new();
    private ulong _number = 1;
    private ViewState _view = ViewState.Empty;
    private (object? From, ViewConfiguration Parsed) _configured;
    private ulong _client = 1;
    private ulong _reports;

    public NamespaceInMemory()
    {
        AddFilesystem(1);
        Must(h => new MakeDirectory(h, "/eos/dev", true, 0x5ff));
    }

    public bool IsLearning { get; set; }

    /// <summary>Whether commands between directories are lost, so that they must be resent.</summary>
    public bool LosesCommands { get; set; }

    /// <summary>Whether notices of removed hard links and dropped tape copies are lost, until resent.</summary>
    public bool LosesNotices { get; set; }

    /// <summary>Whether all directories can be listed. False simulates having no metadata group.</summary>
    public bool HasSlots { get; set; } = true;

    /// <summary>The users and groups of the gateway's node.</summary>
    public UserBook Users { get; set; } = UserBook.Empty;

    public Instant Now { get; set; } = new(1_700_000_000_000_000_000);
    public InstanceInMemory Instance { get; } = new();

    /// <summary>The gateway's view, including the instance's current configuration.</summary>
    public ViewState View
    {
        get
        {
            if (!ReferenceEquals(_configured.From, Instance.State))
                _configured = (Instance.State, ViewConfiguration.Parse(Instance.State));
            return ReferenceEquals(_view.Configuration, _configured.Parsed) ? _view : _view.Apply(_configured.Parsed);
        }
        set => _view = value;
    }

    /// <inheritdoc cref="DirectoryParts.Uptime"/>
    public TimeSpan Uptime { get; set; } = TimeSpan.MaxValue;

    /// <summary>The epoch of all directories. With 0, gateways store no file inline.</summary>
    public ulong Epoch { get; set; }

    /// <summary>The number of messages so far that directories have stored events for.</summary>
    public int Commits { get; private set; }

    public List<IForDirectory> SentMessages { get; } = [];

    /// <summary>Called before a directory handles a message.</summary>
    public Action<IForDirectory> BeforeMessage { get; set; } = _ => { };

    /// <summary>The orders sent to filesystems.</summary>
    public List<FstProtocol.IOrder> Ordered { get; } = [];

    /// <summary>The replica count that a filesystem reports.</summary>
    public ulong Replicas { get; set; }

    /// <summary>The size of the holes that a filesystem reports for any replica, in bytes.</summary>
    public ulong HoleBytes { get; set; }

    /// <summary>Receives the directories' orders to delete replicas.</summary>
    public Action<FstProtocol.DropReplicas> Deleting { get; set; } = _ => { };

    /// <summary>Runs the synchronous actions of workflows.</summary>
    internal Func<Workflows.WorkflowJob, Workflows.WorkflowOutcome> Running { get; set; } =
        _ => Workflows.WorkflowOutcome.Done;

    /// <summary>Produces the nodes' replies to a query that is sent to all nodes.</summary>
    public Func<object, IEnumerable<INodeReply>> Nodes { get; set; } = _ => [];

    /// <summary>The number of sequential round trips to directories so far.</summary>
    public int Rounds { get; private set; }

    /// <summary>The filesystems whose data ports refuse connections. The view is not updated.</summary>
    public HashSet<FsId> Refusing { get; } = [];

    /// <summary>Called while data ports are probed.</summary>
    public Action Probing { get; set; } = () => { };

    /// <summary>Called while an operation pauses.</summary>
    public Action Delaying { get; set; } = () => { };

    /// <summary>Directories that are unresponsive: every query to them that has a timeout times out.</summary>
    public HashSet<DirectoryId> Silent { get; } = [];

    /// <summary>Adds a node <c>nodeN</c> with one filesystem in the group <c>default.0</c>.</summary>
    public void AddFilesystem(uint number) =>
        View = View.Apply(
            new FstProtocol.FsReport(
                new FstProtocol.FsIdentity(
                    new FsId(number),
                    "uuid",
                    $"node{number}",
                    8001,
                    "/disk",
                    "default",
                    "default.0",
                    "here"
                ),
                FstProtocol.ConfigStatus.ReadWrite,
                new FstProtocol.FsHealth(FstProtocol.BootStatus.Booted, Errno.None, ""),
                new FstProtocol.FsUsage(1000, 1000, 0, 100, 100, 0),
                FstProtocol.FsLoad.Idle,
                1,
                ++_reports,
                Now
            ),
            Now
        );

    /// <summary>Returns a request header of the default client, which has no pending requests.</summary>
    public Head Head(uint uid = 0) =>
        new(
            new OpId(new Guid("00000000-0000-0000-0000-0000000000c1"), _client),
            _client++,
            new Claim(uid, uid, "u", "h", "test")
        );

    /// <summary>Returns a request header of a new client, for concurrent or interrupted requests.</summary>
    public Head HeadOfAnother(uint uid = 0) =>
        Head(uid) with
        {
            Op = new OpId(new Guid((int)_client, 0, 0, [0, 0, 0, 0, 0, 0, 0, 0xc2]), 1),
            AnsweredBelow = 1,
        };

    public IFinal Do(Func<Head, IRequest> request, uint uid = 0) => Do(request(Head(uid)));

    public Done Must(Func<Head, IRequest> request, uint uid = 0) => Assert.IsType<Done>(Do(request, uid));

    public Errno Refusal(Func<Head, IRequest> request, uint uid = 0) => Assert.IsType<Refused>(Do(request, uid)).Why;

    public DirectoryState State(DirectoryId id) => _directories.GetValueOrDefault(id) ?? DirectoryState.Unborn;

    /// <summary>Looks up a file's directory in the index.</summary>
    public DirectoryId? FindOwner(FileId file) =>
        _rows.Scan(NamespaceIndex.Files, NamespaceIndex.Key(file), default, 1).Rows is [var row]
            ? NamespaceIndex.DirectoryOf(row.Value.Span)
            : null;

    public HashSet<FileId> FilesOn(FsId fs) =>
        [
            .. _rows
                .Scan(NamespaceIndex.Replicas, NamespaceIndex.Key(fs), default, 10_000)
                .Rows.Select(row => NamespaceIndex.FileOf(row.Key.Span)),
        ];

    internal ulong NextNumber() => ++_number;

    internal Operation OperationOf(IRequest request)
    {
        var claim = request.Head.Claim;
        var book = VidBook.Parse(Instance.State.Section(VidBook.Section));
        var who = ClaimRules.Identify(claim, book, Facts.Users(), Facts.SigningKeys()!, Facts).Who;
        return Routes.FindOperation(request, who, Facts with { PublicAccessLevel = book.PublicAccessLevel })!;
    }

    public IFinal Do(IRequest request) => DoUntil(request, int.MaxValue)!;

    public object? Tell(IForDirectory message)
    {
        SentMessages.Add(message);
        BeforeMessage(message);
        if (message is DirectoryProtocol.ICommand command)
            _unanswered.AssertNoneMarkedAnswered(command.Call);
        var facts = new Facts(Now, DirectoryModel.Settings)
        {
            DeletionPause = DeletionGate.PauseAt(Now),
            Uptime = Uptime,
            Epoch = Epoch,
        };
        var decision = TreeSnapshotGuard.Check(
            State(message.Directory),
            message,
            Decide(message, facts),
            () => View,
            facts
        );
        Commits += decision.Events.IsEmpty ? 0 : 1;
        Epoch += Epoch > 0 && InlineCommitRules.EndsEpoch(decision.Reply) ? 1u : 0;
        decision = Follow(message.Directory, decision, message);
        Carry(message.Directory, OpenStateRules.SpareOpenFiles(decision, State(message.Directory), Now), facts);
        return decision.Reply;
    }

    private Decision Decide(IForDirectory message, Facts facts)
    {
        try
        {
            return DirectoryRules.Decide(State(message.Directory), message, facts);
        }
        catch (NumbersAwayException)
        {
            _directories[message.Directory] = DirectoryModel.WithNumbers(State(message.Directory));
            return DirectoryRules.Decide(State(message.Directory), message, facts);
        }
    }

    private void Carry(DirectoryId from, Decision decision, Facts facts)
    {
        foreach (var effect in decision.Effects.OfType<Effect.DeleteReplicas>())
            Deleting(effect.Order);
        foreach (var effect in decision.Effects.OfType<Effect.SendToHome>().Where(_ => !LosesNotices))
        {
            var home = _rows.Scan(NamespaceIndex.Homes, NamespaceIndex.HomeKey(effect.Command.Name), default, 1).Rows;
            var answer = home is [var row]
                ? (DirectoryProtocol.IReply)
                    Tell(effect.Command with { Directory = NamespaceIndex.DirectoryOf(row.Value.Span) })!
                : effect.Command.Done();
            Follow(from, HandoverRules.HandleReply(State(from), answer, facts));
        }
        foreach (var notice in decision.Effects.OfType<TapeNotice>().Where(_ => !LosesNotices))
        {
            Assert.IsType<Done>(Do(new TapeDeleteOperation(notice, Head() with { Op = notice.Op }, Facts).RunAsync));
            Follow(from, HandoverRules.HandleReply(State(from), new DirectoryProtocol.Done(default, notice.Op), facts));
        }
        foreach (var effect in decision.Effects.OfType<Effect.SendCommand>().Where(_ => !LosesCommands))
        {
            var state = State(from);
            var heard = Tell(effect.Command) switch
            {
                DirectoryProtocol.MoveDecided answer => MoveRules.HandleDecided(state, answer, facts),
                DirectoryProtocol.RemovalDecided answer => RemovalRules.HandleDecided(state, answer, facts),
                DirectoryProtocol.IReply answer => HandoverRules.HandleReply(state, answer, facts),
                _ => Decision.Nothing,
            };
            Carry(from, Follow(from, heard), facts);
        }
    }

    /// <summary>Modifies a directory's state directly, bypassing the rules and its index rows.</summary>
    public void Damage(DirectoryId id, Func<DirectoryState, DirectoryState> damage) =>
        _directories[id] = damage(State(id));

    /// <summary>Renames an entry without validating the name, as clients of earlier releases could.</summary>
    public void RenameUnchecked(string path, string name)
    {
        var from = EosPath.ParseUnchecked(path);
        var parent = Assert.IsType<DirectoryInformation>(Do(h => new Inform(h, $"{from.Parent}"))).Directory.Id;
        var call = new DirectoryProtocol.Call(_ops.Next(), 0, Caller.Root);
        Assert.IsType<DirectoryProtocol.Done>(Tell(new DirectoryProtocol.Rename(parent, call, from.Name, name, false)));
        ClearPathCache();
    }

    /// <summary>Returns the directories that the master would wake.</summary>
    public IEnumerable<DirectoryId> ListDue() =>
        _rows
            .Scan(NamespaceIndex.Due, default, default, 10)
            .Rows.Select(row => NamespaceIndex.DirectoryOf(row.Key.Span));

    /// <summary>Modifies an index row directly, without an event.</summary>
    public void DamageRows(DirectoryId owner, IndexOp change) => _rows.Apply(owner, [change]);

    /// <summary>Simulates an upload: opens a file and commits it as a filesystem would.</summary>
    public void Put(string path, uint uid = 0, ulong size = 3, uint? versions = null) =>
        Assert.IsType<FstProtocol.Committed>(
            Commit(
                Assert.IsType<Redirect>(
                    Do(
                        h => new OpenWrite(h, path, size, true, null)
                        {
                            Options = versions is { } n ? NoOptions.SetItem("eos.versioning", $"{n}") : NoOptions,
                        },
                        uid
                    )
                ),
                size
            )
        );

    /// <summary>Sends the commit that a filesystem sends at the end of an upload, and returns the response.</summary>
    public object? Commit(Redirect redirect, ulong size, OpenId? next = null, Instant? modified = null)
    {
        var capability = SignedCapability.Open(redirect.Capability, new CapabilityKeys(Key, null), Now).Capability!;
        var commit = new FstProtocol.CommitFile(
            capability.Directory,
            _ops.Next(),
            capability.Open,
            capability.File,
            size,
            new Checksum(ChecksumType.Adler32, "0"),
            capability.Locations,
            modified ?? Now
        )
        {
            IsUpdate = capability.Updates is not null,
            Next = next,
        };
        return Tell(commit);
    }

    public IReadOnlyList<string> Ls(string path, uint uid = 0) =>
        [.. Assert.IsType<Listing>(Do(h => new List(h, path, "", true), uid)).Entries.Select(e => e.Name)];

    public static CapabilityKey Key { get; } = new(1, [.. new byte[32]]);

    internal List<FeedRow> Feed { get; } = [];

    internal UndoInMemory Undo => field ??= new(() => Instance.State);

    /// <returns>The decision with the handovers of the files that snapshots preserve.</returns>
    private Decision Follow(DirectoryId id, Decision decision, object? message = null)
    {
        var first = State(id);
        Apply(id, TotalsRules.WithDueMark(first, decision, Now).Events);
        var preserving = PreservationRules.Add(first, decision, State(id));
        Apply(id, preserving.Events[decision.Events.Length..]);
        Feed.AddRange(FeedRules.Changes(first, decision, State(id), Now));
        if (!decision.Events.IsEmpty)
            Assert.Null(Undo.Append(UndoRules.RowsFor(first, message ?? decision, preserving, State(id))));
        return preserving;
    }

    private void Apply(DirectoryId id, IEnumerable<DirectoryProtocol.IEvent> events)
    {
        foreach (var e in events)
        {
            var before = State(id);
            _directories[id] = before.Apply(e);
            foreach (var ghost in e.TouchedIn(before).Ghosts) // The row may have been removed since a job saw it.
                _rows.Apply(id, [ghost with { Change = Kv.SystemProtocol.IndexChange.Set }]);
            _rows.Apply(id, IndexRules.Changes(before, e, _directories[id]));
        }
    }
}
