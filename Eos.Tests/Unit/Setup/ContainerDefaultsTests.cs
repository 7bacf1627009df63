using System.Net;
using Akka.Configuration;
using Eos.Host;
using Eos.Host.Http;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Http;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Unit.Setup;

public sealed class ContainerDefaultsTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly Dictionary<string, string> _variables = new() { [ContainerDefaults.Variable] = "1" };

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_node_outside_a_container_gets_no_defaults()
    {
        _variables.Clear();

        Assert.True(SettingsOf("").IsEmpty);
    }

    [Fact]
    public async Task A_single_node_has_TLS_and_serves_contents_without_a_redirect()
    {
        await SetUpAsync("");
        var http = HttpOf("");

        Assert.NotNull(http.Tls);
        Assert.True(http is { HasOwnAuthority: true, ConsoleNeedsTls: true, RelaysContents: true });
        Assert.True(http is { EncryptsContents: false, IsOwnAddressLocal: false });
    }

    [Theory]
    [InlineData("")]
    [InlineData("--tls")]
    [InlineData("--set eos.http.mgm-port=9000")]
    public void An_argument_adds_to_the_defaults(string arguments)
    {
        Assert.Equal("0.0.0.0", SettingsOf(arguments).GetString(NodeAddresses.BindKey));
        Assert.Equal(arguments == "--tls", HttpOf(arguments).EncryptsContents);
    }

    [Fact]
    public void A_configuration_file_and_saved_settings_override_the_defaults()
    {
        File.WriteAllText(_folder.Of("eos.conf"), "eos.http.relay-contents = off");
        NodeRecord.Change(_folder.Path, record =>
            record with
            {
                Settings = record.Settings.Add(NodeAddresses.BindKey, "127.0.0.1"),
            }
        );
        var arguments = $"--config {_folder.Of("eos.conf")}";

        Assert.False(HttpOf(arguments).RelaysContents);
        Assert.Equal("127.0.0.1", SettingsOf(arguments).GetString(NodeAddresses.BindKey));
    }

    [Fact]
    public async Task A_volume_that_began_with_the_defaults_accepts_the_arguments_of_earlier_images()
    {
        await SetUpAsync("");
        Directory.CreateDirectory(_folder.Of("qdb"));

        await SetUpAsync("--bind 0.0.0.0 --posix");

        Assert.NotNull(HttpOf("").Tls);
    }

    [Fact]
    public async Task Only_a_new_cluster_gets_an_authority_and_it_keeps_it()
    {
        Directory.CreateDirectory(_folder.Of("qdb"));
        Assert.Null(HttpOf("--host localhost").Tls);

        Directory.Delete(_folder.Of("qdb"));
        await SetUpAsync("--host localhost");
        Directory.CreateDirectory(_folder.Of("qdb"));

        Assert.True(HttpOf("--host localhost") is { IsTlsOptional: true, RelaysContents: false });
    }

    [Theory]
    [InlineData("https://files.example.org:9443", "files.example.org")]
    [InlineData("https://[fd00::3]:9443", "fd00::3")]
    public void The_public_URL_reaches_links_and_the_authority_and_ends_redirects(string url, string name)
    {
        _variables[ContainerDefaults.PublicUrlVariable] = url;

        var http = HttpOf("--host node1 --tls");

        Assert.Equal(new Uri(url), http.PublicUrl);
        Assert.Equal([name], http.Tls!.PermittedNames);
        Assert.True(http.RelaysContents);
    }

    [Fact]
    public void An_invalid_public_URL_is_reported_by_the_name_of_its_variable()
    {
        _variables[ContainerDefaults.PublicUrlVariable] = "files.example.org:9443";

        Assert.StartsWith("EOS_PUBLIC_URL must be", Assert.Throws<ConfigurationException>(() => HttpOf("")).Message);
    }

    [Theory]
    [InlineData("127.0.0.1", true, true)]
    [InlineData("172.17.0.2", true, false)]
    [InlineData("172.17.0.1", false, false)]
    public async Task In_a_container_only_loopback_may_send_a_password_in_clear(
        string client,
        bool isPrivateOnMachine,
        bool isPrivateInContainer
    )
    {
        var http = new DefaultHttpContext();
        http.Connection.LocalIpAddress = IPAddress.Parse("172.17.0.2");
        http.Connection.RemoteIpAddress = IPAddress.Parse(client);
        Assert.Equal(isPrivateOnMachine, HttpCaller.IsPrivate(http));

        await HttpCaller.DistrustOwnAddress(http, _ => Task.CompletedTask);

        Assert.Equal(isPrivateInContainer, HttpCaller.IsPrivate(http));
    }

    [Fact]
    public void The_readme_starts_a_node_as_the_guide_does() =>
        Assert.Contains(
            Guide.ExamplesOf("README.md").Single(e => e.Line.StartsWith("docker run", StringComparison.Ordinal)).Line,
            Guide.Section(Guide.Containers, "Start a node")
        );

    private HostOptions OptionsOf(string arguments) =>
        ContainerDefaults.Apply(
            HostOptions.Parse(["--data", _folder.Path, .. arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries)]),
            _variables.GetValueOrDefault
        );

    private Config SettingsOf(string arguments) => NodeConfig.GivenOrSaved(OptionsOf(arguments));

    private HttpSettings HttpOf(string arguments) =>
        HttpSettings.From(new Settings(SettingsOf(arguments).SafeWithFallback(Settings.Reference), "eos.http"));

    private async Task SetUpAsync(string arguments)
    {
        using var folder = await DataFolder.TakeAsync(_folder.Path);
        await new NodeSetup(OptionsOf(arguments), folder).RunAsync(CancellationToken.None);
    }
}
