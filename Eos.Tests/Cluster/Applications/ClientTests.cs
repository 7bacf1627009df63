using System.Net;
using System.Net.Http.Headers;
using System.Reflection;
using Amazon.S3;
using Eos.Api;
using Eos.Client;
using Eos.Gateway;
using Eos.Hosting;
using Eos.Kernel;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using static Eos.Tests.Support.Application;

namespace Eos.Tests.Cluster;

/// <summary>Tests applications that use Eos only as a client.</summary>
[Collection(ApplicationsCollection.Name)]
public sealed class ClientTests(SharedInstance instance)
{
    private EosClient Files => instance.Files;

    [Fact]
    public async Task The_AWS_SDK_stores_a_file_with_the_endpoint_and_key_of_a_temporary_instance()
    {
        var eos = instance.Eos;
        var config = new AmazonS3Config
        {
            ServiceURL = eos.S3Endpoint.AbsoluteUri,
            ForcePathStyle = true,
            AuthenticationRegion = "us-east-1",
        };
        using var s3 = new AmazonS3Client(eos.S3AccessKey, eos.S3SecretKey, config);
        var letter = new Amazon.S3.Model.PutObjectRequest
        {
            BucketName = "letters",
            Key = "first",
            ContentBody = "hello",
        };

        await s3.PutBucketAsync("letters");
        await s3.PutObjectAsync(letter);

        Assert.Equal("hello", await Files.Files.ReadAllTextAsync("/eos/dev/s3/letters/first"));
    }

    [Fact]
    public async Task A_client_created_from_configuration_uses_its_token_and_is_healthy()
    {
        var path = $"{await instance.NewDirectoryAsync()}/file";
        using var host = await StartClientAsync(
            ("Endpoints:0", "http://127.0.0.1:1"),
            ("Endpoints:1", $"{instance.Eos.Endpoint}"),
            ("Token", $"{instance.Eos.Token}\r\n")
        );
        var client = host.Services.GetRequiredService<EosClient>();

        await WriteTextAsync(client, path, "hello");

        Assert.Equal("hello", await ReadTextAsync(client, path));
        await Assert.ThrowsAsync<EosException>(() => client.MakeDirectoryAsync("/eos/outside"));
        Assert.Equal(HealthStatus.Healthy, (await CheckAsync(host)).Status);
    }

    [Fact]
    public async Task The_health_check_fails_for_an_invalid_token_or_an_unreachable_node()
    {
        using var forged = await StartClientAsync(
            ("Endpoints:0", $"{instance.Eos.Endpoint}"),
            ("Token", "zteos64:AAAA")
        );
        using var alone = await StartClientAsync(("Endpoints:0", "http://127.0.0.1:1"));

        var results = await Task.WhenAll(CheckAsync(forged), CheckAsync(alone));

        Assert.All(results, result => Assert.Equal(HealthStatus.Unhealthy, result.Status));
        Assert.Contains("token", results[0].Description);
        Assert.Equal("no Eos node responds", results[1].Description);
        var provider = new EosFileProvider(forged.Services.GetRequiredService<EosClient>(), "/eos/dev");
        Assert.Throws<EosException>(() => provider.GetFileInfo("file"));
    }

    [Theory]
    [InlineData("Token", "x", "needs at least one address")]
    [InlineData("Endpoints:0", "host:8000", "must have the form")]
    [InlineData("Endpoints:0", "akka.tcp://host:2552", "need a Keytab")]
    [InlineData("Endpoint", "http://host", "'Endpoint'")]
    public async Task Invalid_options_prevent_the_host_from_starting(string key, string value, string error) =>
        Assert.Contains(error, (await Assert.ThrowsAnyAsync<Exception>(() => StartClientAsync((key, value)))).Message);

