using Eos.Host;
using Eos.Host.Authentication;
using Eos.Host.Http;
using Eos.Remoting;
using Eos.Tests.Support;
using Settings = Eos.Kernel.Settings;

namespace Eos.Tests.Unit.Setup;

public sealed class NodeAuthorityTests : IDisposable
{
    private const string Members = "--member 127.0.0.1:2552 --member 127.0.0.2:2552 --member 127.0.0.3:2552";

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task A_new_instance_is_its_own_authority_at_every_start()
    {
        Assert.True(await StartAsync("a") is { Tls: not null, HasOwnAuthority: true, EncryptsContents: false });
        var first = AuthorityOf("a").Fingerprint;

        Assert.NotNull((await StartAsync("a")).Tls);
        Assert.Equal(first, AuthorityOf("a").Fingerprint);
        Assert.Null(NodeKeytab.AuthorityKeyIn(_folder.Of("a")));
    }

    [Fact]
    public async Task An_existing_instance_gets_no_authority_and_neither_does_its_new_member()
    {
        Directory.CreateDirectory(_folder.Of("a/qdb"));
        Assert.Null((await StartAsync("a", Members)).Tls);

        CopyKeytab("a", "b");

        Assert.Null((await StartAsync("b", Members)).Tls);
    }

    [Theory]
    [InlineData("eos.http.ssl.automatic=off")]
    [InlineData("eos.http.ssl.optional=off")]
    [InlineData("eos.http.enable-ssl=on")]
    public async Task No_authority_is_created_against_the_choice_of_the_user(string setting)
    {
        Assert.False((await StartAsync("a", $"--set {setting}")).HasOwnAuthority);
        Assert.False(File.Exists(PathOf("a")));
    }

    [Fact]
    public async Task Members_that_get_the_keytab_of_the_first_share_its_authority()
    {
        await StartAsync("a", $"--host 127.0.0.1 {Members}");
        CopyKeytab("a", "b");

        Assert.NotNull((await StartAsync("b", $"--host 127.0.0.2 {Members}")).Tls);
        Assert.Equal(AuthorityOf("a").Fingerprint, AuthorityOf("b").Fingerprint);
    }

    [Fact]
    public async Task Members_that_are_given_a_keytab_and_a_key_share_one_authority()
    {
        foreach (var node in (string[])["a", "b"])
        {
            Directory.CreateDirectory(_folder.Of(node));
            KeyFile.Create(_folder.Of($"{node}/keytab"), "");
        }
        InstanceAuthority.CreateKey(PathOf("a"), null);
        File.Copy(PathOf("a"), PathOf("b"));

        Assert.NotNull((await StartAsync("a", $"--host 127.0.0.1 {Members}")).Tls);
        Assert.NotNull((await StartAsync("b", $"--host 127.0.0.2 {Members}")).Tls);
        Assert.Equal(AuthorityOf("a").Fingerprint, AuthorityOf("b").Fingerprint);
    }

    [Fact]
    public async Task The_authority_of_a_first_node_covers_the_name_that_it_gets_later()
    {
        await StartAsync("a");
        Assert.False(AuthorityOf("a").Permits("192.0.2.2"));

        await StartAsync("a", "--set eos.node.host=192.0.2.1");

        Assert.True(AuthorityOf("a").Permits("192.0.2.2"));
    }

    [Fact]
    public async Task A_folder_with_the_former_setting_for_optional_TLS_keeps_its_TLS()
    {
        await StartAsync("a");
        NodeRecord.Change(_folder.Of("a"), record =>
            record with
            {
                Settings = record.Settings.Add("eos.http.ssl.optional", "on").Add(NodeSetup.TlsKey, "off"),
            }
        );

        Assert.True(await StartAsync("a") is { Tls: not null, EncryptsContents: false });
    }

    private string PathOf(string node) => _folder.Of($"{node}/{InstanceAuthority.FileName}");

    private InstanceAuthority AuthorityOf(string node) => InstanceAuthority.Read(PathOf(node));

    private void CopyKeytab(string from, string to)
    {
        Directory.CreateDirectory(_folder.Of(to));
        File.Copy(_folder.Of($"{from}/keytab"), _folder.Of($"{to}/keytab"));
    }

    /// <summary>Does what a start does before it opens any port.</summary>
    private async Task<HttpSettings> StartAsync(string node, string arguments = "")
    {
        using var folder = await DataFolder.TakeAsync(_folder.Of(node));
        var given = HostOptions.Parse([
            "--data",
            folder.Path,
            .. arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries),
        ]);
        var options = await new NodeSetup(given, folder).RunAsync(CancellationToken.None);
        Directory.CreateDirectory(folder.Qdb);
        return HttpSettings.From(new Settings(NodeConfig.Build(options, folder), "eos.http"));
    }
}
