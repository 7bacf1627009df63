using Eos.Api;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Http;

public sealed class NotificationRuleTests
{
    private const string Valid = """
        <NotificationConfiguration><QueueConfiguration><Queue>arn:eos:sqs::hook:webhook</Queue>
        <Event>s3:ObjectCreated:*</Event><Filter><S3Key><FilterRule><Name>prefix</Name><Value>in/</Value></FilterRule>
        </S3Key></Filter></QueueConfiguration></NotificationConfiguration>
        """;

    [Theory]
    [InlineData(NotificationRule.Completed, "in/a", true)]
    [InlineData(NotificationRule.Put, "out/a", false)]
    [InlineData(NotificationRule.Deleted, "in/a", false)]
    public void A_rule_matches_its_events_and_keys(string name, string key, bool matches) =>
        Assert.Equal(matches, Assert.Single(NotificationRule.Parse(Valid)).Matches(name, key));

    [Fact]
    public void A_damaged_configuration_either_parses_or_throws_an_EosException() => Seeds.ForAll(300, random =>
        {
            var text = Valid.Remove(random.Next(Valid.Length - 20), random.Next(20));
            if (Record.Exception(() => NotificationRule.Parse(text)) is { } error)
                Assert.IsType<EosException>(error);
        });
}