    [Fact]
    public async Task A_client_recovers_after_its_only_endpoint_rejects_the_connection()
    {
        using var notFound = Web(_ => { });
        await notFound.StartAsync();
        var endpoint = new Uri(notFound.Urls.Single());
        await using var client = EosClient.Connect(new EosClientOptions { Endpoints = [endpoint] });
        Assert.Contains("HTTP 404", (await Assert.ThrowsAsync<EosException>(() => client.VersionAsync())).Message);

        await notFound.StopAsync();
        await using var eos = await TemporaryInstance.StartAsync(options => options.HttpPort = endpoint.Port);
        await RunAsync(eos.Client, "vid anonymous on"); // The client is older than any token.

        await Eventually.Is(() => client.StatAsync("/eos/dev"), entry => entry.Name == "dev", "the client is back");
    }

    [Fact]
    public async Task Disposing_a_derived_client_leaves_the_others_working()
    {
        var path = $"{await instance.NewDirectoryAsync()}/file";
        var other = Files.As(Files.Claim);
        await WriteTextAsync(other, path, "one");

        foreach (var derived in new[] { Files.As(Files.Claim), Files.WithoutTimeout(), other.WithoutWorkflows() })
            await derived.DisposeAsync();

        await WriteTextAsync(Files, path, "two");
        Assert.Equal("two", await ReadTextAsync(other, path));
    }

    [Fact]
    public async Task Every_null_argument_throws_before_a_request_is_sent()
    {
        await using var client = EosClient.Connect(new EosClientOptions { Endpoints = [new("http://127.0.0.1:1")] });
        const BindingFlags own =
            BindingFlags.Public | BindingFlags.Instance | BindingFlags.Static | BindingFlags.DeclaredOnly;
        Type[] types = [typeof(EosClient), typeof(EosStreams), typeof(EosAkkaStreams)];
        var nullability = new NullabilityInfoContext();
        var required =
            from method in types.SelectMany(type => type.GetMethods(own))
            from parameter in method.GetParameters()
            where
                !parameter.ParameterType.IsValueType
                && nullability.Create(parameter).WriteState == NullabilityState.NotNull
            select (method, parameter);

        Assert.True(required.Count() > 70);
        Assert.All(required, call =>
        {
            object?[] arguments =
            [
                .. call.method.GetParameters().Select(p => p == call.parameter ? null : ExampleOf(p.ParameterType)),
            ];
            Exception? error;
            try
            {
                error = (call.method.Invoke(client, arguments) as Task)?.Exception?.InnerException;
            }
            catch (TargetInvocationException thrown)
            {
                error = thrown.InnerException;
            }
            Assert.IsType<ArgumentNullException>(error);
        });

        object? ExampleOf(Type type)
        {
            object[] examples =
            [
                "/eos/dev",
                client,
                client.Claim,
                Stream.Null,
                new PutOptions(),
                OpenIntent.Create,
                new GatewayProtocol.FindQuery(),
                Array.Empty<string>(),
                new Dictionary<string, string>(),
            ];
            return examples.FirstOrDefault(type.IsInstanceOfType)
                ?? (type.IsValueType ? Activator.CreateInstance(type) : null);
        }
    }

