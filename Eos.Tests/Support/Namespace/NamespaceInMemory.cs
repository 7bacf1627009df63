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
    private readonly Dictionary<DirectoryId, DirectoryInMemory> _directories = [];
    private readonly OpSource _ops = new(new Guid("00000000-0000-0000-0000-00000000000a"));
    private readonly MoverInMemory _mover = new();
    private ulong _number = 1;
    private ViewState _view = ViewState.Empty;
    private (object? From, ViewConfiguration Parsed) _configured;
    private (ViewState? From, ViewConfiguration? Parsed, ViewState Result) _applied;
    private ulong _client = 1;
    private ulong _reports;

    public NamespaceInMemory()
    {
        Rows = new(Instance);
        AddFilesystem(1);
        Must(h => new MakeDirectory(h, "/eos/dev", true, 0x5ff));
    }

    public bool IsLearning { get; set; }

    /// <summary>Whether commands between directories are lost, so that they must be resent.</summary>
    public bool LosesCommands { get; set; }

    /// <summary>Whether notices of removed hard links and dropped tape copies are lost, until resent.</summary>
    public bool LosesNotices { get; set; }

    /// <summary>Whether all directories can be listed. False simulates having no metadata store.</summary>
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
            if (ReferenceEquals(_view.Configuration, _configured.Parsed))
                return _view;
            if (!ReferenceEquals(_applied.From, _view) || !ReferenceEquals(_applied.Parsed, _configured.Parsed))
                _applied = (_view, _configured.Parsed, _view.Apply(_configured.Parsed));
            return _applied.Result;
        }
        set => _view = value;
    }

    /// <inheritdoc cref="DirectoryParts.Uptime"/>
    public TimeSpan Uptime { get; set; } = TimeSpan.MaxValue;

    public IndexInMemory Rows { get; }

    /// <summary>The number of journal writes of all directories so far.</summary>
    public int Commits => _directories.Values.Sum(directory => directory.Commits);

    public List<IForDirectory> SentMessages { get; } = [];

    /// <summary>The number of entries in the pages that directories have returned.</summary>
    public long EntriesRead { get; private set; }

    /// <summary>Called before a directory handles a message.</summary>
    public Action<IForDirectory> BeforeMessage { get; set; } = _ => { };

    /// <summary>Called after a directory has handled a message.</summary>
    internal Action<Turn> AfterTurn { get; set; } = _ => { };

    /// <summary>An index that operations cannot read, or null.</summary>
    public string? UnreadableIndex { get; set; }

    /// <summary>Selects the messages that directories refuse with EIO.</summary>
    public Predicate<IForDirectory> Refuses { get; set; } = _ => false;

    /// <summary>The orders sent to filesystems.</summary>
    public List<FstProtocol.IOrder> Ordered { get; } = [];

    /// <summary>The replica count that a filesystem reports.</summary>
    public ulong Replicas { get; set; }

    /// <summary>The size of the holes that a filesystem reports for any replica, in bytes.</summary>
    public ulong HoleBytes { get; set; }

    /// <summary>Returns the stripe index that a filesystem reports when it is ordered to look at a file.</summary>
    internal Func<ReplicaOrder, int?> StripeOf { get; set; } = _ => null;

    /// <summary>Receives the directories' orders to delete replicas.</summary>
    public Action<FstProtocol.DropReplicas> Deleting { get; set; } = _ => { };

    /// <summary>Runs the synchronous actions of workflows.</summary>
    internal Func<Workflows.WorkflowJob, Workflows.WorkflowOutcome> Running { get; set; } =
        _ => Workflows.WorkflowOutcome.Done;

    /// <summary>Produces the nodes' replies to a query that is sent to all nodes.</summary>
    public Func<object, IEnumerable<INodeReply>> Nodes { get; set; } = _ => [];

    /// <summary>The number of sequential round trips to directories so far.</summary>
    public int Rounds { get; private set; }

    public int IndexReads { get; private set; }

    /// <summary>The filesystems whose data ports refuse connections. The view is not updated.</summary>
    public HashSet<FsId> Refusing { get; } = [];

    /// <summary>Called while data ports are probed.</summary>
    public Action Probing { get; set; } = () => { };

    /// <summary>Called while an operation pauses.</summary>
    public Action Delaying { get; set; } = () => { };

    /// <summary>Directories that are unresponsive: every query to them that has a timeout times out.</summary>
    public HashSet<DirectoryId> Silent { get; } = [];

    /// <summary>Adds a node <c>nodeN</c> with one filesystem in the group <c>default.0</c>.</summary>
    public void AddFilesystem(uint number) => AddFilesystem(number, node: number);

    public void AddFilesystem(uint number, uint node, ulong device = 0) =>
        View = View.Apply(
            new FstProtocol.FsReport(
                new FstProtocol.FsIdentity(
                    new FsId(number),
                    "uuid",
                    $"node{node}",
                    8001,
                    "/disk",
                    "default",
                    "default.0",
                    "here"
                ),
                FstProtocol.ConfigStatus.ReadWrite,
                new FstProtocol.FsHealth(FstProtocol.BootStatus.Booted, Errno.None, ""),
                new FstProtocol.FsUsage(1000, 1000, 0, 100, 100, 0) { Volume = device, Device = device },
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

    public DirectoryState State(DirectoryId id) => _directories.GetValueOrDefault(id)?.State ?? DirectoryState.Unborn;

    /// <summary>Looks up a file's directory in the index.</summary>
    public DirectoryId? FindOwner(FileId file) =>
        Rows.Scan(NamespaceIndex.Files, NamespaceIndex.Key(file), default, 1).Rows is [var row]
            ? NamespaceIndex.DirectoryOf(row.Value.Span)
            : null;

    public HashSet<FileId> FilesOn(FsId fs) =>
        [
            .. Rows.Scan(NamespaceIndex.Replicas, NamespaceIndex.Key(fs), default, 10_000)
                .Rows.Select(row => NamespaceIndex.FileOf(row.Key.Span)),
        ];

    internal ulong NextNumber() => ++_number;

    internal Operation OperationOf(IRequest request)
    {
        var claim = request.Head.Claim;
        var book = Facts.Vid;
        var who = ClaimRules.Identify(claim, book, Facts.Users(), Facts.SigningKeys()!, Facts).Who;
        var facts = Facts with { PublicAccessLevel = book.PublicAccessLevel };
        return Routes.FindOperation(request, who, facts)!;
    }

    public IFinal Do(IRequest request) => DoUntil(request, int.MaxValue)!;

    public object? Tell(IForDirectory message) => Tell(message, gateway: null);

    internal object? Tell(IForDirectory message, Akka.Actor.Address? gateway)
    {
        SentMessages.Add(message);
        BeforeMessage(message);
        if (Refuses(message))
            return new DirectoryProtocol.Refused(
                message.Directory,
                DirectoryQuery.OpOf(message),
                Errno.InputOutput,
                ""
            );
        if (message is DirectoryProtocol.ICommand command)
            _unanswered.AssertNoneMarkedAnswered(command.Call);
        var reply = Deliver(message.Directory, message, gateway);
        EntriesRead += (reply as DirectoryProtocol.Page)?.Entries.Length ?? 0;
        return reply;
    }

    private DirectoryInMemory Activate(DirectoryId id) =>
        _directories.GetValueOrDefault(id)
        ?? (
            _directories[id] = new(id, Rows)
            {
                View = () => View,
                Gateways = Gateways,
                AfterTurn = turn => AfterTurn(turn),
            }
        );

    /// <summary>Runs a directory's turn and its effects, and returns the reply.</summary>
    private object? Deliver(DirectoryId id, object message, Akka.Actor.Address? gateway = null)
    {
        var facts = new Facts(Now, DirectoryModel.Settings)
        {
            DeletionPause = DeletionGate.PauseAt(Now),
            Uptime = Uptime,
            ConfigurationVersion = Instance.State.Version,
            CountsChanges = HasRoster,
            NotifiesLinks = HasRoster,
        };
        var decision = Activate(id).Tell(message, facts, gateway);
        foreach (var effect in decision.Effects)
        {
            if (RunEffect(effect) is DirectoryProtocol.IReply reply)
                Deliver(id, reply);
        }
        if (message is DirectoryProtocol.SettleMove || decision.Effects.OfType<Effect.FileArrived>().Any())
            _arrivals.Add(id);
        if (!DelaysHandoverWrites)
            StoreHandovers();
        return decision.Reply;
    }

    /// <summary>Returns the reply that the directory receives, or null if it receives none.</summary>
    private object? RunEffect(Effect effect)
    {
        switch (effect)
        {
            case Effect.DeleteReplicas drop:
                Deleting(drop.Order);
                return null;
            case Effect.SendTotals { Message: var message }:
                return Deliver(message.Directory, message);
            case Effect.SendCommand send when !LosesCommands:
                return Tell(send.Command);
            case Effect.SendToHome { Command: var command } when !LosesNotices:
                return
                    Rows.Scan(NamespaceIndex.Homes, NamespaceIndex.HomeKey(command.Name), default, 1).Rows is [var home]
                    ? Tell(command with { Directory = NamespaceIndex.DirectoryOf(home.Value.Span) })
                    : command.Done();
            case Effect.NotifyLinks { Command: var note, Links: var links } when !LosesNotices:
                foreach (var link in links)
                foreach (var row in Rows.Scan(NamespaceIndex.Files, NamespaceIndex.Key(link), default, 1).Rows)
                    Tell(note with { Directory = NamespaceIndex.DirectoryOf(row.Value.Span) });
                return note.Done();
            case TapeNotice notice when !LosesNotices:
                Assert.IsType<Done>(
                    Do(new TapeDeleteOperation(notice, Head() with { Op = notice.Op }, Facts).RunAsync)
                );
                return new DirectoryProtocol.Done(default, notice.Op);
            default:
                return null;
        }
    }

    /// <inheritdoc cref="DirectoryInMemory.Damage"/>
    public void Damage(DirectoryId id, Func<DirectoryState, DirectoryState> damage) => Activate(id).Damage(damage);

    internal void SetTreeState(DirectoryId top, TreeState state) =>
        Instance.Set(TreeSettings.Section, TreeSettings.KeyOf(top), $"{new TreeSettings(state) { IsReady = true }}");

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
        Rows.Scan(NamespaceIndex.Due, default, default, 10)
            .Rows.Select(row => NamespaceIndex.DirectoryOf(row.Key.Span));

    /// <summary>Modifies an index row directly, without an event.</summary>
    public void DamageRows(DirectoryId owner, IndexOp change) => Rows.Apply(owner, [change]);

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
            IsUpdate = capability.ChangesFile,
            Next = next,
            Receipt = capability.Receipt,
        };
        return Tell(commit);
    }

    public IReadOnlyList<string> Ls(string path, uint uid = 0)
    {
        var names = new List<string>();
        while (true)
        {
            var page = Assert.IsType<Listing>(Do(h => new List(h, path, names.LastOrDefault(""), true), uid));
            names.AddRange(page.Entries.Select(entry => entry.Name));
            if (!page.More)
                return names;
        }
    }

    public static CapabilityKey Key { get; } = new(1, [.. new byte[32]]);

    internal List<FeedRow> Feed => Rows.Feed;
}
