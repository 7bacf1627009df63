using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Eos.Client;
using Eos.Gateway;
using Eos.Host;
using Eos.Journal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Settings = Eos.Kernel.Settings;

namespace Eos.Hosting;

/// <summary>Provides extension methods that add Eos to applications that use Akka.Hosting.</summary>
public static class EosHostingExtensions
{
    /// <summary>
    /// How long an injected client waits for an answer about names; transfers take as long as they take.
    /// </summary>
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Adds an Eos node to the application's actor system, with directories, a filesystem in the data folder and the
    /// data port. The node starts and stops with the host. The application's remoting, clustering and persistence
    /// settings apply whether they are made before or after this call. If remoting is not configured, the system
    /// accepts only local connections, on any free port.
    /// </summary>
    /// <param name="dataFolder">The folder that holds all of the node's data. It is created if it is missing.</param>
    /// <exception cref="ConfigurationException">The actor system already has an Eos node.</exception>
    public static AkkaConfigurationBuilder WithEos(
        this AkkaConfigurationBuilder builder,
        string dataFolder,
        Action<EosOptions>? configure = null
    )
    {
        if (builder.Setups.OfType<EosSetup>().Any())
            throw new ConfigurationException("WithEos is called twice: an actor system is one node of Eos");
        var options = new EosOptions(dataFolder);
        configure?.Invoke(options);

        var setup = new EosSetup(options);
        return builder
            .WithClustering()
            .AddSetup(setup)
            .AddHocon(EosSerializer.Bindings.WithFallback(ConfigurationOf(options)), HoconAddMode.Append)
            .WithActors((system, _) => new ApplicationNode(system, setup).StartAsync());
    }

    /// <summary>
    /// Registers an <see cref="EosClient"/> for dependency injection. It acts as root on the node that
    /// <see cref="WithEos"/> adds; use <see cref="EosClient.As(GatewayProtocol.Claim)"/> to act as another user.
    /// Requests made before the node is ready wait for it.
    /// </summary>
    public static IServiceCollection AddEosClient(this IServiceCollection services)
    {
        services.TryAddSingleton(provider =>
        {
            var system = provider.GetRequiredService<ActorSystem>();
            var setup = system.Settings.Setup.Get<EosSetup>();
            if (!setup.HasValue)
                throw new ConfigurationException($"an EosClient needs a node: {system.Name} is without WithEos");

            var settings = ClientSettings.From(new Settings(system.Settings.Config, "eos.client"));
            var claim = new GatewayProtocol.Claim(0, 0, "root", "localhost", system.Name);
            return new EosClient(new LateLink(setup.Value.Gateway.Task, settings.Transfer), claim, ClientTimeout);
        });
        return services;
    }

    private static Config ConfigurationOf(EosOptions options)
    {
        var own = ConfigurationFactory.ParseString(
            $$"""
            akka.remote.dot-netty.tcp {
              hostname = "127.0.0.1"
              port = 0
              maximum-frame-size = 4194304b
            }
            eos.persistence {
              journal-plugin = {{(options.Shared?.JournalPlugin ?? OwnJournal.JournalId).ToHocon()}}
              snapshot-plugin = {{(options.Shared?.SnapshotPlugin ?? OwnJournal.SnapshotsId).ToHocon()}}
              filesystem-journal-plugin = {{OwnJournal.JournalId}}
              filesystem-snapshot-plugin = {{OwnJournal.SnapshotsId}}
            }
            eos.namespace.role = {{options.Role.ToHocon()}}
            """
        );
        return own.WithFallback(OwnJournal.At(DataFolder.JournalOf(options.DataFolder)));
    }
}
