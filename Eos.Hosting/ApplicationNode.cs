using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Security.Cryptography;
using System.Text;
using Akka;
using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Event;
using Eos.Client;
using Eos.Fst;
using Eos.Host;
using Eos.Host.Http;
using Eos.Kernel;
using Eos.Remoting;
using Settings = Eos.Kernel.Settings;

namespace Eos.Hosting;

/// <summary>
/// A node of Eos in an application's actor system. Data folder and port come first, so that what is wrong with them
/// keeps the application from starting; the rest follows when the system is a member of its cluster.
/// </summary>
internal sealed class ApplicationNode(ActorSystem system, EosSetup setup)
{
    private static readonly ImmutableHashSet<string> Roles = [EosNode.Mgm, EosNode.Fst];

    private readonly Config _config = system.Settings.Config;
    private readonly Cluster _cluster = Cluster.Get(system);
    private readonly string _name = Path.GetFileName(setup.Options.DataFolder);
    private readonly TaskCompletionSource _joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _ended = new();
    private volatile FrozenDictionary<FsId, EosFilesystem> _filesystems = FrozenDictionary<FsId, EosFilesystem>.Empty;
    private volatile EosClient? _forFiles;
    private volatile string _state = "starting";

    /// <summary>
    /// Returns when the node serves. In a cluster with others it returns before, because they may come later; what
    /// then goes wrong is logged and ends the actor system.
    /// </summary>
    public async Task StartAsync()
    {
        system.RegisterOnTermination(_ended.Cancel);
        _cluster.RegisterOnMemberUp(() => _joined.TrySetResult());
        var folder = DataFolder.Take(setup.Options.DataFolder);
        system.RegisterOnTermination(folder.Dispose);

        var settings = SettingsForOthers();
        var key = KeyOf(setup.Options.Shared?.Secret ?? Keytab.ClientKeyOf(folder.Keytab));
        var port = await OpenDataPortAsync(settings.Host, key);
        var foundsCluster = FoundsCluster();
        if (foundsCluster)
            _cluster.Join(_cluster.SelfAddress);
        var serving = ServeAsync(folder, settings, key, port);
        if (foundsCluster)
            await serving;
        else
            _ = EndIfFailedAsync(serving);
    }

    /// <summary>
    /// Others reach the filesystems where they reach the actor system, unless the settings name a place.
    /// </summary>
    private HostSettings SettingsForOthers()
    {
        var settings = HostSettings.From(new Settings(_config, "eos.node"));
        return _config.HasPath("eos.node.host") ? settings : settings with { Host = _cluster.SelfAddress.Host };
    }

    private async Task<int> OpenDataPortAsync(string host, CapabilityKey key)
    {
        var settings = HttpSettings.From(new Settings(_config, "eos.http"));
        if (!_config.HasPath("eos.http.fst-port"))
            settings = settings with { FstPort = 0 };
        var isForOthers = !HostSettings.IsLoopback(host);
        if (isForOthers && !_config.HasPath("eos.http.bind"))
            settings = settings with { Bind = "0.0.0.0" };

        var keys = new CapabilityKeys(key, null);
        var data = new DataParts(id => _filesystems.GetValueOrDefault(id)?.Gate, () => keys, SystemClock.Instance)
        {
            Filesystems = () => _filesystems.Values.Select(filesystem => filesystem.Gate),
            Gateway = () => _forFiles ?? throw new EosException(Errno.TryAgain, "the node is starting"),
            Ring = KeyRing.Find(system),
        };
        var endpoints = await HttpDoors.StartAsync(
            settings,
            null,
            data,
            HealthNow,
            new PortLog(system),
            CancellationToken.None
        );
        CoordinatedShutdown
            .Get(system)
            .AddTask(CoordinatedShutdown.PhaseServiceUnbind, "eos-data-port", async () =>
            {
                await endpoints.DisposeAsync();
                return Done.Instance;
            });
        return endpoints.FstPort;
    }

    private Health HealthNow() => new(_name, [.. Roles], _state, []);

    private bool FoundsCluster() =>
        setup.Options.FoundsCluster && _cluster.Settings.SeedNodes.IsEmpty && _cluster.Settings.MinNrOfMembers <= 1;

    private async Task EndIfFailedAsync(Task serving)
    {
        try
        {
            await serving;
        }
        catch (Exception e) when (!_ended.IsCancellationRequested)
        {
            system.Log.Error(e, "Eos can not start in {0}: {1}", system.Name, e.Message);
            setup.Gateway.TrySetException(new EosException(Errno.NoNetwork, $"Eos could not start: {e.Message}"));
            await CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
        }
        catch (Exception e)
        {
            system.Log.Info("the system has ended while Eos came up: {0}", e.Message);
        }
    }

    private async Task ServeAsync(DataFolder folder, HostSettings settings, CapabilityKey key, int port)
    {
        await _joined.Task.WaitAsync(_ended.Token);
        RefuseOtherStores();
        var store = await EmbeddedStore.CheckAsync(system, folder, _ended.Token);

        var eos = EosNode.Start(system, Roles, () => key, name: _name);
        var root = DataServerLink.Connect(system, eos, new Settings(_config, "eos.http").Duration("gateway-timeout"));
        _forFiles = root;
        eos = eos with { Store = await store.OpenAsync(root, _ended.Token) };
        var template = NodeFilesystems.TemplateOf(settings, port, rootPort: 0);
        var filesystems = new EmbeddedFilesystems(system, root, settings, folder, template);
        await filesystems.StartAsync(eos, _name, started => _filesystems = started, _ended.Token);
        _state = "up";
        var client = ClientSettings.From(new Settings(_config, "eos.client"));
        setup.Gateway.SetResult(GatewayLink.To(system, eos.Gateway!, client));
    }

    /// <summary>
    /// A directory may live on any node that has Eos: its events must not lie in the data folder of one.
    /// </summary>
    /// <exception cref="ConfigurationException">An older member may have directories in a folder of its
    /// own.</exception>
    private void RefuseOtherStores()
    {
        var role = setup.Options.Role;
        if (setup.Options.Shared is not null)
            return;
        var other = _cluster.State.Members.FirstOrDefault(member =>
            member.Address != _cluster.SelfAddress
            && member.Status == MemberStatus.Up
            && member.IsOlderThan(_cluster.SelfMember)
            && (role.Length == 0 || member.HasRole(role))
        );
        if (other is null)
            return;
        throw new ConfigurationException(
            $"{other.Address} may have Eos as well: name the stores that all nodes reach (EosOptions.Shared), "
                + "or the role of the only node that has Eos (EosOptions.Role)"
        );
    }

    private static CapabilityKey KeyOf(string secret) =>
        new(1, [.. HMACSHA256.HashData(Encoding.UTF8.GetBytes(secret), "eos capabilities"u8)]);
}
