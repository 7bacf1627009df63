using Eos.Cli;
using Eos.Kernel;

namespace Eos.Tests.Unit.Cli;

public class GlobalOptionsTests
{
    [Theory]
    [InlineData("a:1,b:2", new[] { "a:1", "b:2" })]
    [InlineData("root://a", new[] { "a:2552" })]
    [InlineData(" root://a:1094/ , 127.0.0.1 ", new[] { "a:1094", "127.0.0.1:2552" })]
    public void Endpoints_are_parsed_as_a_list_with_optional_scheme_and_port(string text, string[] expected) =>
        Assert.Equal(expected, GlobalOptions.ParseEndpoints(text));

    [Theory]
    [InlineData("")]
    [InlineData("a:0")]
    [InlineData("a:x")]
    [InlineData(":1")]
    public void An_invalid_endpoint_is_rejected(string text) =>
        Assert.Equal(Errno.Invalid, Assert.Throws<EosException>(() => GlobalOptions.ParseEndpoints(text)).Why);

    [Fact]
    public void Local_sockets_are_used_if_specified_or_if_no_network_endpoint_is_set()
    {
        Assert.Equal(
            ["/s"],
            GlobalOptions.SelectSockets("/s", "/v", choosesNetwork: true, knowsNetwork: true, _ => false)
        );
        Assert.Empty(GlobalOptions.SelectSockets(null, "/v", choosesNetwork: true, knowsNetwork: true, _ => true));
        Assert.Equal(
            ["/v", "/w"],
            GlobalOptions.SelectSockets(null, "/v,/w", choosesNetwork: false, knowsNetwork: true, _ => false)
        );
        Assert.Equal(
            ["/run/eos/socket"],
            GlobalOptions.SelectSockets(null, null, choosesNetwork: false, knowsNetwork: false, path =>
                path == "/run/eos"
            )
        );
        Assert.Empty(GlobalOptions.SelectSockets(null, null, choosesNetwork: false, knowsNetwork: false, _ => false));
        Assert.Empty(GlobalOptions.SelectSockets(null, null, choosesNetwork: false, knowsNetwork: true, _ => true));
    }

    [Theory]
    [InlineData("2", 2)]
    [InlineData("0.5s", 0.5)]
    public void A_timeout_is_parsed_as_seconds(string text, double seconds) =>
        Assert.Equal(seconds, GlobalOptions.ParseTimeout(text).TotalSeconds);

    [Theory]
    [InlineData("0")]
    [InlineData("-1")]
    [InlineData("soon")]
    public void An_invalid_timeout_is_rejected(string text) =>
        Assert.Throws<EosException>(() => GlobalOptions.ParseTimeout(text));

    [Fact]
    public void A_role_accepts_numeric_ids_or_local_user_and_group_names()
    {
        var folder = Directory.CreateTempSubdirectory("eos-names").FullName;
        try
        {
            var passwd = Path.Combine(folder, "passwd");
            var group = Path.Combine(folder, "group");
            File.WriteAllText(passwd, "root:x:0:0::/root:/bin/sh\nann:x:4001:5001::/home/ann:/bin/sh\nbroken\n");
            File.WriteAllText(group, "phys:x:5001:\n");
            var claim = GlobalOptions.ClaimOf("ann", "5001", "test", new Names(passwd, group));
            Assert.Equal((4001u, 5001u), (claim.RoleUid, claim.RoleGid));
            Assert.Throws<EosException>(() =>
                GlobalOptions.ClaimOf("nobody-of-that-name", null, "", new Names(passwd, group))
            );
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }
}
