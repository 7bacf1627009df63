using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Eos.Client;
using Eos.Gateway;
using Eos.Hosting;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using static Eos.Tests.Cluster.SharedInstance;

namespace Eos.Tests.Cluster;

/// <summary>Tests how a client fits into an application: options, services, logging and threads.</summary>
[Collection(ApplicationsCollection.Name)]
public sealed class ClientSetupTests(SharedInstance instance)
{
    [Fact]
    public async Task Named_clients_have_their_own_options_and_the_provider_is_disposed_synchronously()
    {
        var path = $"{await instance.NewDirectoryAsync()}/file";
        var section = new ConfigurationBuilder()
            .AddInMemoryCollection([new("Endpoints:0", $"{instance.Eos.Endpoint}"), new("Token", "zteos64:AAAA")])
            .Build();
        var services = new ServiceCollection().AddLogging();
        services.AddEosClient(eos => eos.Endpoints = [instance.Eos.Endpoint]);
        services.AddKeyedEosClient("good", Configure).AddKeyedEosClient("bad", section);
        services.AddHealthChecks().AddKeyedEos("good").AddKeyedEos("bad");
        var provider = services.BuildServiceProvider();
        var good = provider.GetRequiredKeyedService<IEosFiles>("good");

        await good.WriteAllTextAsync(path, "text");

        await Assert.ThrowsAsync<UnauthorizedAccessException>(() =>
            provider.GetRequiredService<IEosFiles>().DeleteFileAsync(path)
        );
        var health = (await provider.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries;
        Assert.Equal(HealthStatus.Healthy, health["eos-good"].Status);
        Assert.Equal(HealthStatus.Unhealthy, health["eos-bad"].Status);
        provider.Dispose();
        await Assert.ThrowsAsync<IOException>(() => good.FileExistsAsync(path));
    }

    [Fact]
    public async Task Disposing_a_written_stream_without_a_commit_logs_one_warning()
    {
        var path = $"{await instance.NewDirectoryAsync()}/file";
        var log = new WarningLog();
        using var provider = new ServiceCollection()
            .AddSingleton<ILogger<EosClient>>(log)
            .AddEosClient(Configure)
            .BuildServiceProvider();
        var client = provider.GetRequiredService<EosClient>();

        await using (var committed = await client.CreateAsync(path))
        {
            committed.Write("old"u8);
            await committed.CommitAsync();
        }
        await using (var forgotten = await client.CreateAsync(path))
        await using (var writer = new StreamWriter(forgotten))
            await writer.WriteAsync("newer");

        Assert.Contains($"{path}: 5 written bytes were discarded", Assert.Single(log.Warnings));
        Assert.Equal("old", await client.Files.ReadAllTextAsync(path));
    }

    [Fact]
    public async Task A_token_provider_is_asked_for_each_request_and_serves_no_other_user()
    {
        var path = $"{await instance.NewDirectoryAsync()}/file";
        var options = instance.Options();
        var token = "zteos64:AAAA";
        options.TokenProvider = _ => Task.FromResult(token);
        Assert.Contains("not both", Assert.Throws<ArgumentException>(() => EosClient.Connect(options)).Message);
        options.Token = null;
        using var client = EosClient.Connect(options);
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => client.Files.WriteAllTextAsync(path, "text"));

        token = $"{instance.Eos.Token}\n";
        await client.Files.WriteAllTextAsync(path, "text");

        await Assert.ThrowsAsync<UnauthorizedAccessException>(() =>
            client.As(GatewayProtocol.Claim.Nobody).Files.DeleteFileAsync(path)
        );
        token = "";
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => client.Files.FileExistsAsync(path));
    }

    [Fact]
    public async Task An_HTTPS_endpoint_is_trusted_only_with_its_certificate_authority()
    {
        using var folder = new TemporaryFolder();
        var (certificate, authority) = OwnCertificate.Write(folder);
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, 0, port =>
                {
                    port.UseHttps(X509CertificateLoader.LoadPkcs12FromFile(certificate, OwnCertificate.Password));
                    port.Run(async connection =>
                    {
                        using var node = new TcpClient("127.0.0.1", instance.Eos.Endpoint.Port);
                        await Task.WhenAny(
                            connection.Transport.Input.CopyToAsync(node.GetStream()),
                            node.GetStream().CopyToAsync(connection.Transport.Output.AsStream())
                        );
                    });
                }));
        await using var tls = builder.Build();
        await tls.StartAsync();
        var options = instance.Options();
        options.Endpoints = [new($"https://localhost:{new Uri(tls.Urls.Single()).Port}")];

        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => ExistsAsync(null));
        await Assert.ThrowsAsync<UnauthorizedAccessException>(() =>
            ExistsAsync(OwnCertificate.Write(folder, "other").Pem)
        );
        Assert.True(await ExistsAsync(authority));
        Assert.Contains(
            "PEM format",
            (await Assert.ThrowsAsync<ArgumentException>(() => ExistsAsync(certificate))).Message
        );
        Assert.Contains(
            "cannot be read",
            (await Assert.ThrowsAsync<ArgumentException>(() => ExistsAsync(folder.Of("none")))).Message
        );

        async Task<bool> ExistsAsync(string? file)
        {
            options.CertificateAuthority = file;
            await using var client = EosClient.Connect(options);
            return await client.Files.DirectoryExistsAsync("/eos/dev");
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Waiting_for_calls_on_a_UI_thread_does_not_deadlock(bool isRemote)
    {
        var top = await instance.NewDirectoryAsync();
        var path = $"{top}/file";
        var bytes = Bytes(3 << 20);
        var client = isRemote ? EosClient.Connect(instance.Options()) : instance.Files.WithoutTimeout();
        var files = client.Files;
        Stream input = null!;
        UploadStream output = null!;
        OpenedFile opened = null!;
        Func<Task>[] calls =
        [
            () => files.CreateAsync(path, async stream => await stream.WriteAsync(bytes)),
            () => files.ReadAllTextAsync(path),
            () => files.CopyAsync(path, $"{top}/copy"),
            () => files.MoveAsync($"{top}/copy", $"{top}/moved"),
            () => files.FileExistsAsync(path),
            () => files.GetAttributesAsync(path),
            () => ReadAllAsync(files.EnumerateAsync(top, SearchOption.AllDirectories)),
            () => files.OpenReadAsync(path).ContinueWith(open => input = open.Result, TaskScheduler.Default),
            () => input.CopyToAsync(Stream.Null),
            () => client.PutAsync(path, new MemoryStream(bytes)),
            () => client.GetAsync(path, Stream.Null),
            () => client.StatAsync(path),
            () => client.AttributesAsync(path),
            () => ReadAllAsync(client.ListAsync(top)),
            () => client.FindAsync(top, new GatewayProtocol.FindQuery(), _ => ValueTask.CompletedTask),
            () => client.CreateAsync(path).ContinueWith(open => output = open.Result, TaskScheduler.Default),
            () => output.WriteAsync(bytes).AsTask(),
            () => output.CommitAsync(),
            () =>
                client
                    .OpenAsync($"{top}/new", OpenIntent.Create)
                    .ContinueWith(open => opened = open.Result, TaskScheduler.Default),
            () => opened.WriteAsync(bytes, 0),
            () => opened.SyncAsync(),
            () => opened.DisposeAsync().AsTask(),
            () => files.DeleteDirectoryAsync(top, recursive: true),
            () => client.DisposeAsync().AsTask(),
        ];

        await Task.Factory.StartNew(
            () =>
            {
                var ui = new BlockedContext();
                SynchronizationContext.SetSynchronizationContext(ui);
                foreach (var (index, call) in calls.Index())
                {
                    Assert.True(call().Wait(Eventually.Timeout), $"call {index} hangs");
                    Assert.Same(ui, SynchronizationContext.Current);
                }
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    /// <summary>Unlike LINQ's ToListAsync, this loop does not itself return to the caller's context.</summary>
    private static async Task ReadAllAsync<T>(IAsyncEnumerable<T> items)
        where T : class
    {
        await foreach (var item in items.ConfigureAwait(false))
            Assert.NotNull(item);
    }

    private void Configure(EosClientOptions options)
    {
        options.Endpoints = [instance.Eos.Endpoint];
        options.Token = instance.Eos.Token;
    }

    /// <summary>The context of a UI thread that is waiting, and so runs nothing.</summary>
    private sealed class BlockedContext : SynchronizationContext
    {
        public override void Post(SendOrPostCallback d, object? state) { }
    }

    private sealed class WarningLog : ILogger<EosClient>
    {
        public ConcurrentQueue<string> Warnings { get; } = new();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (IsEnabled(logLevel))
                Warnings.Enqueue(formatter(state, exception));
        }
    }
}
