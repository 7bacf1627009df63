using System.Net;
using System.Net.Http.Headers;
using Eos.Client;
using Eos.Hosting;
using Eos.Kernel;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using static Eos.Tests.Cluster.SharedInstance;

namespace Eos.Tests.Cluster;

/// <summary>Serves one directory at /mapped by MapEosFiles, and at /provided by the static file middleware.</summary>
[Collection(ApplicationsCollection.Name)]
public sealed class ServedFilesTests(SharedInstance instance) : IAsyncLifetime
{
    private readonly HttpClient _http = DirectHttp.Client(Eventually.Timeout);
    private WebApplication _web = null!;
    private string _site = "";

    private IEosFiles Files => instance.Files.Files;

    public async Task InitializeAsync()
    {
        _site = $"{await instance.NewDirectoryAsync()}/site";
        await Files.CreateDirectoryAsync($"{_site}/sub");
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        builder
            .Services.AddRouting()
            .AddEosClient(eos =>
            {
                eos.Endpoints = [instance.Eos.Endpoint];
                eos.Token = instance.Eos.Token;
            });
        builder.Services.AddKeyedEosClient("offline", eos =>
        {
            eos.Endpoints = [new("http://127.0.0.1:1")];
            eos.Timeout = TimeSpan.FromMilliseconds(50);
        });
        _web = builder.Build();
        var provider = new EosFileProvider(_web.Services.GetRequiredService<EosClient>(), _site);
        _web.Use(
            (http, next) =>
            {
                if (http.Request.Query.TryGetValue("policy", out var policy))
                    http.Response.Headers.ContentSecurityPolicy = policy;
                return next(http);
            }
        );
        _web.UseStaticFiles(new StaticFileOptions { RequestPath = "/provided", FileProvider = provider });
        _web.MapEosFiles("/mapped", _site);
        _web.MapEosFiles("/offline/", _site, "offline");
        await _web.StartAsync();
        _http.BaseAddress = new Uri(_web.Urls.Single());
    }

    public async Task DisposeAsync()
    {
        _http.Dispose();
        await _web.DisposeAsync();
    }

    [Fact]
    public async Task The_endpoint_supports_ranges_ETags_and_HEAD()
    {
        const string url = "/mapped/sub/a%20b.html";
        var bytes = Bytes(1 << 20);
        await Files.WriteAllBytesAsync($"{_site}/sub/a b.html", bytes);

        using var whole = await _http.GetAsync(url);
        using var head = await _http.SendAsync(new HttpRequestMessage(HttpMethod.Head, url));
        using var part = await GetAsync(url, headers => headers.Range = new(700_000, 700_099));
        using var beyond = await GetAsync(url, headers => headers.Range = new(2_000_000, null));
        using var known = await GetAsync(url, headers => headers.IfNoneMatch.Add(whole.Headers.ETag!));

        Assert.True((await whole.Content.ReadAsByteArrayAsync()).SequenceEqual(bytes));
        Assert.Equal("text/html", whole.Content.Headers.ContentType?.MediaType);
        Assert.Equal(["sandbox"], whole.Headers.GetValues("Content-Security-Policy"));
        Assert.Equal(bytes.Length, head.Content.Headers.ContentLength);
        Assert.Equal(bytes[700_000..700_100], await part.Content.ReadAsByteArrayAsync());
        Assert.Equal(HttpStatusCode.RequestedRangeNotSatisfiable, beyond.StatusCode);
        Assert.Equal(HttpStatusCode.NotModified, known.StatusCode);

        await Files.WriteAllBytesAsync($"{_site}/sub/a b.html", Bytes(bytes.Length, seed: 2));
        using var resumed = await GetAsync(url, headers =>
        {
            headers.Range = new(700_000, null);
            headers.IfRange = new(whole.Headers.ETag!);
        });
        Assert.Equal(HttpStatusCode.OK, resumed.StatusCode);
        Assert.NotEqual(whole.Headers.ETag, resumed.Headers.ETag);
    }

