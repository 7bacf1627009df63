using System.Text;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Eos.Client;
using Eos.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Eos.Tests.Support;

/// <summary>An in-process application with Akka.Hosting and an Eos client.</summary>
internal sealed class Application(IHost host) : IAsyncDisposable
{
    /// <summary>Relaxed timeouts that nodes can meet on a busy machine.</summary>
    private const string Settings = """
        akka.loglevel = WARNING
        akka.cluster.failure-detector.acceptable-heartbeat-pause = 30s
        eos { raft.timeouts = relaxed, journal.session.duration = 15s, formation.isolation = 40s, master.lease = 30s }
        """;

    private const string RemotingKey = "the key that the members of a test share";

    private bool _isStopped;

    public IServiceProvider Services => host.Services;

    public ActorSystem System => Services.GetRequiredService<ActorSystem>();

    public EosClient Files => Services.GetRequiredService<EosClient>();

    /// <param name="first">Registers services before Akka.NET's.</param>
    public static async Task<Application> StartAsync(
        Action<AkkaConfigurationBuilder> compose,
        Action<IServiceCollection>? first = null
    )
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        first?.Invoke(builder.Services);
        builder.Services.AddAkka("application", akka => compose(akka.AddHocon(Settings, HoconAddMode.Prepend)));
        builder.Services.AddEosClient();
        var host = builder.Build();
        try
        {
            await host.StartAsync();
            return new Application(host);
        }
        catch
        {
            host.Dispose();
            throw;
        }
    }

    /// <summary>Asserts that an application fails to start or to reach Eos, and returns the error text.</summary>
    public static async Task<string> RefusalAsync(Action<AkkaConfigurationBuilder> compose) =>
        (
            await Assert.ThrowsAnyAsync<Exception>(async () =>
            {
                await using var application = await StartAsync(compose);
                await application.Files.StatAsync("/eos");
            })
        ).ToString();

    /// <summary>Gives an application the remoting key, without which no other can join it.</summary>
    public static AkkaConfigurationBuilder Joinable(AkkaConfigurationBuilder akka) =>
        akka.WithEosRemotingKey(RemotingKey);

    public static AkkaConfigurationBuilder Join(AkkaConfigurationBuilder akka, Application other, params string[] roles)
    {
        var seed = Akka.Cluster.Cluster.Get(other.System).SelfAddress;
        return Joinable(akka).WithClustering(new ClusterOptions { SeedNodes = [seed.ToString()], Roles = roles });
    }

    public static Task<Stored> WriteTextAsync(EosClient files, string path, string text) =>
        files.PutAsync(path, new MemoryStream(Encoding.UTF8.GetBytes(text)));

    public static async Task<string> ReadTextAsync(EosClient files, string path)
    {
        using var reader = new StreamReader(await files.OpenReadAsync(path, CancellationToken.None));
        return await reader.ReadToEndAsync();
    }

    /// <summary>Runs an <c>eos</c> command, asserts that it succeeds, and returns its output.</summary>
    public static async Task<string> RunAsync(EosClient files, string command)
    {
        using var output = new StringWriter();
        var errno = await Cli.CommandService.RunAsync(files, command.Split(' '), "", output, output, default);
        Assert.True(errno == 0, $"{command}: {output}");
        return output.ToString().Trim();
    }

    /// <summary>
    /// Runs an embedded node without signal handling. Prints a line when ready; ends when its input closes.
    /// </summary>
    public static async Task RunWithoutHostAsync(string folder)
    {
        var options = new EosOptions(folder) { HttpPort = 0 };
        options.UseRaft(voters: 1);
        var own = ConfigurationFactory.ParseString(
            $"{Settings}\nakka {{ loglevel = OFF, coordinated-shutdown.run-by-clr-shutdown-hook = off }}"
        );
        await EmbeddedNode.StartAsync(
            ActorSystem.Create("application", own.WithFallback(EmbeddedNode.Configuration(options))),
            options
        );
        Console.WriteLine("serves");
        await Console.In.ReadToEndAsync();
    }

    public async ValueTask DisposeAsync()
    {
        if (_isStopped)
            return;
        _isStopped = true;
        await host.StopAsync();
        host.Dispose();
    }
}
