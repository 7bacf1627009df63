using Eos.Gateway;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;

namespace Eos.Tests.Unit.Gateway;

/// <summary>Tests access rules with host names, for callers that are identified by IP address.</summary>
public sealed class HostNameTests
{
    private const string Address = "192.0.2.7";

    [Theory]
    [InlineData("ban:host:h.example.org")]
    [InlineData("ban:domain:example.org")]
    [InlineData("ban:host:" + Address)]
    public void A_ban_matches_the_address_or_its_host_name(string key)
    {
        var book = AccessBook.Parse(InstanceState.Empty.With(AccessBook.Section, key, "1"));
        var who = VirtualIdentity.Nobody(Address, "");
        var question = new AccessQuestion(who, "Stat", false, 0, 0, default, UserBook.Empty, 0);

        Assert.IsType<AccessVerdict.Stall>(AccessJudge.Judge(book, question with { HostName = "h.example.org" }));
    }

    [Fact]
    public void An_address_is_resolved_once_and_refreshed_in_the_background_after_expiry()
    {
        var asked = new List<string>();
        var names = new HostNames<int>(10, asked.Add);
        var now = Instant.Epoch;
        Assert.True(names.TryDefer(Address, 1, now));
        Assert.True(names.TryDefer(Address, 2, now));
        Assert.Equal([1, 2], names.Complete(new HostNames.Resolved(Address, "h.example.org"), now));
        Assert.False(names.TryDefer(Address, 3, now));
        Assert.Single(asked);

        Assert.False(names.TryDefer(Address, 4, now + TimeSpan.FromHours(1)));
        Assert.Equal((2, "h.example.org"), (asked.Count, names.NameOf(Address)));
    }
}
