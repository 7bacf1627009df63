using System.Security.Cryptography;
using System.Text;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Eos.Admin;
using Eos.Client;
using Eos.Fst;
using Eos.Host;
using Eos.Host.Callers;
using Eos.Host.Http;
using Eos.Identity;
using Eos.Kernel;
using Eos.Remoting;
using Settings = Eos.Kernel.Settings;

namespace Eos.Hosting;

/// <summary>A node in the application's actor system, with its metadata in an Akka.Persistence journal.</summary>
internal sealed class JournalNode(ActorSystem system, EosOptions options) : IEmbeddedBackend
{
    private readonly HostOptions _host = EmbeddedSettings.ForNode(system, options);
    private Config _config = Config.Empty;
    private DataFolder? _folder;
    private NodeRuntime? _runtime;
    private CapabilityKey? _key;
    private volatile string _state = "starting";

    public NodePorts Ports => _runtime!.Ports;

    private HostSettings NodeSettings => HostSettings.From(new Settings(_config, "eos.node"));

    public async Task PrepareAsync()
    {
        Embedding.Begin(system, hasPeers: options.Shared is not null);
        Embedding.CheckNames(system);
        _folder = DataFolder.Take(options.DataFolder);
        system.RegisterOnTermination(_folder.Dispose); // The journal stays open until termination.
        if (RaftNode.HasRunIn(_folder))
            throw new ConfigurationException($"the node in {_folder.Path} has a Raft group: call EosOptions.UseRaft");
        await new NodeSetup(_host, _folder).RunAsync(CancellationToken.None);
        _config = NodeConfig.GivenOrSaved(_host);
        _key = KeyOf(options.Shared?.Secret ?? Keytab.ClientKeyOf(_folder.Keytab));
        var keys = new CapabilityKeys(_key, null);
        _runtime = new NodeRuntime(system, _config, _host, NodeSettings, _folder, () => keys);
        await _runtime.OpenEndpointsAsync(() => new Health(_host.Name, _host.Roles, _state, _runtime.DescribeHealth()));
    }

    public async Task RunAsync(NodeGateway gateway, CancellationToken stop)
    {
        var runtime = _runtime!;
        await Membership.WaitUntilUpAsync(system, stop);
        ThrowIfStoreNotShared();
        Embedding.CheckNames(system);
        var store = await EmbeddedStore.CheckAsync(system, _folder!, stop);
        runtime.StartActors(group: null, TicketKeys.Of(() => SignedTicket.KeyOf(_key!)));
        system.StartActor(Props.Create(() => new NoRaftResponder(_host.Name)), NodeAdminProtocol.Name);
        var opened = await store.OpenAsync(runtime.Root, stop);
        var fst = FilesystemSettings.From(new Settings(_config, "eos.fst"));
        var filesystems = new EmbeddedFilesystems(system, runtime.Root, NodeSettings, fst, _folder!, runtime.Template);
        await runtime.StartDisksAsync(opened, await filesystems.PlanAsync(_host.Name, stop), stop);
        await runtime.WaitUntilServingAsync(stop);
        await filesystems.RegisterAsync(stop);
        _state = "up";
        gateway.Open(system, runtime.Handles.Gateway!);
        await Task.Delay(Timeout.Infinite, stop);
    }

    public async Task CloseAsync()
    {
        if (_runtime is not null)
            await _runtime.DisposeAsync();
    }

    /// <summary>
    /// Rejects a second node without a shared store: any Eos node may host a directory and needs its events.
    /// </summary>
    private void ThrowIfStoreNotShared()
    {
        var self = Cluster.Get(system).SelfMember;
        var older = Membership
            .WithRole(system, options.Role)
            .FirstOrDefault(member => !member.Equals(self) && member.IsOlderThan(self));
        if (options.Shared is null && older is not null)
            throw new ConfigurationException(
                $"{older.Address} may also be running Eos: call EosOptions.UseRaft, set EosOptions.Shared to stores that all nodes can reach, or set EosOptions.Role to the role of the only Eos node"
            );
    }

    private static CapabilityKey KeyOf(string secret) =>
        new(1, [.. HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), "eos capabilities"u8)]);

    /// <summary>Rejects commands for members, backups and new disks, which would otherwise time out.</summary>
    private sealed class NoRaftResponder : ReceiveActor
    {
        public NoRaftResponder(string node) =>
            Receive<NodeAdminProtocol.Order>(_ =>
                Sender.Tell(
                    new NodeAdminProtocol.Failed(node, Errno.NotSupported, "this embedded instance has no Raft group")
                )
            );
    }
}
