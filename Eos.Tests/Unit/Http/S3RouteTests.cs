using Eos.Api;
using Eos.Host.Http;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests that a request of AWS's or MinIO's clients is either served as itself or rejected.</summary>
public sealed class S3RouteTests
{
    [Theory]
    [InlineData("PUT", "/b?metadataJournalTable", "", 501)]
    [InlineData("POST", "/b?metadataTable", "", 501)]
    [InlineData("DELETE", "/b?someNewSetting=", "", 501)]
    [InlineData("GET", "/b?replication-metrics=2", "", 501)]
    [InlineData("GET", "/b/k?torrent", "", 501)]
    [InlineData("GET", "/?events=s3:ObjectCreated:*", "", 501)]
    [InlineData("GET", "/b/k?lambdaArn=arn", "", 501)]
    [InlineData("PUT", "/b/k?append&position=0", "", 501)]
    [InlineData("PUT", "/b/k?partNumber=1", "", 400)]
    [InlineData("PUT", "/b/k?versionId=1", "", 400)]
    [InlineData("GET", "/b?prefix=a&prefix=b", "", 400)]
    [InlineData("PUT", "/b/k", "X-Amz-Meta-Snowball-Auto-Extract", 501)]
    [InlineData("PUT", "/b/k", "x-amz-object-lock-event-hold", 501)]
    [InlineData("PUT", "/b/k", "x-amz-copy-source-range", 400)]
    [InlineData("PUT", "/b/k", "X-Minio-Source-Mtime", 501)]
    [InlineData("GET", "/b/k.zip/f", "x-minio-extract", 501)]
    [InlineData("DELETE", "/b/k", "x-minio-force-delete", 501)]
    [InlineData("DELETE", "/b/k?uploadId=1", "x-amz-if-match-initiated-time", 501)]
    public void An_unsupported_request_is_rejected(string method, string target, string header, int status) =>
        Assert.Equal(status, Assert.Throws<S3Error>(() => S3Routes.Find(Request(method, target, header))).Status);

    [Theory]
    [InlineData("GET", "/b?list-type=2&prefix=&delimiter=&start-after=&metadata=true", "", "")]
    [InlineData("GET", "/b/k?x-id=GetObject&v=3&1700000000&response-expires=", "x-amz-request-payer", "")]
    [InlineData("GET", "/b?list-type=2&allow-unordered=true", "", "")]
    [InlineData("GET", "/b/k?download&nocache=", "", "")]
    [InlineData("HEAD", "/b/k?download", "", "")]
    [InlineData("GET", "/b?events=a&events=b&ping=10&prefix=&suffix=", "", "events")]
    [InlineData("PUT", "/b/k?partNumber=1&uploadId=1", "", "uploadId")]
    [InlineData("DELETE", "/b", "x-minio-force-delete", "")]
    public void Options_and_harmless_additions_select_no_other_route(
        string method,
        string target,
        string header,
        string part
    )
    {
        var request = Request(method, target, header);
        Assert.Equal(part, S3Routes.SubresourceOf(request));
        Assert.NotNull(S3Routes.Find(request));
    }

    [Theory]
    [InlineData("/minio/admin/v3/add-user?accessKey=a", true)]
    [InlineData("/minio/v2/metrics/cluster", true)]
    [InlineData("/minio/health/ready", false)]
    [InlineData("/minio/admin/notes.txt", false)]
    [InlineData("/other/admin/v3/info", false)]
    public void The_admin_API_of_MinIO_is_recognized_by_its_path(string target, bool isAdmin) =>
        Assert.Equal(isAdmin, UnsupportedRequests.IsForMinioAdmin(Request("GET", target)));

    [Fact]
    public void A_listener_gets_the_listed_events_and_must_list_one_that_can_occur()
    {
        var rule = BucketListener.RuleOf(Request("GET", "/b?events=s3:ObjectAccessed:*&events=s3:ObjectCreated:*"));

        Assert.Equal([NotificationRule.AllCreated, NotificationRule.Post, NotificationRule.Copy], rule.Events.ToList());
        Assert.Throws<S3Error>(() => BucketListener.RuleOf(Request("GET", "/b?events=s3:ObjectAccessed:*")));
        Assert.Throws<S3Error>(() => BucketListener.RuleOf(Request("GET", "/b?events=s3:Replication:*")));
    }

    [Fact]
    public void One_user_cannot_take_all_event_streams()
    {
        var count = new ListenerCount();
        for (var i = 0; i < ListenerCount.MaxPerUser; i++)
            count.Add(1);

        Assert.Throws<S3Error>(() => count.Add(1));
        count.Add(2);
        count.Remove(1);
        count.Add(1);
    }

    [Theory]
    [InlineData("image/png", true)]
    [InlineData("text/plain; charset=utf-8", true)]
    [InlineData("Text/HTML; charset=utf-8", false)]
    [InlineData("image/svg+xml", false)]
    [InlineData("text/plain, text/html", false)]
    [InlineData(null, false)]
    public void The_file_of_a_form_keeps_a_content_type_that_runs_no_script(string? type, bool isKept) =>
        Assert.Equal(isKept ? type : null, FormUpload.PassiveTypeOf(type));

    private static S3Request Request(string method, string target, string header = "") =>
        new(method, target, header.Length > 0 ? [(header, "true")] : [], []);
}
