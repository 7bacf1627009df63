using Akka.Actor;
using Akka.Cluster;
using Akka.Configuration;
using Akka.Event;
using Eos.Client;
using Eos.Gateway;
using Eos.Host;
using Eos.Kernel;
using Eos.Remoting;
using Settings = Eos.Kernel.Settings;

namespace Eos.Hosting;

/// <summary>
/// An Eos node inside an application. It stops with the application's actor system. With Akka.Hosting, use
/// <see cref="EosHostingExtensions.WithEos"/> instead.
/// </summary>
public sealed class EmbeddedNode
{
    private readonly ActorSystem _system;
    private readonly EosOptions _options;
    private readonly IEmbeddedBackend _backend;
    private readonly NodeGateway _gateway;
    private readonly Lazy<Task> _started;
    private readonly Lazy<Task> _stopped;
    private readonly Lazy<EosClient> _client;
    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;

    internal EmbeddedNode(ActorSystem system, EosOptions options)
    {
        _system = system;
        _options = options;
        _backend = options.Voters is null ? new JournalNode(system, options) : new RaftNode(system, options);
        _started = new(() => Task.Run(StartCoreAsync));
        _stopped = new(StopCoreAsync);
        _gateway = new NodeGateway(() => _ = _started.Value);
        _client = new(CreateClient);
    }

    /// <summary>Gets a client that acts as root. Its requests wait for up to a minute while the node starts.</summary>
    public EosClient Client => _client.Value;

    /// <summary>The node's ports, available once it serves.</summary>
    internal NodePorts Ports => _backend.Ports;

    /// <summary>The actor system in which the gateway currently runs, or null before it serves.</summary>
    internal ActorSystem? NodeSystem => _gateway.System;

    /// <summary>Returns the settings that the actor system's configuration must fall back to.</summary>
    /// <param name="options">The same options that are passed to <see cref="StartAsync"/>.</param>
    /// <exception cref="ConfigurationException">The options are out of range or contradictory.</exception>
    public static Config Configuration(EosOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return ConfigurationFactory
            .ParseString("akka.actor.provider = cluster")
            .WithFallback(EmbeddedSettings.ForApplication(options));
    }

    /// <summary>
    /// Starts a node. A node that needs no others is serving on return. Otherwise it serves once they are up, and a
    /// later error is logged, fails the client's requests and shuts the actor system down.
    /// </summary>
    /// <param name="system">An actor system whose configuration falls back to <see cref="Configuration"/>.</param>
    /// <param name="options">The node's data directory and services.</param>
    /// <exception cref="ConfigurationException">A setting is invalid, or the data directory is in use.</exception>
    public static async Task<EmbeddedNode> StartAsync(ActorSystem system, EosOptions options)
    {
        ArgumentNullException.ThrowIfNull(system);
        ArgumentNullException.ThrowIfNull(options);
        if (!system.Settings.Config.HasPath($"akka.coordinated-shutdown.phases.{Embedding.StopPhase}"))
            throw new ConfigurationException(
                $"the configuration of {system.Name} lacks the fallback to EmbeddedNode.Configuration"
            );
        var node = new EmbeddedNode(system, options);
        await node.StartOnceAsync();
        return node;
    }

    internal Task StartOnceAsync() => _started.Value;

    /// <summary>Stops the node, and completes when it has released its ports.</summary>
    internal Task StopOnceAsync() => _stopped.Value;

    internal EosClient CreateClient() => CreateClient(_system, _gateway.Connect(), notices: null);

    /// <summary>Creates a root client, since members of the application's cluster are trusted.</summary>
    internal static EosClient CreateClient(ActorSystem system, IGatewayTransport transport, Action<string>? notices)
    {
        var settings = ClientSettings.From(new Settings(system.Settings.Config, "eos.client"));
        var claim = new GatewayProtocol.Claim(0, 0, "root", "localhost", system.Name);
        return new EosClient(
            new GatewayLink(transport, settings) { Notices = notices },
            claim,
            EosClientOptions.DefaultTimeout
        )
        {
            Warned = text => system.Log.Warning("Eos: {0}", text),
        };
    }

    private async Task StartCoreAsync()
    {
        var cluster = Cluster.Get(_system);
        var founds =
            _options.FoundsCluster && cluster.Settings.SeedNodes.IsEmpty && cluster.Settings.MinNrOfMembers <= 1;
        try
        {
            // With a shared database, a member without the role is allowed and only offers its disks.
            if (_options is { Role.Length: > 0, Shared: null } && !cluster.SelfRoles.Contains(_options.Role))
                throw new ConfigurationException(
                    $"this member lacks the role '{_options.Role}' of EosOptions.Role: add it, or call WithEosProxy"
                );
            WarnIfRemotingIsOpen();
            await _backend.PrepareAsync();
            StopWithSystem();
            ((ExtendedActorSystem)_system).SystemActorOf(Props.Create(() => new ProxyRelay(_gateway)), ProxyRelay.Name);
            if (founds)
                cluster.Join(cluster.SelfAddress);
            _running = _backend.RunAsync(_gateway, _stop.Token);
            if (founds && _options.Voters is null or 1)
                await await Task.WhenAny(_gateway.Opened, _running);
        }
        catch (Exception e)
        {
            _gateway.Close($"Eos could not start: {ErrorText.Of(e)}");
            await StopOnceAsync();
            throw;
        }
        _ = WatchAsync();
    }

    private void WarnIfRemotingIsOpen()
    {
        if (ApplicationRemoting.IsProtected(_system.Settings.Config))
            return;
        _system.Log.Warning(
            "Eos: anyone who can connect to the application's remoting port can act as any user. Call "
                + "WithEosRemotingKey on every member, or use Akka.NET's mutual TLS"
        );
    }

    /// <summary>
    /// Registers the shutdown task. Without Raft, filesystems finish their transfers before the ports close.
    /// </summary>
    private void StopWithSystem()
    {
        var phase = _options.Voters is null ? CoordinatedShutdown.PhaseBeforeActorSystemTerminate : Embedding.StopPhase;
        CoordinatedShutdown
            .Get(_system)
            .AddTask(phase, "eos: the node stops", async () =>
            {
                await StopOnceAsync();
                return Akka.Done.Instance;
            });
        _system.RegisterOnTermination(() => _ = StopOnceAsync());
    }

    private async Task WatchAsync()
    {
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var shutdown = CoordinatedShutdown.Get(_system);
        if (_running.Exception?.InnerException is not { } failure || shutdown.ShutdownReason is not null)
            return;
        _system.Log.Error(failure, "Eos cannot run in {0}: {1}", _system.Name, failure.Message);
        _gateway.Close($"Eos could not start: {ErrorText.Of(failure)}");
        await shutdown.Run(CoordinatedShutdown.ClusterLeavingReason.Instance);
    }

    private async Task StopCoreAsync()
    {
        _gateway.Close("the Eos node has stopped");
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _backend.CloseAsync();
    }
}
