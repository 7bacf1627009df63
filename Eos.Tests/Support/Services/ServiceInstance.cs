using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Eos.Api;
using Eos.Client;
using Eos.Fst;
using Eos.Gateway;
using Eos.Host.Http;
using Eos.Instance;
using Eos.Journal;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Views;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Support;

/// <summary>
/// Two in-process nodes with short service intervals, plus data servers that appear as further nodes. Each test creates
/// its own space and filesystems.
/// </summary>
public class ServiceInstance : IAsyncLifetime
{
    private static readonly string[] Quick =
    [
        .. RelaxedRaftTimeouts.Settings,
        "eos.journal.session.duration=60s",
        "eos.formation.isolation=120s",
        "eos.master.lease=60s",
        "eos.master.move-timeout=60s",
        "eos.services.tick=100ms",
        "eos.services.interval=200ms",
        "eos.services.order-lease=2s",
        "eos.views.publish-interval=50ms",
        "eos.gateway.learning=0s",
        "eos.gateway.recycle-interval=200ms",
        "eos.fst.report-interval=500ms",
        "eos.fst.headroom=0",
        "eos.fst.restore.retry-interval=200ms",
        "eos.fst.restore.tries=3",
        "eos.namespace.tick-interval=500ms",
    ];

    private readonly TemporaryFolder _folder = new();
    private readonly List<HttpDoors> _servers = [];
    private readonly ConcurrentDictionary<
        FsId,
        (EosFilesystem Filesystem, int Node, SmallVolume Volume)
    > _filesystems = [];
    private HostedNodes _nodes = null!;
    private EosHandles _eos = null!;
    private CapabilityKeys _keys = null!;
    private CommandLineInProcess _cli = null!;
    private int _spaces;

    public EosClient Client { get; private set; } = null!;

    /// <summary>The interval at which the repair service checks all files.</summary>
    protected virtual string ReviewInterval => "2s";

    private ActorSystem System => _nodes.System(0);

    public async Task InitializeAsync()
    {
        _nodes = await HostedNodes.StartedAsync(
            2,
            "qdb,mgm",
            [.. Quick, $"eos.services.review-interval={ReviewInterval}"]
        );
        var gateway = await FindAsync("gateway");
        _eos = new EosHandles(
            ClusterSharding.Get(System).ShardRegion(DirectorySharding.TypeName),
            await FindAsync(ReportRelay.Name),
            gateway
        )
        {
            Instance = await FindAsync(InstanceProtocol.Name),
        };
        _keys = (await new CapabilityKeyBook(KvGroup.Get(System).Client).LoadAsync(Eventually.Timeout))!;
        Client = EosNode.Connect(
            System,
            _eos,
            new GatewayProtocol.Claim(0, 0, "root", "here", "test"),
            Eventually.Timeout
        );
        _cli = new CommandLineInProcess(
            GatewayLink.To(System, gateway, ClientSettings.From(new Settings(Settings.Reference, "eos.client")))
        );
        await WaitForOutputAsync("service=repair state=idle", "service ls -m");
    }

    public async Task DisposeAsync()
    {
        foreach (var (_, _, volume) in _filesystems.Values)
            volume.Writable.Set();
        foreach (var server in _servers)
            await server.DisposeAsync();
        await _nodes.DisposeAsync();
        _folder.Dispose();
    }

    /// <summary>Creates a space and a directory that stores its files there.</summary>
    /// <param name="layout">A value for <c>attr set default=</c>, or <c>plain</c>.</param>
    /// <param name="nodes">The zero-based node index of each filesystem in the first group.</param>
    internal async Task<TestSpace> NewSpaceAsync(string layout, bool hasPacks, int[] nodes)
    {
        var space = new TestSpace(this, $"s{++_spaces}", hasPacks);
        await space.AddAsync(0, nodes);
        await MustAsync($"mkdir {space.Directory}");
        // The tests count replicas, which the snapshot of a full hour would keep after a deletion.
        await MustAsync($"snapshot exclude {space.Directory}");
        await MustAsync(
            layout == "plain"
                ? $"attr set sys.forced.layout=plain {space.Directory}"
                : $"attr set default={layout} {space.Directory}"
        );
        await MustAsync($"attr set sys.forced.space={space.Name} {space.Directory}");
        return space;
    }

    /// <summary>Runs an <c>eos</c> command whose arguments are separated by spaces.</summary>
    internal Task<Outcome> RunAsync(string line) => _cli.RunAsync(line.Split(' '));

    /// <summary>Runs an <c>eos</c> command, asserts that it succeeds, and returns its output.</summary>
    internal async Task<string> MustAsync(string line)
    {
        var outcome = await RunAsync(line);
        Assert.True(outcome.Code == 0, $"{line}: {outcome}");
        return outcome.Output;
    }

    /// <summary>Repeats a command until its output matches.</summary>
    internal async Task<string> WaitForOutputAsync(string pattern, string line)
    {
        var outcome = await Eventually.Is(
            () => RunAsync(line),
            said => Regex.IsMatch(said.Output, pattern),
            $"'{line}' says '{pattern}'"
        );
        return outcome.Output;
    }

