using System.Text;
using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Grid;

/// <summary>Tests how clients find WLCG tokens and grid proxies, and which files they read for that.</summary>
public sealed class GridDiscoveryTests : IDisposable
{
    private static readonly string[] TokenSources = ["BEARER_TOKEN", "/named", "/run/bt_u7", "/tmp/bt_u7"];

    private readonly TemporaryFolder _folder = new();
    private readonly ProcessFiles _files = new("self");

    private static uint Uid => Eos.Cli.Posix.Uid;

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void The_first_source_that_is_not_blank_gives_the_token() => Seeds.ForAll(200, random =>
        {
            var values = TokenSources.ToDictionary(
                source => source,
                source => random.GetItems<string?>([null, " \n", $"\t{source}\r\n"], 1)[0]
            );
            values["BEARER_TOKEN_FILE"] = string.IsNullOrWhiteSpace(values["/named"]) ? null : "/named";
            values["XDG_RUNTIME_DIR"] = "/run";

            var expected = TokenSources.Where(source => !string.IsNullOrWhiteSpace(values[source])).Take(1);
            Assert.Equal(expected, Discover(values).Select(found => found.Text));
        });

    [Fact]
    public void The_default_proxy_comes_after_the_default_token()
    {
        Dictionary<string, string?> values = new() { ["/tmp/x509up_u7"] = "proxy", ["/tmp/bt_u7"] = "token" };
        Assert.Equal([new(false, "token", "/tmp/bt_u7"), new(true, "proxy", "/tmp/x509up_u7")], Discover(values));
        Assert.False(GridCredential.IsNamed(values.GetValueOrDefault));
    }

    [Theory]
    [InlineData("BEARER_TOKEN_FILE", "the token in /named")]
    [InlineData("X509_USER_PROXY", "the proxy in /named")]
    public void A_named_file_is_the_only_credential_even_if_it_cannot_be_read(string variable, string expected)
    {
        Dictionary<string, string?> values = new()
        {
            ["/tmp/x509up_u7"] = "proxy",
            ["/tmp/bt_u7"] = "token",
            [variable] = "/named",
        };

        Assert.Equal(expected, $"{Assert.Single(Discover(values))}");
        Assert.True(GridCredential.IsNamed(values.GetValueOrDefault));
    }

    [Fact]
    public async Task The_error_for_an_unreadable_credential_names_its_file()
    {
        Uri[] nodes = [new($"https://127.0.0.1:{FreePort.Take(1)[0]}")];
        var named = new GridLink(nodes, new(IsProxy: false, "", "/named"), _ => null);

        var error = await LoginProbe.FindErrorAsync(
            new EosClient(named, Eos.Gateway.GatewayProtocol.Claim.Nobody),
            named.Credential
        );

        Assert.StartsWith("the token in /named is not used: the file is missing", error);
    }

    [Theory]
    [InlineData(false, "eyJ.a.b", "http", "only to https://")]
    [InlineData(false, "zteos64:a", "http", "only to https://")]
    [InlineData(false, "eyJ.a\r\nHost: b", "https", "contains spaces")]
    [InlineData(true, "-----BEGIN CERTIFICATE-----", "https", "in PEM")]
    public async Task A_credential_is_not_sent_without_TLS_or_if_it_is_malformed(
        bool isProxy,
        string text,
        string scheme,
        string expected
    )
    {
        Uri[] nodes = [new($"{scheme}://127.0.0.1:{FreePort.Take(1)[0]}")];
        await using var client = new EosClient(
            new GridLink(nodes, new(isProxy, text, ""), _ => null),
            Eos.Gateway.GatewayProtocol.Claim.Nobody
        );

        var error = await Assert.ThrowsAsync<EosException>(() => client.StatAsync("/"));

        Assert.Equal(Errno.AccessDenied, error.Why);
        Assert.Contains(expected, error.Message);
    }

    [Fact]
    public void Only_a_regular_file_of_one_of_the_owners_is_read()
    {
        File.WriteAllText(_folder.Of("token"), "text");

        Assert.Equal("text"u8.ToArray(), _files.Read(_folder.Of("token"), Uid + 1, Uid));
        Assert.Null(_files.Read(_folder.Of("token"), Uid + 1));
        Assert.Null(_files.Read(_folder.Of("token/x"), Uid));
        Assert.Null(_files.Read(_folder.Path, Uid));
        Assert.Null(_files.Read("/dev/zero", Uid, 0));
    }

    [Fact]
    public void Symbolic_links_are_followed_unless_they_form_a_loop()
    {
        Directory.CreateDirectory(_folder.Of("a/b"));
        File.WriteAllText(_folder.Of("a/token"), "text");
        File.CreateSymbolicLink(_folder.Of("relative"), "a/b");
        File.CreateSymbolicLink(_folder.Of("absolute"), $"/../..{_folder.Of("relative")}/../token");
        File.CreateSymbolicLink(_folder.Of("loop"), "loop");

        Assert.Equal("text"u8.ToArray(), _files.Read(_folder.Of("absolute"), Uid));
        Assert.Null(_files.Read(_folder.Of("loop"), Uid));
    }

    [Fact]
    public void A_path_through_the_skipped_file_system_is_not_followed()
    {
        File.WriteAllText(_folder.Of("token"), "text");
        var detour = $"/proc/..{_folder.Of("token")}";
        var skipping = new ProcessFiles("self", ProcessFiles.DeviceMountedOn("/proc"));

        Assert.NotNull(_files.Read(detour, Uid));
        Assert.NotNull(skipping.Read(_folder.Of("token"), Uid));
        Assert.Null(skipping.Read(detour, Uid));
        Assert.Null(ProcessFiles.DeviceMountedOn(_folder.Path));
    }

    /// <param name="values">The variables and the files of the user 7.</param>
    private static List<GridCredential> Discover(Dictionary<string, string?> values) =>
        GridCredential.Discover(values.GetValueOrDefault, 7, path =>
            values.GetValueOrDefault(path) is { } text ? Encoding.UTF8.GetBytes(text) : null
        );
}
