using System.Collections.Immutable;
using System.Runtime.CompilerServices;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Cli;

/// <summary>An in-memory gateway for testing the CLI's requests and output. Files have no contents.</summary>
internal sealed partial class FakeGateway : IGatewayLink
{
    public static readonly Instant FixedTime = new(1_700_000_000_123_456_789);

    private static readonly ViewSums Sums = new(1, 1)
    {
        Used = 100_000,
        Capacity = 1_000_000,
        CapacityRw = 1_000_000,
        FreeRw = 900_000,
    };

    private readonly SortedDictionary<string, Entry> _tree = new(StringComparer.Ordinal);
    private ulong _nextId = 1;

    public FakeGateway() => Directory("/").Directory("/eos").Directory("/eos/dev");

    public TransferSettings Transfer { get; } =
        TransferSettings.From(new Settings(Settings.Reference, "eos.client.transfer"));

    /// <summary>All received requests, in order.</summary>
    public List<IRequest> Requests { get; } = [];

    /// <summary>The response to <c>ns compact status</c>.</summary>
    public string Compaction { get; set; } = "status=off waitstart=0 interval=0 ratio=1.0:1";

    public int PageSize { get; init; } = 3;

    /// <summary>The warning that is returned for attribute changes.</summary>
    public string Warning { get; init; } = "";

    public FakeGateway Directory(string path) => Put(path, EntryKind.Directory, 0);

    public FakeGateway File(string path, ulong size) => Put(path, EntryKind.File, size);

    public FakeGateway SymbolicLink(string path) => Put(path, EntryKind.Link, 0);

    public bool Has(string path) => _tree.ContainsKey(path);

    public async IAsyncEnumerable<IReply> AskAsync(IRequest request, [EnumeratorCancellation] CancellationToken cancel)
    {
        await Task.CompletedTask;
        List<IReply> replies;
        lock (_tree)
            replies = [.. Replies(request)]; // Commands may send concurrent requests.
        foreach (var reply in replies)
            yield return reply;
    }

