using Eos.Admin;
using Eos.Gateway;
using Eos.Identity;
using static Eos.Tests.Unit.SignOn.SignOnLab;

namespace Eos.Tests.Unit.SignOn;

/// <summary>Tests sign-ons without a list of groups.</summary>
public sealed class UnknownGroupsTests
{
    private readonly SignOnLab _lab = new();

    public UnknownGroupsTests() => _lab.Admin("team link lab physics");

    [Fact]
    public void A_missing_claim_is_an_empty_list_once_the_provider_has_sent_one()
    {
        _lab.SignOn(Person("mia", "staff physics"));

        Assert.Contains("suspended", _lab.Denial(Person("mia", groups: null)));

        Assert.Equal(("suspended", ""), (_lab.Show("mia", "state"), _lab.Show("mia", "teams")));
        Assert.Contains("no group that this instance admits", _lab.Denial(Person("noa", groups: null)));
    }

    [Fact]
    public void A_claim_that_was_never_sent_suspends_nobody()
    {
        _lab.SignOn(Person("mia", "staff physics"));
        _lab.Pass(days: 11);

        _lab.SignOn(Person("mia", groups: null) with { GroupsClaim = "misspelled" });

        Assert.Equal(("active", "lab"), (_lab.Show("mia", "state"), _lab.Show("mia", "teams")));
    }

    [Theory]
    [InlineData(nameof(GroupsProblem.TooLong), "too long")]
    [InlineData(nameof(GroupsProblem.Omitted), "left out")]
    [InlineData(nameof(GroupsProblem.UserInfoFailed), "UserInfo")]
    public void Unknown_groups_change_nothing_restart_no_days_and_are_shown(string problem, string shown)
    {
        var unknown = Person("mia", groups: null) with { Problem = Enum.Parse<GroupsProblem>(problem) };
        _lab.SignOn(Person("mia", "staff physics"));
        _lab.Pass(days: 5);
        var days = _lab.Show("mia", "days-left");

        var answer = _lab.Eos.Do(_lab.Request(unknown));

        Assert.Equal(unknown.Problem == GroupsProblem.UserInfoFailed, answer is GatewayProtocol.Refused);
        Assert.Equal(("lab", days), (_lab.Show("mia", "teams"), _lab.Show("mia", "days-left")));
        Assert.Contains(shown, _lab.Show("mia", SignOnRecords.UnknownGroupsKey));
        Assert.Equal("1", _lab.Admin("sso status").Records[0][SignOnRecords.UnknownGroupsKey]);
        Assert.Contains(shown, _lab.Denial(Person("noa", groups: null) with { Problem = unknown.Problem }));

        _lab.Pass(days: 6);
        _lab.Denial(unknown);
        Assert.Equal("suspended", _lab.Show("mia", "state"));

        _lab.SignOn(Person("mia"));
        Assert.Null(_lab.Admin("sso status").Records[0][SignOnRecords.UnknownGroupsKey]);
    }
}
