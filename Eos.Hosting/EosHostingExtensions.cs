using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Eos.Client;
using Eos.Gateway;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Eos.Hosting;

/// <summary>Provides extension methods that add an Eos node, a client or a health check to an application.</summary>
public static class EosHostingExtensions
{
    /// <summary>
    /// Adds an Eos node, which starts and stops with the host. The application's remoting, clustering and persistence
    /// settings apply whether they are made before or after this call. If neither remoting nor seed nodes are
    /// configured, no other process can connect to the actor system. Otherwise use <see cref="WithEosRemotingKey"/>.
    /// </summary>
    /// <param name="builder">The application's actor system.</param>
    /// <param name="dataFolder">The folder that holds the node's data. It is created if it is missing.</param>
    /// <param name="configure">Chooses the metadata store, disks and ports.</param>
    /// <exception cref="ConfigurationException">The options are invalid, or the system already has Eos.</exception>
    public static AkkaConfigurationBuilder WithEos(
        this AkkaConfigurationBuilder builder,
        string dataFolder,
        Action<EosOptions>? configure = null
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(dataFolder);
        var options = new EosOptions(dataFolder);
        configure?.Invoke(options);
        var gate = new Lock();
        EmbeddedNode? node = null;
        // Start in a startup task, which runs after the application's actors have claimed their names.
        return Add(builder, new EosSetup(system => NodeOf(system).CreateClient()))
            .AddHocon(EmbeddedSettings.ForApplication(options), HoconAddMode.Append)
            .AddStartup((system, _) => NodeOf(system).StartOnceAsync());

        EmbeddedNode NodeOf(ActorSystem system)
        {
            lock (gate)
                return node ??= new EmbeddedNode(system, options);
        }
    }

    /// <summary>
    /// Lets a cluster member without Eos use the nodes on other members, through
    /// <see cref="AddEosClient(IServiceCollection)"/>. It adds no serializer and no setting.
    /// </summary>
    /// <param name="builder">The application's actor system.</param>
    /// <param name="role">The cluster role of the members that run Eos: their <see cref="EosOptions.Role"/>.</param>
    /// <exception cref="ConfigurationException">The system already has Eos.</exception>
    public static AkkaConfigurationBuilder WithEosProxy(this AkkaConfigurationBuilder builder, string role)
    {
        ArgumentException.ThrowIfNullOrEmpty(role);
        return Add(builder, EosSetup.ForProxy(role));
    }

    /// <summary>
    /// Encrypts the application's remoting, and accepts only actor systems that have the same key. Call it on every
    /// member of the cluster, also on those without Eos.
    /// </summary>
    /// <param name="builder">The application's actor system.</param>
    /// <param name="key">A random secret of at least 32 characters. Anyone who knows it can act as any user.</param>
    /// <exception cref="ConfigurationException">The key is too short.</exception>
    public static AkkaConfigurationBuilder WithEosRemotingKey(this AkkaConfigurationBuilder builder, string key)
    {
        ArgumentNullException.ThrowIfNull(builder);
        ArgumentNullException.ThrowIfNull(key);
        return builder.AddHocon(ApplicationRemoting.WithKey(key), HoconAddMode.Prepend);
    }

    /// <summary>
    /// Registers <see cref="IEosFiles"/> and an <see cref="EosClient"/> that act as root, for <see cref="WithEos"/> or
    /// <see cref="WithEosProxy"/>. Use <see cref="EosClient.As(GatewayProtocol.Claim)"/> to act as another user.
    /// Requests made before the node is ready wait for it.
    /// </summary>
    /// <param name="services">The application's services.</param>
    public static IServiceCollection AddEosClient(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.TryAddSingleton(provider =>
            provider.GetService<ActorSystem>() is { } system
            && system.Settings.Setup.Get<EosSetup>() is { HasValue: true } setup
                ? setup.Value.Connect(system)
                : throw new ConfigurationException(
                    "an EosClient needs endpoints, or an actor system with WithEos or WithEosProxy"
                )
        );
        return AddFiles(services, name: null);
    }

    /// <summary>
    /// Registers <see cref="IEosFiles"/> and an <see cref="EosClient"/> for an instance that runs in other processes.
    /// It neither needs nor changes an actor system of the application. Invalid options prevent the host from starting.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Sets the endpoints and credentials.</param>
    public static IServiceCollection AddEosClient(
        this IServiceCollection services,
        Action<EosClientOptions> configure
    ) => AddRemoteClient(services, name: null, configure);