    [Fact]
    public async Task Static_files_support_ranges_and_ETags_and_are_confined_to_their_directory()
    {
        var top = await instance.NewDirectoryAsync();
        var bytes = SharedInstance.Bytes(1 << 20);
        await Files.MakeDirectoryAsync($"{top}/site/sub", parents: true);
        await Files.SetAttributesAsync($"{top}/site", [new("sys.versioning", "5")]);
        await WriteTextAsync(Files, $"{top}/secret.txt", "secret");
        await WriteTextAsync(Files, $"{top}/site/a b.txt", "earlier");
        await Files.PutAsync($"{top}/site/a b.txt", new MemoryStream(bytes));
        await Files.LinkAsync($"{top}/site/inside.txt", "a b.txt");
        await Files.LinkAsync($"{top}/site/outside.txt", "../secret.txt");
        await Files.LinkAsync($"{top}/site/up", "..");
        await Files.LinkAsync($"{top}/current", "site");
        var provider = new EosFileProvider(Files, $"{top}/current/");
        using var web = Web(app => app.UseStaticFiles(new StaticFileOptions { FileProvider = provider }));
        await web.StartAsync();
        using var http = DirectHttp.Client(Eventually.Timeout);

        using var whole = await GetAsync("a%20b.txt", _ => { });
        using var part = await GetAsync("inside.txt", headers => headers.Range = new(700_000, 700_099));
        using var known = await GetAsync("a%20b.txt", headers => headers.IfNoneMatch.Add(whole.Headers.ETag!));
        Assert.True((await whole.Content.ReadAsByteArrayAsync()).SequenceEqual(bytes));
        Assert.Equal(bytes[700_000..700_100], await part.Content.ReadAsByteArrayAsync());
        Assert.Equal(HttpStatusCode.NotModified, known.StatusCode);

        var version = await Files.ListAsync($"{top}/site/.sys.v#.a b.txt").SingleAsync();
        string[] hidden =
        [
            "outside.txt",
            "up/secret.txt",
            "../secret.txt",
            $".sys.v#.a b.txt/{version.Name}",
            "sub",
            "no",
            "a\0",
        ];
        Assert.All(hidden, path => Assert.False(provider.GetFileInfo(path).Exists, path));
        Assert.Equal(["a b.txt", "inside.txt", "sub"], provider.GetDirectoryContents("/").Select(entry => entry.Name));

        var earlier = provider.GetFileInfo("a b.txt");
        await WriteTextAsync(Files, $"{top}/site/a b.txt", "later");
        Assert.Equal(bytes.Length, earlier.CreateReadStream().Length);
        var listed = provider.GetDirectoryContents("/").First();
        await WriteTextAsync(Files, $"{top}/site/a b.txt", "still later");
        Assert.Equal(Errno.Stale, Assert.Throws<EosException>(listed.CreateReadStream).Why);

        Task<HttpResponseMessage> GetAsync(string path, Action<HttpRequestHeaders> prepare)
        {
            var request = new HttpRequestMessage(HttpMethod.Get, $"{web.Urls.Single()}/{path}");
            prepare(request.Headers);
            return http.SendAsync(request);
        }
    }

    [Fact]
    public async Task The_file_provider_serves_a_hard_link_to_a_file_outside_its_root()
    {
        var top = await instance.NewDirectoryAsync();
        await Files.MakeDirectoryAsync($"{top}/site");
        await WriteTextAsync(Files, $"{top}/first", "text");
        await Files.AskAsync<GatewayProtocol.Done>(
            head => new MountProtocol.MakeHardLink(head, $"{top}/first", $"{top}/site/second"),
            default
        );

        using var reader = new StreamReader(
            new EosFileProvider(Files, $"{top}/site").GetFileInfo("second").CreateReadStream()
        );

        Assert.Equal("text", await reader.ReadToEndAsync());
        await Files.LinkAsync($"{top}/site/link", "../first");
        Assert.False(new EosFileProvider(Files, $"{top}/site").GetFileInfo("link").Exists);
    }

    private static WebApplication Web(Action<WebApplication> configure)
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var app = builder.Build();
        configure(app);
        return app;
    }

    private static async Task<IHost> StartClientAsync(params (string Key, string Value)[] settings)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(null);
        builder.Configuration.AddInMemoryCollection(
            settings.Select(s => KeyValuePair.Create($"Eos:{s.Key}", (string?)s.Value))
        );
        builder.Services.AddEosClient(builder.Configuration.GetSection("Eos"));
        builder.Services.AddHealthChecks().AddEos();
        var host = builder.Build();
        await host.StartAsync();
        return host;
    }

    private static async Task<HealthReportEntry> CheckAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["eos"];
}
