using System.Net;
using System.Net.Sockets;
using Akka.Configuration;
using Eos.Host;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Setup;

/// <summary>Tests the checks that run with <c>--check</c> and before every node start.</summary>
public sealed class NodeCheckTests : IDisposable
{
    private static readonly string[] AnyPorts =
    [
        .. from key in (string[])
            [
                "eos.http.mgm-port",
                "eos.http.fst-port",
                "eos.root.port",
                "eos.root.fst-port",
                "eos.dav.port",
                "eos.s3.port",
                "eos.resp.port",
                "eos.http.ssl.port",
                "eos.dav.ssl-port",
                "eos.s3.ssl-port",
                NodeSetup.PortKey,
            ]
        from arg in (string[])["--set", $"{key}=0"]
        select arg,
    ];

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_valid_configuration_passes_and_the_check_leaves_no_files_behind()
    {
        var (code, output) = await CheckAsync("--disk", _folder.Of("disk"));
        Assert.Equal(0, code);
        Assert.Superset(
            new HashSet<string> { "library", "settings", "data", "disk", "clock", "limits" },
            output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line[8..17].Trim()).ToHashSet()
        );
        Assert.Empty(Directory.GetFileSystemEntries(_folder.Path));
    }

    [Fact]
    public async Task A_port_in_use_is_an_error()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var (code, output) = await CheckAsync("--set", $"eos.http.mgm-port={((IPEndPoint)other.LocalEndpoint).Port}");
        Assert.Equal((int)Errno.Busy, code);
        Assert.Contains("(eos.http.mgm-port)", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("eos.http.ssl.port")]
    [InlineData("eos.dav.ssl-port")]
    [InlineData("eos.s3.ssl-port")]
    public async Task A_TLS_port_in_use_is_an_error_if_TLS_is_on(string key)
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var setting = $"{key}={((IPEndPoint)other.LocalEndpoint).Port}";

        Assert.Equal(0, (await CheckAsync("--set", "eos.http.ssl.automatic=off", "--set", setting)).Code);
        Assert.Equal((int)Errno.Busy, (await CheckAsync("--set", setting)).Code);
    }

    [Fact]
    public async Task Init_saves_settings_and_a_later_start_overrides_them_only_for_itself()
    {
        string[] settings =
        [
            "eos.instance=site",
            "eos.gateway.replicas=3",
            "eos.s3.domains=a.example.org,b.example.org",
            "eos.node.geotag=first",
            "eos.node.geotag=second",
        ];
        await SetUpAsync(["--init", .. settings.SelectMany(one => new[] { "--set", one })]);

        var overridden = NodeConfig.GivenOrSaved(await SetUpAsync("--set", "eos.node.geotag=once"));
        var saved = NodeConfig.GivenOrSaved(await SetUpAsync());

        Assert.Equal("once", overridden.GetString("eos.node.geotag"));
        Assert.Equal(
            ("site", 3, "second"),
            (saved.GetString("eos.instance"), saved.GetInt("eos.gateway.replicas"), saved.GetString("eos.node.geotag"))
        );
        Assert.Equal(["a.example.org", "b.example.org"], saved.GetStringList("eos.s3.domains"));
    }

    [Theory]
    [InlineData("--join")]
    [InlineData("--rejoin")]
    public void A_join_token_can_be_read_from_standard_input(string option)
    {
        var token = $"{JoinToken.Create("127.0.0.1:1")}";
        string[] args = ["--data", _folder.Of("data"), option, "-"];

        Assert.Equal(token, $"{HostOptions.Parse(args, () => token).Token}");
        Assert.Throws<ConfigurationException>(() => HostOptions.Parse(args, () => null));
    }

    [Fact]
    public async Task A_clock_that_differs_from_that_of_the_inviting_node_is_an_error()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var checking = CheckAsync("--join", $"{JoinToken.Create($"{other.LocalEndpoint}")}");
        using var caller = await other.AcceptTcpClientAsync();
        await caller
            .GetStream()
            .WriteAsync(
                "HTTP/1.1 200 OK\r\nDate: Mon, 01 Jan 2024 00:00:00 GMT\r\nContent-Length: 0\r\n\r\n"u8.ToArray()
            );
        var (code, output) = await checking;
        Assert.Equal((int)Errno.Invalid, code);
        Assert.Contains("error   clock", output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("used", Errno.NotEmpty)]
    [InlineData("used/file", Errno.NotADirectory)]
    [InlineData("unmounted/eos", Errno.NoEntry)]
    [InlineData("first/within", Errno.Invalid)]
    public async Task An_unusable_disk_path_is_rejected_by_the_check_and_at_startup(string disk, Errno why)
    {
        Directory.CreateDirectory(_folder.Of("used"));
        await File.WriteAllTextAsync(_folder.Of("used/file"), "");
        string[] disks = ["--disk", _folder.Of("first"), "--disk", _folder.Of(disk)];
        Assert.Equal((int)why, (await CheckAsync(disks)).Code);
        Assert.Equal(why, (await Assert.ThrowsAsync<EosException>(() => SetUpAsync(disks))).Why);
    }

    [Fact]
    public async Task A_data_folder_stores_its_host_name_and_rejects_a_different_one()
    {
        Assert.Equal("host1", (await SetUpAsync("--host", "host1.example.org")).Name);
        Directory.CreateDirectory(_folder.Of("data/qdb"));
        var again = await SetUpAsync();
        Assert.Equal(
            ("host1", "host1.example.org"),
            (again.Name, NodeConfig.GivenOrSaved(again).GetString("eos.node.host"))
        );
        await Assert.ThrowsAsync<ConfigurationException>(() => SetUpAsync("--host", "host2"));
        var token = $"{JoinToken.Create("127.0.0.1:1")}";
        Assert.Equal(Errno.Exists, (await Assert.ThrowsAsync<EosException>(() => SetUpAsync("--join", token))).Why);
    }

    [Fact]
    public async Task A_name_outside_the_authority_is_reported_until_it_is_permitted()
    {
        string[] alias = ["--set", "eos.http.ssl.names=files.example.net"];
        string[] permitted = [.. alias, "--set", "eos.http.ssl.permitted-names=example.net"];
        await SetUpAsync("--tls");

        Assert.Contains(
            "warning tls      the certificate does not cover files.example.net",
            (await CheckAsync(alias)).Output
        );
        Assert.DoesNotContain("does not cover", (await CheckAsync(permitted)).Output);
        await SetUpAsync(permitted);
        Assert.DoesNotContain("does not cover", (await CheckAsync(alias)).Output);
    }

    [Fact]
    public void A_library_that_cannot_be_loaded_is_reported_with_the_reason()
    {
        File.WriteAllText(_folder.Of("damaged.so"), "text");
        var failure = Assert.Throws<EosException>(() => NativeLibraries.Load("SQLite", [_folder.Of("damaged.so")]));
        Assert.Contains("can't be loaded: it is missing, damaged", failure.Message);
        Assert.StartsWith(
            "it needs glibc 2.34",
            NativeLibraries.Explain(
                "libc.so.6: version `GLIBC_2.33' not found\nlibc.so.6: version `GLIBC_2.34' not found"
            )
        );
    }

    private HostOptions OptionsOf(string[] more) =>
        HostOptions.Parse(["--data", _folder.Of("data"), .. AnyPorts, .. more]);

    private async Task<HostOptions> SetUpAsync(params string[] more)
    {
        using var folder = DataFolder.Take(_folder.Of("data"));
        return await new NodeSetup(OptionsOf(more), folder).RunAsync(CancellationToken.None);
    }

    private async Task<(int Code, string Output)> CheckAsync(params string[] more)
    {
        await using var output = new StringWriter();
        return (await new NodeCheck(OptionsOf(more), output).RunAsync(), output.ToString());
    }
}
