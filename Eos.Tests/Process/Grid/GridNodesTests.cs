using System.Net;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Tests logins and transfers on the WebDAV TLS ports of three nodes.</summary>
public sealed class GridNodesTests : IDisposable
{
    private const string Home = "/eos/dev/games";

    private readonly GridFiles _files = new();
    private readonly byte[] _bytes = HttpFiles.Bytes(1, 2 << 20);

    public void Dispose() => _files.Dispose();

    [GridFact]
    public async Task Logins_work_on_every_node_and_transfers_are_atomic_when_a_node_is_killed()
    {
        await using var web = await WebServer.StartAsync();
        await using var nodes = await EosNodes.StartedAsync(3, [.. Settings.SelectMany(one => new[] { "--set", one })]);
        foreach (var line in (string[])[$"mkdir {Home}", $"chown games {Home}", $"chmod 700 {Home}"])
            await GridSites.RunCommandAsync(nodes[0], line);
        await GridSites.RunCommandAsync(nodes[0], "network copies on 127.0.0.0/8");
        string[] user = ["-u", "games:" + await GridSites.RunCommandAsync(nodes[0], "password new test --user games")];

        await Eventually.Is(() => CurlAsync(nodes[2], "f", [.. user, "-d", "x"]), IsDone, "the password has arrived");
        await MacaroonsLastUntilTheirKeyIsRetiredAsync(nodes, user);
        await SilentSourceIsGivenUpAsync(nodes[0], web, user);
        await UploadIsWholeOrAbsentAsync(nodes, user);
    }

    private IEnumerable<string> Settings =>
        [
            "eos.http.enable-ssl=on",
            "eos.http.ssl.port=0",
            "eos.dav.ssl-port=0",
            $"eos.http.ssl.certificate.path={_files.Of("server.p12")}",
            "eos.http.ssl.certificate.password=word",
            "eos.grid.copy.timeout=1s",
            "eos.grid.copy.marker-interval=100ms",
        ];

    private async Task MacaroonsLastUntilTheirKeyIsRetiredAsync(EosNodes nodes, string[] user)
    {
        var issued = await CurlAsync(
            nodes[2],
            "f",
            [.. user, "-H", "Content-Type: application/macaroon-request", "-d", ""]
        );
        string[] bearer = ["-H", $"Authorization: Bearer {issued.Output.Split('"')[3]}"];

        await GridSites.RunCommandAsync(nodes[0], "key rotate");
        foreach (var node in nodes.All)
            (await CurlAsync(node, "f", bearer)).MustBe(Errno.None, "x");

        await GridSites.RunCommandAsync(nodes[0], "key retire");
        await Eventually.Is(
            () => CurlAsync(nodes[1], "f", bearer),
            one => one.Output.Contains("bad signature"),
            "it ends"
        );
        (await CurlAsync(nodes[1], "f", user)).MustBe(Errno.None, "x");
    }

    private async Task SilentSourceIsGivenUpAsync(EosProcess node, WebServer web, string[] user)
    {
        web.Pages["/silent"] = async http =>
        {
            await http.Response.Body.WriteAsync(_bytes);
            await new TaskCompletionSource().Task.WaitAsync(http.RequestAborted);
        };

        var copy = await CurlAsync(node, "f", [.. user, "-X", "COPY", "-H", $"Source: {web.Url}/silent"]);

        Assert.Matches(
            "(failure|error): the source .*(no data was transferred for 1 s|the connection attempt timed out)",
            copy.Output
        );
        Assert.Equal("x", (await CurlAsync(node, "f", user)).Output);
    }

    /// <summary>Kills a node during an upload with a replica on every node, and checks that it is atomic.</summary>
    private async Task UploadIsWholeOrAbsentAsync(EosNodes nodes, string[] user)
    {
        await GridSites.RunCommandAsync(nodes[0], $"chmod 777 {Home}");
        var url = $"http://{nodes[0].Status.Dav}{Home}/cut";
        using var http = TestUser.LogIn(OwnHttp.Client());
        http.DefaultRequestHeaders.ExpectContinue = true;
        using var body = new InterruptedBody(_bytes, nodes[1].KillAsync);
        var isStored = false;
        try
        {
            using var answer = await http.PutAsync($"{url}?eos.layout.type=replica&eos.layout.nstripes=3", body);
            isStored = answer.StatusCode == HttpStatusCode.Created;
            Assert.True(isStored || answer.StatusCode == HttpStatusCode.ServiceUnavailable, $"{answer}");
        }
        catch (HttpRequestException)
        {
            // The server rejected the upload and closed the connection before the body ended.
        }

        Assert.True(body.WasInterrupted);
        if (!isStored)
        {
            Assert.Contains("(errc=2)", (await CurlAsync(nodes[0], "cut", user)).Output);
            using var again = await http.PutAsync(url, new ByteArrayContent(_bytes));
            Assert.Equal(HttpStatusCode.Created, again.StatusCode);
        }
        Assert.Equal(_bytes, await http.GetByteArrayAsync(url));
    }

    private static bool IsDone(Outcome outcome) => outcome.Code == 0;

    private Task<Outcome> CurlAsync(EosProcess node, string name, string[] args) =>
        Child.RunAsync(
            "curl",
            [
                .. "-sS --fail-with-body --noproxy * --capath".Split(' '),
                _files.Authorities,
                .. args,
                $"https://localhost:{node.Status.Values["davs"].Split(':')[1]}{Home}/{name}",
            ]
        );

    /// <summary>A body that runs a callback halfway through. With <c>Expect</c>, the upload is open by then.</summary>
    private sealed class InterruptedBody(byte[] bytes, Func<Task> meanwhile) : HttpContent
    {
        public bool WasInterrupted { get; private set; }

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context)
        {
            await stream.WriteAsync(bytes.AsMemory(0, bytes.Length / 2));
            await stream.FlushAsync();
            WasInterrupted = true;
            await meanwhile();
            await stream.WriteAsync(bytes.AsMemory(bytes.Length / 2));
        }

        protected override bool TryComputeLength(out long length)
        {
            length = bytes.Length;
            return true;
        }
    }
}
