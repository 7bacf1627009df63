using System.Collections.Immutable;
using Akka.Actor;
using Eos.Api;
using Eos.Client;
using Eos.Fst;
using Eos.Gateway;
using Eos.Host.Http;
using Eos.Kernel;

namespace Eos.Tests.Support;

/// <summary>
/// An instance in one in-process actor system. Each filesystem has its own data port, so it appears to be on a separate
/// node.
/// </summary>
public sealed class StripedInstance : IAsyncDisposable
{
    private static readonly CapabilityKeys Keys = new(new CapabilityKey(1, [.. new byte[32]]), null);
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<FsId, HttpDoors> _endpoints = [];
    private readonly Dictionary<FsId, IActorRef> _actors = [];
    private LoopbackCluster _cluster = null!;
    private EosHandles _eos = null!;
    private volatile bool _losesAttachment;

    public EosClient Client { get; private set; } = null!;

    public static async Task<StripedInstance> StartAsync(int filesystems)
    {
        SQLitePCL.Batteries_V2.Init();
        var instance = new StripedInstance
        {
            _cluster = await LoopbackCluster.Start(
                1,
                """
                akka.cluster.roles = ["mgm", "fst"]
                eos.fst.report-interval = 200ms
                eos.gateway.learning = 0s
                eos.fst.restore.retry-interval = 200ms
                eos.namespace.tick-interval = 500ms
                """,
                EosNode.Configuration
            ),
        };
        var system = instance._cluster[0];
        var eos = instance._eos = EosNode.Start(system, [EosNode.Mgm, EosNode.Fst], () => Keys.Current);
        var way = system.ActorOf(Props.Create(() => new LossyForwarder(instance, eos.Directories)));
        for (var id = 1; id <= filesystems; id++)
            await instance.AddAsync(eos with { Directories = way }, new FsId((uint)id));
        instance.Client = instance.Connect(new GatewayProtocol.Claim(0, 0, "root", "here", "test"));
        await Eventually.Is(
            () => instance.Client.FilesystemsAsync(),
            a => a.Rows.Count(r => r.Active == Activity.Online) == filesystems,
            "all filesystems are online"
        );
        return instance;
    }

    public EosClient Connect(GatewayProtocol.Claim claim) =>
        EosNode.Connect(_cluster[0], _eos, claim, TimeSpan.FromSeconds(60));

    public FolderDisk DiskOf(FsId fs) => new(_folder.Of($"mount{fs}"));

    /// <summary>Drops the next <c>AttachReplica</c> message to a directory, which forces a retry.</summary>
    public void LoseAttachment() => _losesAttachment = true;

    /// <summary>Sends a move order based on the given file information, which may be stale.</summary>
    internal Task<OrderResult> MoveAsync(GatewayProtocol.FileInformation seen, FsId from, FsId to)
    {
        var (file, content) = (seen.File, seen.File.Content);
        var capability = new Capability(
            CapabilityOperation.Read,
            file.Open,
            file.Id,
            seen.Parent,
            seen.Path,
            [.. content.Locations.Select(fs => new ReplicaPlace(fs, "127.0.0.1", _endpoints[fs].FstPort))],
            new CapabilityContent(content.Layout, content.Checksum, content.Size, 0, 0, 0),
            new CapabilityGrant(0, 0, SystemClock.Instance.Now + CapabilityGrant.UsualLife)
        );
        var text = SignedCapability.Sign(capability, Keys.Current);
        var order = new ReplicaOrder(to, OpSource.Fresh().Next(), OrderKind.Copy, file.Id, text)
        {
            Replaces = from,
            Condition = new PlaceCondition(content.Locations, TimeSpan.Zero),
            Lease = Eventually.Timeout,
        };
        return _actors[to].Ask<OrderResult>(order, Eventually.Timeout);
    }

    /// <summary>Stops the filesystem's data port.</summary>
    public async Task StopAsync(FsId fs)
    {
        if (_endpoints.Remove(fs, out var endpoints))
            await endpoints.DisposeAsync();
    }

    /// <summary>Sets the filesystem's config status and waits until the change is visible.</summary>
    public async Task ConfigureAsync(FsId fs, string status)
    {
        await Client.AdministerAsync("fs", "config", [fs.ToString(), $"configstatus={status}"]);
        await Eventually.Is(
            () => Client.FilesystemsAsync(),
            a => a.Rows.Single(r => r.Id == fs).Report.Status != FstProtocol.ConfigStatus.ReadWrite == (status != "rw"),
            $"filesystem {fs} is {status}"
        );
    }

    /// <summary>Returns the filesystems that have a copy of the file on disk.</summary>
    public ImmutableArray<FsId> FilesystemsWithCopy(FileId file) =>
        [.. Enumerable.Range(1, 20).Select(id => new FsId((uint)id)).Where(fs => File.Exists(DiskOf(fs).PathOf(file)))];

    public async ValueTask DisposeAsync()
    {
        foreach (var endpoints in _endpoints.Values)
            await endpoints.DisposeAsync();
        await _cluster.DisposeAsync();
        _folder.Dispose();
    }

    private async Task AddAsync(EosHandles eos, FsId id)
    {
        var mount = Directory.CreateDirectory(_folder.Of($"mount{id}")).FullName;
        EosFilesystem? filesystem = null;
        var data = new DataParts(
            fs => filesystem?.Gate is { } gate && gate.Id == fs ? gate : null,
            () => Keys,
            SystemClock.Instance
        );
        var endpoints = await HttpDoors.StartAsync(
            DataPort.Settings,
            null,
            data,
            () => new Health("test", [], "up", []),
            null,
            CancellationToken.None
        );
        _endpoints[id] = endpoints;
        var identity = new FstProtocol.FsIdentity(
            id,
            $"uuid-{id}",
            "127.0.0.1",
            endpoints.FstPort,
            mount,
            "default",
            "default.0",
            "here"
        );
        var status = FstProtocol.ConfigStatus.ReadWrite;
        filesystem = DiskInspector.StartWithoutPacks(_cluster[0], eos, identity, status, new FolderDisk(mount));
        _actors[id] = filesystem.Actor;
    }

    /// <summary>Forwards messages from filesystems to directories, and drops one on request.</summary>
    private sealed class LossyForwarder(StripedInstance instance, IActorRef directories) : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is FstProtocol.AttachReplica && instance._losesAttachment)
                instance._losesAttachment = false;
            else
                directories.Forward(message);
        }
    }
}
