using System.Net;
using Eos.Admin;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Master;
using Eos.Roster;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Gateway;

public sealed class NetworkVerbsTests
{
    private readonly NamespaceInMemory _eos = new();

    private NetworkPolicy Policy => NetworkPolicy.Of(_eos.Instance.State);

    [Fact]
    public void A_new_instance_allows_neither_plain_traffic_nor_copies_and_a_reset_closes_both()
    {
        Assert.Equal(NetworkPolicy.Closed, Policy);
        Assert.IsType<Report>(Run("plain", "on"));
        Assert.IsType<Report>(Run("copies", "on", "10.1.0.0/16"));
        Assert.IsType<Report>(Run("realms", "A.ORG"));
        Assert.Equal(
            ["plain traffic: on", "third-party copies: public 10.1.0.0/16", "realms of front ends: A.ORG"],
            Assert.IsType<Report>(Run("status")).Lines.ToArray()
        );

        _eos.Do(head => new Administer(head, "config", "reset", [], NoOptions), 0);

        Assert.Equal(NetworkPolicy.Closed, Policy);
    }

    [Theory]
    [InlineData("plain", "yes")]
    [InlineData("copies", "any")]
    [InlineData("realms", "*")]
    [InlineData("realms")]
    [InlineData("copies", "on", "intranet")]
    [InlineData("copies", "off", "10.0.0.0/8")]
    public void An_invalid_argument_changes_nothing(string verb, params string[] arguments)
    {
        Assert.Equal(Errno.Invalid, Assert.IsType<Refused>(Run(verb, arguments)).Why);
        Assert.Equal(NetworkPolicy.Closed, Policy);
    }

    [Theory]
    [InlineData("plain")]
    [InlineData("copies")]
    public void A_change_needs_the_upgrade_to_be_finished(string verb)
    {
        var request = new Administer(_eos.Head(), "network", verb, ["off"], NoOptions);
        var root = VirtualIdentity.Nobody("localhost", "") with { Caller = Caller.Root };
        var facts = new AdminFacts(request, root, _eos.Instance.State, _eos.View, _eos.Now, _eos.Settings)
        {
            Format = Levels.SafeDefaultsFormat - 1,
        };

        Assert.Contains("upgrade finish", Assert.IsType<AdminVerdict.No>(AdminTable.Decide(facts)).Why.Text);
    }

    [Theory]
    [InlineData("8.8.8.8", true)]
    [InlineData("::ffff:8.8.8.8", true)]
    [InlineData("2a00:1450::1", true)]
    [InlineData("10.1.2.3", true)]
    [InlineData("::ffff:10.1.2.3", true)]
    [InlineData("fd00:1::7", true)]
    [InlineData("10.2.0.1", false)]
    [InlineData("::ffff:10.2.0.1", false)]
    [InlineData("100.64.0.1", false)]
    [InlineData("127.0.0.1", false)]
    [InlineData("172.31.255.1", false)]
    [InlineData("192.168.0.1", false)]
    [InlineData("255.255.255.255", false)]
    [InlineData("::1", false)]
    [InlineData("fd00:2::7", false)]
    [InlineData("64:ff9b::a02:1", false)]
    [InlineData("2002:a02:1::1", false)]
    public void Copies_may_connect_to_public_addresses_and_to_the_listed_networks(string address, bool isAllowed)
    {
        Assert.False(Policy.Copies.Contains(IPAddress.Parse(address)));

        Run("copies", "on", "10.1.0.0/16", "fd00:1::/64");

        Assert.Equal(isAllowed, Policy.Copies.Contains(IPAddress.Parse(address)));
    }

    [Fact]
    public void Health_lists_each_open_setting_of_an_older_instance_until_its_command_has_run()
    {
        _eos.Instance.Set("network", "plain", "on");
        _eos.Instance.Set("network", "copies", "any");
        _eos.Instance.Set("network", "realms", "*");
        Assert.True(Policy.AcceptsRealm("OTHER.ORG"));
        Assert.Equal(
            [
                "Run 'eos network plain off'.",
                "Run 'eos network copies off'.",
                "Run 'eos network realms none', or name your realms instead of none.",
            ],
            AdviceFor("https://host1:8443/")
        );

        Run("plain", "off");
        Run("copies", "off");
        Run("realms", "none");

        Assert.Empty(AdviceFor("https://host1:8443/"));
        Assert.Empty(AdviceFor("http://127.0.0.1:8000/"));
        Assert.Contains("own-authority = on", Assert.Single(AdviceFor("http://host1:8000/")));
    }

    private string[] AdviceFor(string consoleUrl)
    {
        var node = new Incarnation("host1:2552", 1);
        var info = new NodeInfo(node, "host1", "1", Levels.Current) { ConsoleUrl = consoleUrl };
        var notices = NetworkHealth.Problems(_eos.Instance.State, new RosterState(1, [info], [node])).ToList();
        Assert.All(notices, notice => Assert.Equal(HealthLevel.Ok, notice.Level));
        return [.. notices.Select(notice => notice.Advice)];
    }

    private IFinal Run(string verb, params string[] arguments) =>
        _eos.Do(head => new Administer(head, "network", verb, [.. arguments], NoOptions), 0);
}
