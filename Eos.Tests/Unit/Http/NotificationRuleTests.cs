using System.Net;
using System.Text.Json.Nodes;
using System.Xml.Linq;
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

    private static readonly EventBucket Pics = new("dev", "pics", 70_000);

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
        var json = Assert.Single(S3Event.Of(change, "cid:9")).ToJson(Pics, RuleFor(NotificationRule.Put));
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

    [Theory]
    [InlineData(NotificationRule.Copy, NotificationRule.Copy, NotificationRule.Copy)]
    [InlineData(NotificationRule.Post, NotificationRule.Post, NotificationRule.Post)]
    [InlineData(NotificationRule.Copy, NotificationRule.Put, NotificationRule.Put)]
    [InlineData(NotificationRule.Copy, NotificationRule.AllCreated, NotificationRule.Put)]
    [InlineData(NotificationRule.Copy, NotificationRule.Post, null)]
    [InlineData(NotificationRule.Put, NotificationRule.Copy, null)]
    public void A_copy_or_form_upload_has_its_own_name_if_the_rule_lists_it(
        string request,
        string wanted,
        string? name
    ) => Assert.Equal(name, EventOf(request).NameFor(RuleFor(wanted)));

    [Fact]
    public void An_event_has_the_metadata_the_uploader_and_the_fields_of_MinIO()
    {
        var attributes = Eos
            .Gateway.GatewayProtocol.NoOptions.Add(ObjectAttributes.ContentType, "image/png")
            .Add(ObjectAttributes.Header + "x-amz-meta-run-id", "7");
        var file = new FileRecord(
            new(1),
            default,
            default,
            0,
            Times.At(default),
            new Content(5, ChecksumStream.Compute(ChecksumType.Md5, []), default, []),
            attributes
        );
        var one = EventOf(NotificationRule.Copy) with { File = file };

        var posted = JsonNode.Parse(one.ToJson(Pics, RuleFor(NotificationRule.Copy)))!;
        var streamed = JsonNode.Parse(one.ToStreamJson(Pics, RuleFor(NotificationRule.Copy)))!["Records"]![0]!;

        Assert.Equal("s3:ObjectCreated:Copy pics/a b", $"{posted["EventName"]} {posted["Key"]}");
        Assert.Equal("2002", $"{posted["Records"]![0]!["userIdentity"]!["principalId"]}");
        var described = streamed["s3"]!["object"]!;
        Assert.Equal("s3:ObjectCreated:Copy a b", $"{streamed["eventName"]} {described["key"]}");
        Assert.Equal("image/png 7", $"{described["contentType"]} {described["userMetadata"]!["X-Amz-Meta-Run-Id"]}");
    }

    [Fact]
    public void A_damaged_configuration_either_parses_or_throws_an_EosException() => Seeds.ForAll(300, random =>
        {
            var text = Valid.Remove(random.Next(Valid.Length - 20), random.Next(20));
            if (Record.Exception(() => NotificationRule.Parse(text)) is { } error)
                Assert.IsType<EosException>(error);
        });

    private static NotificationRule RuleFor(string name) => new("rule", "hook", [name], "", "");

    private static S3Event EventOf(string request)
    {
        var change = new TreeChange("feed-17", ChangeKind.Created, "cid:9/a b", false, 1, 5, default)
        {
            ETag = "ab",
            Origin = new ObjectOrigin(request, 2002).Text,
        };
        return Assert.Single(S3Event.Of(change, "cid:9"));
    }
}
