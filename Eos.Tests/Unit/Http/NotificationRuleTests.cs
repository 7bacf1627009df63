using System.Net;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using Eos.Api;
using Eos.Kernel;
using Eos.Services;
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
    public void The_default_events_of_mc_are_accepted_without_the_read_events()
    {
        var configuration = XElement.Parse(
            """
            <NotificationConfiguration xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><QueueConfiguration>
            <Event>s3:ObjectCreated:*</Event><Event>s3:ObjectRemoved:*</Event><Event>s3:ObjectAccessed:*</Event>
            <Filter><S3Key></S3Key></Filter><Queue>arn:eos:sqs::hook:webhook</Queue>
            </QueueConfiguration></NotificationConfiguration>
            """
        );
        NotificationRule.RemoveReadEvents(configuration);
        var rule = Assert.Single(NotificationRule.Parse(configuration.ToString()));
        Assert.Equal("ObjectCreated:* ObjectRemoved:*", string.Join(' ', rule.Events));
    }

    [Fact]
    public void An_event_has_the_fields_that_AWS_parsers_require()
    {
        var change = new TreeChange("feed-17", ChangeKind.Written, "cid:9/a b", false, 1, 5, default)
        {
            DerivedETag = "ab-1",
        };
        var json = Assert.Single(S3Event.Of(change, "cid:9")).ToJson("dev", "pics", 70_000, "rule");
        var record = JsonNode.Parse(json)!["Records"]![0]!;

        Assert.Equal("ObjectCreated:Put", Field("eventName"));
        Assert.Equal("dev", Field("userIdentity.principalId"));
        Assert.True(IPAddress.TryParse(Field("requestParameters.sourceIPAddress"), out _));
        Assert.NotEmpty(Field("responseElements.x-amz-request-id"));
        Assert.NotEmpty(Field("responseElements.x-amz-id-2"));
        Assert.Equal("70000", Field("s3.bucket.ownerIdentity.principalId"));
        Assert.Equal("a+b", Field("s3.object.key"));
        Assert.Equal("ab-1", Field("s3.object.eTag"));

        string Field(string path) => path.Split('.').Aggregate(record, (node, name) => node[name]!).ToString();
    }

    [Fact]
    public void A_damaged_configuration_either_parses_or_throws_an_EosException() => Seeds.ForAll(300, random =>
        {
            var text = Valid.Remove(random.Next(Valid.Length - 20), random.Next(20));
            if (Record.Exception(() => NotificationRule.Parse(text)) is { } error)
                Assert.IsType<EosException>(error);
        });
}
