using Eos.Gateway;
using Eos.Tests.Support;
using Eos.Tests.Unit.Http;

namespace Eos.Tests.Unit.XRootD;

/// <summary>Tests the namespace port with an in-memory gateway, and its redirects to the data port.</summary>
public sealed class NameTests : IAsyncLifetime
{
    private const int Auth = 3000,
        Query = 3001,
        List = 3004,
        Move = 3009,
        Open = 3010,
        Stat = 3017,
        Write = 3019,
        Close = 3003,
        Locate = 3027;
    private const string ForNew = "01a4 0468",
        ForReading = "0000 0450";

    private readonly TemporaryFolder _folder = new();
    private NamespacePort _port = null!;
    private RootClient _client = null!;

    public async Task InitializeAsync()
    {
        _port = await NamespacePort.StartAsync(_folder.Path);
        _client = await RootClient.OpenedAsync(_port.RootPort);
    }

    public async Task DisposeAsync()
    {
        _client.Dispose();
        await _port.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task An_open_is_redirected_to_the_data_port_with_a_capability()
    {
        const string path = "/eos/dev/new file";
        var sent = await _client.AskAsync(Open, ForNew, path + "?oss.asize=5");
        Assert.Equal((RootAnswer.Redirect, _port.Data.RootPort), (sent.Status, sent.Number));
        Assert.StartsWith("127.0.0.1?cap=", sent.Message, StringComparison.Ordinal);

        using var data = await RootClient.OpenedAsync(sent.Number);
        var query = sent.Message[(sent.Message.IndexOf('?', StringComparison.Ordinal) + 1)..];
        Assert.Equal(RootAnswer.Ok, (await data.AskAsync(Open, ForNew, $"{path}?{query}")).Status);
        await data.AskAsync(Write, "00000000", "bytes");
        Assert.Equal(RootAnswer.Ok, (await data.AskAsync(Close, "00000000")).Status);
        // The data port redirects checksum queries to the namespace port.
        var names = await data.AskAsync(Query, "0003", path);
        Assert.Equal((RootAnswer.Redirect, _port.RootPort), (names.Status, names.Number));

        Assert.Equal(RootAnswer.Redirect, (await _client.AskAsync(Open, ForReading, path)).Status);
    }

    [Fact]
    public async Task A_reader_that_reopens_a_file_gets_the_same_version_or_a_stale_handle_error()
    {
        const string path = "/eos/dev/pinned";
        using var reader = await RootClient.OpenedAsync(_port.RootPort, told: "xrd.rn=v5.5.3");
        await _client.AskAsync(Open, ForNew, path + "?oss.asize=5");

        var hop = await reader.AskAsync(Open, ForReading, path + "?eos.app=mine");
        Assert.Equal((RootAnswer.Redirect, _port.RootPort), (hop.Status, hop.Number));
        var query = hop.Message[hop.Message.IndexOf('?', StringComparison.Ordinal)..];
        Assert.Contains("eos.app=mine", query, StringComparison.Ordinal);
        Assert.Equal(_port.Data.RootPort, (await reader.AskAsync(Open, ForReading, path + query)).Number);
        Assert.Equal(_port.Data.RootPort, (await reader.AskAsync(Open, ForReading, path + query)).Number);

        await _client.AskAsync(Open, ForNew, path + "?oss.asize=5");
        foreach (var name in (string[])[path, "/eos/dev/removed"])
        {
            var refused = await reader.AskAsync(Open, ForReading, name + query);
            Assert.EndsWith("stale file handle", refused.WholeMessage, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Reopening_a_deleted_version_at_the_data_port_returns_a_stale_handle_error()
    {
        var stored = await _port.Data.StoreAsync(77, [1, 2, 3]);
        var url = DataPort.Url(stored, "&mgm.version=any&mgm.first=1");
        using var data = await RootClient.OpenedAsync(_port.Data.RootPort);
        Assert.Equal(RootAnswer.Ok, (await data.AskAsync(Open, ForReading, url)).Status);

        _port.Data.Gate.Disk.Delete([stored.File]);
        var refused = await data.AskAsync(Open, ForReading, url);
        Assert.EndsWith("stale file handle", refused.WholeMessage, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restarted_upload_creates_a_new_file_and_excludes_the_failed_filesystems()
    {
        const string recovering = "01a4 0460";
        var sent = await _client.AskAsync(
            Open,
            recovering,
            "/eos/dev/anew?mgm.for=8&mgm.refused=7,2&oss.asize=5&tried=x"
        );
        Assert.Equal(RootAnswer.Redirect, sent.Status);
        var asked = _port.Gateway.Requests.OfType<GatewayProtocol.OpenWrite>().Single();
        Assert.Equal((false, "7,2"), (asked.Overwrite, string.Join(',', asked.Excluded)));
    }

    [Fact]
    public async Task Errors_are_mapped_to_XRootD_error_codes()
    {
        Assert.Equal(3010, (await _client.AskAsync(Open, ForNew, "/eos/dev/denied?oss.asize=5")).Number);
        Assert.Equal(3016, (await _client.AskAsync(Open, ForReading, "/eos/dev")).Number);
        Assert.Equal(3011, (await _client.AskAsync(Stat, "", "/eos/dev/none")).Number);
        Assert.Equal(3000, (await _client.AskAsync(Stat, "", "relative")).Number);
        Assert.Equal(3000, (await _client.AskAsync(Stat, "", [0x2f, 0xff])).Number);
        Assert.Equal(3000, (await _client.AskAsync(Move, "", "/one")).Number);
        Assert.Equal(3000, (await _client.AskAsync(Open, ForReading, "/eos/dev?eos.ruid=ann")).Number);
        Assert.Equal(3002, (await _client.AskAsync(Stat, "", "/" + new string('x', 5000))).Number);
        Assert.Equal(3013, (await _client.AskAsync(3032, "", "x")).Number);
        Assert.Equal(3004, (await _client.AskAsync(Write, "00000000", "bytes")).Number);
    }

    [Theory]
    [InlineData(Open, ForNew, "/eos/dev/denied?oss.asize=5", "no write permission; permission denied")]
    [InlineData(Open, ForReading, "/eos/dev", "/eos/dev is a directory")]
    [InlineData(Stat, "", "relative", "the path must begin with a slash; invalid argument")]
    [InlineData(3032, "", "x", "request 3032 is not supported; operation not supported")]
    [InlineData(Close, "", "", "files can be open only on a data port; bad file descriptor")]
    public async Task Error_messages_contain_the_errno_text_only_once(
        int code,
        string head,
        string path,
        string text
    ) => Assert.Equal(text, (await _client.AskAsync(code, head, path)).WholeMessage);

    [Fact]
    public async Task A_route_to_another_instance_redirects_to_its_XRootD_port()
    {
        var sent = await _client.AskAsync(Open, ForReading, NamespacePort.Routed + "x");
        Assert.Equal((RootAnswer.Redirect, 1094, "far.example.org"), (sent.Status, sent.Number, sent.Message));
    }

    [Fact]
    public async Task The_namespace_port_answers_list_and_locate_requests_itself()
    {
        _port.Gateway.File("/eos/dev/a", 1).File("/eos/dev/b", 2).File("/eos/dev/c", 3).File("/eos/dev/d", 4);
        Assert.Equal("a\nb\nc\nd", (await _client.AskAsync(List, "", "/eos//dev/")).Text);
        Assert.Empty(_port.Gateway.Requests.OfType<GatewayProtocol.Stat>());
        Assert.Equal("/eos/dev/a is not a directory", (await _client.AskAsync(List, "", "/eos/dev/a")).Message);
        Assert.StartsWith(
            ".\n0 0 0 0\na\n",
            (await _client.AskAsync(List, "000000000000000000000000000000 02", "/eos/dev")).Text,
            StringComparison.Ordinal
        );
        Assert.Equal($"Sw127.0.0.1:{_port.RootPort}", (await _client.AskAsync(Locate, "0501", "*/eos/dev")).Text);
    }

    [Fact]
    public async Task An_identity_stated_by_the_client_is_forwarded_but_not_trusted()
    {
        Assert.Equal(3030, (await _client.AskAsync(Auth, "00000000000000000000000067736900", "gsi\0")).Number);
        Assert.Equal(RootAnswer.Ok, (await _client.AskAsync(Auth, "", "unix\0ann users\0")).Status);
        await _client.AskAsync(Stat, "", "/eos/dev?eos.ruid=5&eos.app=mine&authz=zteos64:abc");
        var claim = _port.Gateway.Requests.OfType<GatewayProtocol.Stat>().Last().Head.Claim;
        Assert.Equal(("ann", 99u, 5u, "127.0.0.1"), (claim.Name, claim.Uid, claim.RoleUid!.Value, claim.Host));
        Assert.Equal(("mine", "zteos64:abc"), (claim.App, claim.Token));
    }
}