    private IEnumerable<IReply> Replies(IRequest request)
    {
        Requests.Add(request);
        if (request is Find find)
        {
            foreach (var row in Rows(find))
                yield return new TreePart(
                    request.Head.Op,
                    request.Head.Op,
                    1,
                    row.Path,
                    0,
                    0,
                    [row],
                    Fault is null ? [] : [Fault]
                );
            yield return new TreeDone(request.Head.Op, 2, 1, 0, Errno.None);
            yield break;
        }
        if (request is RemoveTree)
            yield return new TreePart(request.Head.Op, default, 1, "", 2, 1, [], []);
        yield return Answer(request, request.Head.Op);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    private IReply Answer(IRequest request, OpId op)
    {
        switch (request)
        {
            case IOwnershipRequest { Recursive: true }:
                return new TreeDone(op, 2, 1, 0, Errno.None);
            case MakeDirectory m when _tree.ContainsKey(m.Path) && !m.Parents:
                return new Refused(op, Errno.Exists, $"{m.Path} exists");
            case MakeDirectory m:
                Directory(m.Path);
                return new Done(op);
            case List l when Find(l.Path) is { Kind: EntryKind.File } file:
                return new Listing(op, [file], false);
            case List l when Find(l.Path) is not null:
                return Page(op, l);
            case Stat s when Find(s.Path) is { } entry:
                return new Status(op, s.Path, entry);
            case Inform i when Find(i.Path) is { } entry:
                return Information(op, i.Path, entry);
            case RemoveFile r when Find(r.Path) is { Kind: EntryKind.Directory }:
                return new Refused(op, Errno.IsADirectory, $"{r.Path} is a directory");
            case RemoveFile r when _tree.Remove(r.Path):
                return new Done(op);
            case RemoveDirectory r when _tree.Remove(r.Path):
                return new Done(op);
            case RemoveTree:
                return new TreeDone(op, 2, 1, 0, Errno.None);
            case Rename or RenameWithLink or MakeLink or TouchFile or TagPlace:
                return new Done(op);
            case ListFilesystems:
                return new Filesystems(op, [Filesystem]);
            case ListNodes:
                return new Nodes(
                    op,
                    [
                        new NodeView(
                            "node1:8001",
                            "node1",
                            8001,
                            "here",
                            Activity.Online,
                            TimeSpan.FromSeconds(2),
                            Sums,
                            NoOptions
                        ),
                    ]
                );
            case ListGroups:
                return new Groups(op, [new GroupView("default.0", "on", Sums)]);
            case ListSpaces:
                return new Spaces(op, [new SpaceView("default", 1, Sums, NoOptions)]);
            case AskVersion:
                return new InstanceVersion(op, "eosdev", "0.1.0+abc", "embedded");
            case Administer { Noun: "whoami", Head.Claim: var me }:
                var uid = me.RoleUid ?? me.Uid;
                var gid = me.RoleGid ?? me.Gid;
                return new Report(
                    op,
                    [AdminRecord.Empty.Add("uid", uid).Add("gid", gid)],
                    [$"Virtual Identity: uid={uid} gid={gid}"]
                );
            case Administer { Noun: "console", Verb: "status" }:
                return new Report(op, [AdminRecord.Empty.Add("root", "127.0.0.1:1194,127.0.0.3:1094")], []);
            case Administer { Noun: "share", Verb: "add" }:
                return new Report(
                    op,
                    [AdminRecord.Empty.Add("expires", "1800000000").Add("url", "https://n/s/code")],
                    []
                );
            case Administer { Noun: "token" }:
                return new Report(op, [], ["zteos64:abc="]);
            case Administer { Noun: "fs", Verb: "dumpmd", Arguments: ["1"] }:
                return new Report(op, [], ["path=/eos/dev/a", "path=/eos/dev/b"]);
            case Administer { Noun: "fs", Verb: "dumpmd" }:
                return new Report(op, [], ["path=/eos/dev/b", "path=/eos/dev/c"]);
            case Administer { Noun: "fs", Verb: "dropfiles" }:
                return new Report(
                    op,
                    [],
                    ["success: dropped stripe on fs=1 path=/eos/dev/a", "error: /eos/dev/b: the last replica"]
                );
            case Administer { Noun: "fs" } fs:
                return new Report(
                    op,
                    [],
                    [$"{fs.Verb} {string.Join(' ', fs.Arguments)} {string.Join(' ', fs.Options.Keys)}".Trim()]
                );
            case Administer { Noun: "ns", Verb: "compact status" }:
                return new Report(op, [], [Compaction]);
            case Administer { Noun: "ns", Verb: "stat" }:
                return new Report(
                    op,
                    [
                        AdminRecord
                            .Empty.Add("uid", "all")
                            .Add("gid", "all")
                            .Add("total.exec.avg", 0.5)
                            .Add("total.exec.sigma", 0.25),
                        Counted("uid", "all")
                            .Add("exec", 0.5)
                            .Add("execsig", 0.25)
                            .Add("exec99", 1.5)
                            .Add("execmax", 2.0)
                            .Add("cumulexecms", 3.5),
                        Counted("uid", "0"),
                        AdminRecord
                            .Empty.Add("uid", 7ul)
                            .Add("threads", 2ul)
                            .Add("sessions", 1ul)
                            .Add("limit", 2ul)
                            .Add("stalls", 3ul)
                            .Add("stalltime", 20ul)
                            .Add("status", "user-LIMIT"),
                    ],
                    []
                );
            case Administer { Noun: "ns" or "debug" or "rtlog" or "config" or "map" or "route" } ns:
                return new Report(
                    op,
                    [],
                    [
                        $"{ns.Verb} {string.Join(' ', ns.Arguments)} {string.Join(' ', ns.Options.Select(o => $"{o.Key}={o.Value}"))}".Trim(),
                    ]
                );
            case AskStatistics:
                return new Statistics(
                    op,
                    new NamespaceCounts(12, 3, new FileId(1000), new DirectoryId(2000)),
                    new ProcessCounts(
                        TimeSpan.FromSeconds(61),
                        TimeSpan.FromMilliseconds(1500),
                        50_000_000,
                        2_000_000_000,
                        20,
                        90
                    ),
                    [new CommandCounts("Stat", 7, [1, 2, 3, 4], 0.5, 0.25, 1.5, 2)],
                    new Leadership(
                        "node1:2552",
                        "node1:2552",
                        ["node2:2552", "node3:2552"],
                        "node2:2552",
                        ["node1:2552", "node3:2552"]
                    )
                );
            case MoveMaster m:
                return new MasterMoved(op, m.Node == "node1");
            case SetMasterFailover or ClearMasterLog:
                return new Done(op);
            case IOwnershipRequest or FoldAttributes or DropReplica:
                return new Done(op) { Warning = Warning };
            case ReadAttributes r when Find(r.Path) is { } entry:
                var tagged = ImmutableSortedDictionary<string, string>.Empty.Add("user.tag", "a b");
                return new AttributeList(
                    op,
                    r.Path,
                    entry.Kind == EntryKind.Directory ? tagged.Add("sys.forced.space", "default") : tagged
                );
            case ReadAcl r when Find(r.Path) is { } entry:
                return new AclListing(
                    op,
                    r.Path,
                    entry.Kind == EntryKind.Directory ? "u:ann:rwx,z:r" : "",
                    entry.Name == "both" ? "g:zp:r" : ""
                );
            case AdjustReplicas:
                return new Arranged(
                    op,
                    [
                        new ReplicaWork(ReplicaDeed.Make, new FsId(2), new FsId(1)),
                        new ReplicaWork(ReplicaDeed.Drop, new FsId(3), null),
                    ]
                );
            case CopyReplica c:
                return new Arranged(
                    op,
                    [new ReplicaWork(c.Moves ? ReplicaDeed.Move : ReplicaDeed.Make, c.Target, c.Source)]
                );
            case ChangeLayout:
                return new Done(op);
            case VerifyReplicas v:
                return new Arranged(op, [new ReplicaWork(ReplicaDeed.Verify, v.Fs ?? new FsId(1), null)]);
            case ReadMasterLog:
                return new MasterLog(
                    op,
                    [
                        "2026-01-02 03:04:05 node1:2552 boots",
                        "2026-01-02 03:04:06 node1:2552 takes the role with token 7",
                    ]
                );
            default:
                return new Refused(op, Errno.NoEntry, $"{request.GetType().Name}: no such file or directory");
        }
    }

    /// <summary>An error that every <c>find</c> reports along with its rows.</summary>
    public TreeFault? Fault { get; init; }

    private Entry? Find(string path) => _tree.GetValueOrDefault(path.Length > 1 ? path.TrimEnd('/') : path);

    private FakeGateway Put(string path, EntryKind kind, ulong size)
    {
        var directory = kind == EntryKind.Directory;
        _tree[path] = new Entry(
            path[(path.LastIndexOf('/') + 1)..],
            kind,
            _nextId++,
            new EntryAttributes(directory ? 0x1edu : 0x1a4u, new Owner(4001, 5001), Times.At(FixedTime), false),
            size,
            1,
            directory ? Checksum.None : new Checksum(ChecksumType.Adler32, "00000001")
        );
        return this;
    }
}