    /// <summary>Moves the master role to the other node.</summary>
    internal async Task MoveMasterAsync()
    {
        var isFirst =
            Regex.Match(await MustAsync("ns -m"), @"ns.mgm.leader=(\S+)").Groups[1].Value == _nodes.Links.AddressOf(0);
        await Eventually.Is(
            () => RunAsync($"ns master node{(isFirst ? 2 : 1)}"),
            moved => moved.Code == 0,
            "the role moves"
        );
    }

    /// <summary>Unregisters and stops filesystems, even if they still hold files.</summary>
    internal async Task RemoveAsync(IReadOnlyCollection<FsId> filesystems)
    {
        var removal = filesystems.Aggregate(Revision.None, (some, fs) =>
            some.With(fs, FsConfiguration.UnregisteredKey, 1)
        );
        await _eos.Instance.Ask<InstanceProtocol.Changed>(
            new InstanceProtocol.Change(OpSource.Fresh().Next(), _ => removal),
            Eventually.Timeout
        );
        foreach (var fs in filesystems)
        {
            VolumeOf(fs).Writable.Set();
            System.Stop(_filesystems[fs].Filesystem.Actor);
        }
    }

    internal Task WriteRowAsync(string key, string value) =>
        _eos.Instance.Ask<InstanceProtocol.RowWritten>(new InstanceProtocol.WriteRows(key, value), Eventually.Timeout);

    /// <summary>Returns the commit index of the Raft log.</summary>
    internal async Task<Eos.Raft.LogIndex> LastCommitAsync() =>
        (await Eventually.Is(_nodes.DescribeAsync, _ => true, "the member answers")).Log.Committed;

    /// <summary>
    /// Counts the commits after an index that change the directory's files or the job queue. Leases, status rows and
    /// totals are excluded, because timers write them.
    /// </summary>
    internal async Task<int> CountJobCommitsAsync(string directory, Eos.Raft.LogIndex after)
    {
        var info = Assert.IsType<GatewayProtocol.DirectoryInformation>(await Client.InfoAsync(directory));
        var journal = DirectorySharding.PersistenceIdOf(info.Directory.Id);
        var log = await _nodes.ReadLogAsync(after.Next);
        return LoggedAppends
            .In(log.Batches, after.Next)
            .Count(append =>
                append.PersistenceId == journal
                    ? !append.Events.All(IsTotalsEvent)
                    : append.Index.Any(row => row.Index == Eos.Operations.ServiceRows.Jobs)
            );

        static bool IsTotalsEvent(ReadOnlyMemory<byte> bytes) =>
            Manifests.Named(StoredEvent.Codec.Decode(bytes).SerializerManifest)?.Type.DeclaringType
            == typeof(TotalsProtocol);
    }

    internal PackedDisk DiskOf(FsId fs) => (PackedDisk)_filesystems[fs].Filesystem.Gate.Disk;

    internal FilesystemMeter MeterOf(FsId fs) => _filesystems[fs].Filesystem.Gate.Meter;

    internal SmallVolume VolumeOf(FsId fs) => _filesystems[fs].Volume;

    internal int NodeOf(FsId fs) => _filesystems[fs].Node;

    /// <param name="hasPacks">False to store small files individually.</param>
    internal async Task<FsId> AddFilesystemAsync(string space, int group, int node, string geotag, bool hasPacks)
    {
        while (_servers.Count <= node)
        {
            var number = _servers.Count;
            var data = new DataParts(
                fs => _filesystems.TryGetValue(fs, out var own) && own.Node == number ? own.Filesystem.Gate : null,
                () => _keys,
                SystemClock.Instance
            )
            {
                Gateway = () => Client,
                Carried = number == 0 ? Transfers.InlineReads.Of(System) : null,
            };
            _servers.Add(
                await HttpDoors.StartAsync(
                    DataPort.Settings,
                    null,
                    data,
                    () => new Health("test", [], "up", []),
                    null,
                    CancellationToken.None
                )
            );
        }

        var id = new FsId((uint)_filesystems.Count + 1);
        var mount = Directory.CreateDirectory(_folder.Of($"mount{id}")).FullName;
        var volume = new SmallVolume();
        var identity = new FstProtocol.FsIdentity(
            id,
            $"uuid-{id}",
            "127.0.0.1",
            _servers[node].FstPort,
            mount,
            space,
            $"{space}.{group}",
            geotag
        );
        var status = FstProtocol.ConfigStatus.ReadWrite;
        var disk = new FolderDisk(mount) { Volume = volume };
        var filesystem = hasPacks
            ? EosNode.StartFilesystem(System, _eos, identity, status, disk)
            : DiskInspector.StartWithoutPacks(System, _eos, identity, status, disk);
        _filesystems[id] = (filesystem, node, volume);
        return id;
    }

    private Task<IActorRef> FindAsync(string name) =>
        Eventually.Is(
            () => System.ActorSelection($"/user/{name}").ResolveOne(TimeSpan.FromSeconds(1)),
            _ => true,
            $"the node has its {name}"
        );
}
