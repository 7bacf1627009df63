using Akka.Configuration;
using Eos.Client;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Cli;

public sealed class KeytabTests : IDisposable
{
    private const string ClientKey = "akka.remote.embedded.client-key";
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void The_key_is_created_once_and_is_readable_only_by_its_owner()
    {
        var file = _folder.Of("keytab");
        var first = Keytab.OpenOrCreate(file).GetString(ClientKey);
        Assert.Equal(64, first.Length);
        Assert.Equal(first, Keytab.OpenOrCreate(file).GetString(ClientKey));
        if (!OperatingSystem.IsWindows())
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file));
    }

    [Fact]
    public void A_client_reads_only_its_key_and_certificate_from_the_keytab()
    {
        var file = _folder.Of("keytab");
        File.WriteAllText(
            file,
            $$"""
            akka.loglevel = DEBUG
            {{ClientKey}} = "abc"
            akka.remote.dot-netty.tcp.ssl.certificate { path = "/etc/eos/ann.p12", password = "a \\ \"b\"" }
            """
        );
        var client = Keytab.ReadForClient(file);
        Assert.Equal("abc", client.GetString(ClientKey));
        Assert.Equal("/etc/eos/ann.p12", client.GetString("akka.remote.dot-netty.tcp.ssl.certificate.path"));
        Assert.Equal("a \\ \"b\"", client.GetString("akka.remote.dot-netty.tcp.ssl.certificate.password"));
        Assert.False(client.HasPath("akka.loglevel"));
    }

    [Theory]
    [InlineData("akka.remote.embedded.peer-key = \"x\"\n")]
    [InlineData("")]
    [InlineData("{")]
    [InlineData("}}\n")]
    [InlineData("akka.remote.embedded.client-key = [1, 2")]
    [InlineData("akka.remote.embedded { client-key { a = b } }")]
    [InlineData("\0\u0001\u0002 \uFFFD=\uFFFD")]
    public void A_corrupt_or_keyless_keytab_is_rejected_with_a_one_line_error_that_names_the_file(string text)
    {
        File.WriteAllText(_folder.Of("keytab"), text);
        var refusal = Assert.Throws<ConfigurationException>(() => Keytab.Read(_folder.Of("keytab")));
        Assert.StartsWith(_folder.Of("keytab"), refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', refusal.Message);
    }
}