    [Fact]
    public async Task The_endpoint_answers_404_outside_its_files_and_503_without_a_node()
    {
        await Files.SetAttributeAsync(_site, "sys.versioning", "5");
        foreach (var path in new[] { $"{_site}/a", $"{_site}/a", $"{_site}-secret" })
            await Files.WriteAllTextAsync(path, "text");
        await instance.Files.LinkAsync($"{_site}/outside", "../site-secret");
        var version = await instance.Files.ListAsync($"{_site}/.sys.v#.a").SingleAsync();

        foreach (
            var path in new[] { "", "no", "sub", "a/b", "outside", "..%2Fsite-secret", $".sys.v%23.a/{version.Name}" }
        )
            Assert.Equal(HttpStatusCode.NotFound, (await _http.GetAsync($"/mapped/{path}")).StatusCode);
        Assert.Equal("text", await _http.GetStringAsync("/mapped/a"));
        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await _http.GetAsync("/offline/a")).StatusCode);
    }

    [Theory]
    [InlineData("img-src sandbox.example.org", "img-src sandbox.example.org|sandbox")]
    [InlineData("img-src *; sandbox allow-scripts", "img-src *; sandbox allow-scripts")]
    public async Task Only_a_policy_with_its_own_sandbox_replaces_the_default_one(string policy, string sent)
    {
        await Files.WriteAllTextAsync($"{_site}/a.html", "text");

        using var response = await _http.GetAsync($"/mapped/a.html?policy={Uri.EscapeDataString(policy)}");

        Assert.Equal(sent, string.Join('|', response.Headers.GetValues("Content-Security-Policy")));
    }

    [Theory]
    [InlineData("mapped")]
    [InlineData("provided")]
    public async Task Dot_files_are_hidden_and_dot_directories_are_served(string way)
    {
        await Files.CreateDirectoryAsync($"{_site}/.well-known");
        await Files.WriteAllTextAsync($"{_site}/.well-known/a.txt", "text");
        await Files.WriteAllTextAsync($"{_site}/sub/.env.txt", "secret");

        Assert.Equal("text", await _http.GetStringAsync($"/{way}/.well-known/a.txt"));
        Assert.Equal(HttpStatusCode.NotFound, (await _http.GetAsync($"/{way}/sub/.env.txt")).StatusCode);
        Assert.Empty(new EosFileProvider(instance.Files, _site).GetDirectoryContents("sub"));
    }

    [Fact]
    public async Task Deleted_files_are_served_only_from_a_root_among_them()
    {
        var eos = instance.Files;
        await Files.CreateDirectoryAsync($"{_site}/sub/.snap");
        await Files.WriteAllTextAsync($"{_site}/sub/.snap/real", "text");
        await Files.WriteAllTextAsync($"{_site}/gone.txt", "text");
        await eos.LinkAsync($"{_site}/link.txt", ".snap/s/gone.txt");
        await eos.AdministerAsync("tree", "add", [_site]);
        await AwaitReadyAsync("tree");
        await eos.AdministerAsync("snapshot", "enable", [_site]);
        await AwaitReadyAsync("snapshot");
        await eos.AdministerAsync("snapshot", "create", [_site, "s"]);
        await Files.DeleteFileAsync($"{_site}/gone.txt");
        await Eventually.True(
            () => new EosFileProvider(eos, $"{_site}/.snap/s").GetFileInfo("gone.txt").Exists,
            "the snapshot is served"
        );

        foreach (var way in new[] { "mapped", "provided" })
        foreach (var path in new[] { ".snap/s/gone.txt", "link.txt" })
            Assert.Equal(HttpStatusCode.NotFound, (await _http.GetAsync($"/{way}/{path}")).StatusCode);
        Assert.Equal("text", await _http.GetStringAsync("/mapped/sub/.snap/real"));
        Assert.False(new EosFileProvider(eos, _site).GetDirectoryContents(".snap").Exists);
        Assert.False(new EosFileProvider(eos, "/eos/dev").GetDirectoryContents("proc/snapshots").Exists);
        Assert.True(new EosFileProvider(eos, "/eos/dev/proc").GetDirectoryContents("snapshots").Exists);

        Task AwaitReadyAsync(string noun) =>
            Eventually.Is(
                () => eos.AdministerAsync(noun, "ls", [_site]),
                report => report.Records[0]["state"] == "ready",
                $"the {noun} is ready"
            );
    }

    [Theory]
    [InlineData("mapped", 1000)]
    [InlineData("mapped", 200_000)]
    [InlineData("provided", 1000)]
    public async Task A_file_that_is_being_replaced_is_served_whole(string way, int size)
    {
        await WriteAsync(0);
        var writer = Task.Run(async () =>
        {
            for (var version = 1; version <= 30; version++)
                await WriteAsync(version);
        });

        while (!writer.IsCompleted)
        {
            var served = await _http.GetByteArrayAsync($"/{way}/a.png");
            Assert.True(served.SequenceEqual(Bytes(served.Length, seed: served.Length - size)));
        }
        await writer;

        Task WriteAsync(int version) => Files.WriteAllBytesAsync($"{_site}/a.png", Bytes(size + version, version));
    }

    [Fact]
    public async Task Blocked_calls_of_the_provider_raise_the_thread_pool_minimum_until_they_return()
    {
        const int calls = 60;
        await Files.WriteAllTextAsync($"{_site}/a.png", "picture");
        var blocked = 0;
        var allBlocked = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        var options = instance.Options();
        options.Token = null;
        options.TokenProvider = async _ =>
        {
            if (Interlocked.Increment(ref blocked) == calls)
                allBlocked.SetResult(MinThreads());
            await allBlocked.Task;
            return instance.Eos.Token;
        };
        await using var client = EosClient.Connect(options);
        var provider = new EosFileProvider(client, _site);

        var files = await Task.WhenAll(
            Enumerable.Range(0, calls).Select(_ => Task.Run(() => provider.GetFileInfo("a.png")))
        );

        Assert.All(files, file => Assert.Equal(7, file.Length));
        Assert.InRange(await allBlocked.Task - MinThreads(), calls / 2, calls * 2);

        static int MinThreads()
        {
            ThreadPool.GetMinThreads(out var workers, out _);
            return workers;
        }
    }

    private Task<HttpResponseMessage> GetAsync(string url, Action<HttpRequestHeaders> prepare)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, url);
        prepare(request.Headers);
        return _http.SendAsync(request);
    }
}
