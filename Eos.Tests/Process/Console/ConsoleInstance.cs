using System.Collections.Concurrent;
using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Eos.Kernel;
using Eos.Tests.Support;
using PuppeteerSharp;

namespace Eos.Tests.Processes;

[CollectionDefinition(Name)]
public sealed class ConsoleCollection : ICollectionFixture<ConsoleInstance>
{
    public const string Name = "console";
}

/// <summary>
/// Three nodes, a collector for their traces, and one browser. Tests must leave the instance healthy, and no file
/// with three replicas, which would keep every disk from being drained.
/// </summary>
public sealed class ConsoleInstance : IAsyncLifetime
{
    /// <summary>A user that exists on every Debian system, with a group of the same name.</summary>
    public const string User = "games";

    private readonly Lazy<Task<IBrowser>> _browser = new(Chromium.StartAsync);
    private WebServer _collector = null!;

    internal EosNodes Nodes { get; private set; } = null!;

    /// <summary>The OTLP request bodies that the nodes have sent.</summary>
    internal ConcurrentQueue<byte[]> Traces { get; } = new();

    public async Task InitializeAsync()
    {
        _collector = await WebServer.StartAsync();
        _collector.Pages["/v1/traces"] = async http =>
        {
            using var body = new MemoryStream();
            await http.Request.Body.CopyToAsync(body);
            Traces.Enqueue(body.ToArray());
        };
        string[] settings =
        [
            $"eos.traces.endpoint={_collector.Url}/v1/traces",
            "eos.traces.ratio=0",
            "eos.services.interval=500ms",
            "eos.views.offline-after=8s",
        ];
        Nodes = await EosNodes.StartedOnFixedPortsAsync(3, [.. settings.SelectMany(one => new[] { "--set", one })]);
    }

    public async Task DisposeAsync()
    {
        if (_browser is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
            await (await _browser.Value).DisposeAsync();
        if (Nodes is not null)
            await Nodes.DisposeAsync();
        await _collector.DisposeAsync();
    }

    internal string Origin(int node = 0) => $"http://{Nodes[node].Status.Http}";

    /// <summary>Runs a command as root, asserts that it succeeds, and returns its output.</summary>
    internal async Task<string> EosAsync(params string[] args)
    {
        var outcome = await Nodes[0].CliAsync(args);
        Assert.True(outcome.Code == 0, $"{string.Join(' ', args)}: {outcome.Error}");
        return outcome.Output.Trim();
    }

    internal async Task StoreAsync(string path, string text = "text")
    {
        using var http = new HttpFiles();
        var escaped = string.Join('/', path.Split('/').Select(Uri.EscapeDataString));
        await Eventually.Is(
            () => http.PutAsync(Nodes[0].Status.Http, escaped, System.Text.Encoding.UTF8.GetBytes(text)),
            answer => answer.Status == HttpStatusCode.Created,
            $"{path} is stored"
        );
    }

    internal Task<string> LinkAsync(string user = "root", string? origin = null) =>
        EosAsync("-r", user, user, "console", "--url", origin ?? Origin());

    internal async Task<BrowserTab> OpenAsync(string url) => await BrowserTab.OpenAsync(await _browser.Value, url);

    /// <summary>Opens a browser tab and logs in with a link from <c>eos console</c>.</summary>
    internal async Task<BrowserTab> LogInAsync(string user = "root", string? origin = null)
    {
        var tab = await OpenAsync(await LinkAsync(user, origin));
        await tab.SeesAsync(user, "#caller");
        return tab;
    }

    /// <summary>Creates an API client and logs in with a link from <c>eos console</c>.</summary>
    internal async Task<ConsoleClient> ClientAsync(string user = "root")
    {
        var client = new ConsoleClient(Origin());
        var code = (await LinkAsync(user)).Split("#login=")[1];
        Assert.Equal(HttpStatusCode.OK, (await client.PostAsync("session/login", new { code })).Status);
        return client;
    }
}

internal sealed record ConsoleAnswer(HttpStatusCode Status, JsonNode Body)
{
    public JsonArray Records => Body["records"]!.AsArray();

    public override string ToString() => $"{(int)Status} {Body.ToJsonString()}";
}

/// <summary>Calls the console's routes and keeps the session cookie.</summary>
internal sealed class ConsoleClient(string origin, SocketsHttpHandler handler) : IDisposable
{
    public ConsoleClient(string origin)
        : this(origin, DirectHttp.Handler(Eventually.Timeout)) { }

    public HttpClient Http { get; } = With(handler, origin);

    public CookieContainer Cookies => handler.CookieContainer;

    public async Task<ConsoleAnswer> GetAsync(string route) => await ReadAsync(await Http.GetAsync(route));

    public async Task<ConsoleAnswer> PostAsync(string route, object values) =>
        await ReadAsync(await Http.PostAsJsonAsync(route, values));

    public async Task<string?> UserAsync() => (string?)(await GetAsync("session")).Records[0]!["user"];

    public void Dispose() => Http.Dispose();

    private static HttpClient With(SocketsHttpHandler handler, string origin)
    {
        var client = new HttpClient(handler);
        client.BaseAddress = new Uri($"{origin}/console/api/");
        return client;
    }

    private static async Task<ConsoleAnswer> ReadAsync(HttpResponseMessage answer) =>
        new(answer.StatusCode, JsonNode.Parse(await answer.Content.ReadAsStringAsync())!);
}
