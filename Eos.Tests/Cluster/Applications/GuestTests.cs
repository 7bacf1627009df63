using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Eos.Client;
using Eos.Hosting;
using Eos.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Eos.Tests.Support.Application;

namespace Eos.Tests.Cluster;

/// <summary>
/// Checks that an embedded node does not interfere with the application's actor names, settings, startup or shutdown.
/// </summary>
public sealed class GuestTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private string Data => _folder.Of("data");

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(false, "service-requests-done service-stop before-cluster-shutdown")]
    [InlineData(true, "service-requests-done cluster-sharding-shutdown-region before-actor-system-terminate")]
    public async Task Eos_is_available_to_the_first_hosted_service_and_during_the_shutdown_phases(
        bool raft,
        string phases
    )
    {
        await using (var application = await StartAsync(Compose, services => services.AddHostedService<EarlyWriter>()))
        {
            Assert.IsType<HashedWheelTimerScheduler>(application.System.Scheduler); // Eos has not replaced it.
            var files = application.Files;
            foreach (var phase in phases.Split(' '))
                CoordinatedShutdown
                    .Get(application.System)
                    .AddTask(phase, "save", async () =>
                    {
                        await WriteTextAsync(files, $"/eos/dev/{phase}", phase);
                        return Akka.Done.Instance;
                    });
        }

        await using var again = await StartAsync(Compose);
        foreach (var name in phases.Split(' ').Append("early"))
            Assert.Equal(name, await ReadTextAsync(again.Files, $"/eos/dev/{name}"));

        void Compose(AkkaConfigurationBuilder akka)
        {
            foreach (var phase in phases.Split(' '))
                akka.AddHocon($"akka.coordinated-shutdown.phases.{phase}.timeout = 60s", HoconAddMode.Prepend);
            akka.WithEos(Data, eos =>
            {
                if (raft)
                    eos.UseRaft(voters: 1);
            });
        }
    }

    [Fact]
    public async Task The_actor_names_and_global_settings_of_the_application_do_not_conflict_with_Eos()
    {
        string[] actors =
        [
            "traffic",
            "mounts",
            "health-watch",
            "log",
            "master",
            "views",
            "instance",
            "upkeep",
            "fst-1",
        ];
        const string settings = """
            akka.cluster.sharding { role = other, remember-entities = on, use-lease = no-such-lease }
            akka.cluster.singleton { role = other, use-lease = no-such-lease }
            akka.persistence { journal.plugin = no-such-journal, snapshot-store.plugin = no-such-store }
            """;
        await using var application = await StartAsync(akka =>
            akka.WithEos(Data)
                .AddHocon(settings, HoconAddMode.Prepend)
                .WithActors(
                    (system, _) =>
                    {
                        Array.ForEach(actors, name => system.ActorOf(Props.Create<ApplicationActor>(), name));
                        StartRegion(system, "dir");
                    }
                )
        );

        await WriteTextAsync(application.Files, "/eos/dev/file", "hello");

        Assert.Equal("hello", await ReadTextAsync(application.Files, "/eos/dev/file"));
        Assert.Contains("data", await RunAsync(application.Files, "debug get"));
        var guardian = (ActorRefWithCell)((ExtendedActorSystem)application.System).Guardian;
        var names = guardian.Children.Select(child => child.Path.Name).Except(actors);
        Assert.Equal(["gateway"], names.Where(name => !Regex.IsMatch(name, @"^(eos-|\$|StreamSupervisor-\d)")));
    }

    [Fact]
    public async Task Conflicts_with_reserved_actor_and_shard_names_are_reported_in_one_error()
    {
        var shared = new SharedStores(
            "akka.persistence.journal.inmem",
            "akka.persistence.snapshot-store.inmem",
            new('k', 32)
        );

        var error = await RefusalAsync(akka =>
            akka.WithEos(Data, eos => eos.Shared = shared)
                .WithActors(
                    (system, _) =>
                    {
                        system.ActorOf(Props.Create<ApplicationActor>(), "gateway");
                        StartRegion(system, "dir");
                    }
                )
        );

        Assert.Contains("the application has the actor /user/gateway and the shard type 'dir', which Eos needs", error);
    }

    [Fact]
    public async Task Without_Akka_Hosting_a_node_starts_in_a_few_lines()
    {
        var dataFolder = Data;
        var settings = Akka.Configuration.ConfigurationFactory.ParseString("akka.loglevel = WARNING");

        var options = new EosOptions(dataFolder);
        var system = ActorSystem.Create("application", settings.WithFallback(EmbeddedNode.Configuration(options)));
        var node = await EmbeddedNode.StartAsync(system, options);
        await node.Client.Files.WriteAllTextAsync("/eos/dev/first", "hello");

        Assert.Equal("hello", await ReadTextAsync(node.Client, "/eos/dev/first"));
        await system.Terminate();
        var error = await Assert.ThrowsAsync<Kernel.EosException>(() => node.Client.StatAsync("/eos/dev"));
        Assert.Equal("the Eos node has stopped", error.Message);
    }

    private static void StartRegion(ActorSystem system, string type) =>
        ClusterSharding
            .Get(system)
            .Start(
                type,
                Props.Create<ApplicationActor>(),
                ClusterShardingSettings.Create(
                    EosNode.Configuration.GetConfig("akka.cluster.sharding"),
                    EosNode.Configuration.GetConfig("akka.cluster.singleton")
                ),
                HashCodeMessageExtractor.Create(1, message => $"{message}")
            );

    private sealed class ApplicationActor : ReceiveActor;

    private sealed class EarlyWriter(EosClient files) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => WriteTextAsync(files, "/eos/dev/early", "early");

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