    /// <summary>Registers a client whose options are read from the application's configuration.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="section">A section with the properties of <see cref="EosClientOptions"/>, and no other
    /// keys.</param>
    public static IServiceCollection AddEosClient(this IServiceCollection services, IConfiguration section) =>
        AddRemoteClient(services, name: null, BindTo(section));

    /// <summary>
    /// Registers a client under a name, for an application with several instances or tokens. Inject it as
    /// <c>[FromKeyedServices(name)] IEosFiles</c>.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The service key.</param>
    /// <param name="configure">Sets the endpoints and credentials.</param>
    public static IServiceCollection AddKeyedEosClient(
        this IServiceCollection services,
        string name,
        Action<EosClientOptions> configure
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return AddRemoteClient(services, name, configure);
    }

    /// <summary>Registers a client under a name, with options from the application's configuration.</summary>
    /// <param name="services">The application's services.</param>
    /// <param name="name">The service key.</param>
    /// <param name="section">A section with the properties of <see cref="EosClientOptions"/>.</param>
    public static IServiceCollection AddKeyedEosClient(
        this IServiceCollection services,
        string name,
        IConfiguration section
    ) => services.AddKeyedEosClient(name, BindTo(section));

    /// <summary>
    /// Adds a health check of the registered <see cref="EosClient"/>. It fails if no node responds within five seconds
    /// or the credentials are rejected. For an administrator, it is degraded while `eos health` reports a problem.
    /// </summary>
    /// <param name="builder">The application's health checks.</param>
    /// <param name="name">The name of the check.</param>
    /// <param name="failureStatus">The status of a failed check. The default is unhealthy.</param>
    /// <param name="tags">Tags by which checks are selected.</param>
    public static IHealthChecksBuilder AddEos(
        this IHealthChecksBuilder builder,
        string name = "eos",
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null
    ) => AddCheck(builder, clientName: null, name, failureStatus, tags);

    /// <summary>Adds the health check of <see cref="AddEos"/> for a named client, as <c>eos-NAME</c>.</summary>
    /// <param name="builder">The application's health checks.</param>
    /// <param name="clientName">The name of the client.</param>
    /// <param name="failureStatus">The status of a failed check. The default is unhealthy.</param>
    /// <param name="tags">Tags by which checks are selected.</param>
    public static IHealthChecksBuilder AddKeyedEos(
        this IHealthChecksBuilder builder,
        string clientName,
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null
    )
    {
        ArgumentException.ThrowIfNullOrEmpty(clientName);
        return AddCheck(builder, clientName, $"eos-{clientName}", failureStatus, tags);
    }

    private static IHealthChecksBuilder AddCheck(
        IHealthChecksBuilder builder,
        string? clientName,
        string name,
        HealthStatus? failureStatus,
        IEnumerable<string>? tags
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(
            new HealthCheckRegistration(
                name,
                provider => new EosHealthCheck(provider.GetEosClient(clientName)),
                failureStatus,
                tags
            )
        );
    }

    /// <param name="name">The service key, or null for the default client.</param>
    private static IServiceCollection AddRemoteClient(
        IServiceCollection services,
        string? name,
        Action<EosClientOptions> configure
    )
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(configure);
        services
            .AddOptions<EosClientOptions>(name)
            .Configure(configure)
            .PostConfigure(options => options.Validate())
            .ValidateOnStart();
        services.TryAddKeyedSingleton(name, (provider, _) =>
        {
            var options = name is null
                ? provider.GetRequiredService<IOptions<EosClientOptions>>().Value
                : provider.GetRequiredService<IOptionsMonitor<EosClientOptions>>().Get(name);
            var log = provider.GetService<ILogger<EosClient>>();
            Action<string>? warn = log is null ? null : text => log.LogWarning("Eos: {Problem}", text);
            var client = options.Connect(warn);
            client.Warned = warn;
            return client;
        });
        return AddFiles(services, name);
    }

    private static IServiceCollection AddFiles(IServiceCollection services, string? name)
    {
        services.TryAddKeyedSingleton(name, (provider, _) => provider.GetEosClient(name).Files);
        return services;
    }

    private static Action<EosClientOptions> BindTo(IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return options => section.Bind(options, binder => binder.ErrorOnUnknownConfiguration = true);
    }

    private static AkkaConfigurationBuilder Add(AkkaConfigurationBuilder builder, EosSetup setup)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Setups.OfType<EosSetup>().Any()
            ? throw new ConfigurationException(
                "WithEos or WithEosProxy is called twice: an actor system allows only one such call"
            )
            : builder.WithClustering().AddSetup(setup);
    }
}
