using System.Net;
using System.Xml.Linq;
using Amazon.S3;
using Amazon.S3.Model;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

/// <summary>Tests the details of responses that s3fs and OpenTofu rely on, and what a rejected upload leaves.</summary>
[Collection(nameof(S3Test))]
public sealed class S3ResponseTests(OneNode one) : S3Test(one)
{
    [Theory]
    [InlineData(HttpVerb.PUT, "If-None-Match", "*")]
    [InlineData(HttpVerb.PUT, "If-Match", "\"other\"")]
    [InlineData(HttpVerb.GET, "If-Match", "\"other\"")]
    [InlineData(HttpVerb.GET, "If-Unmodified-Since", "Sat, 01 Jan 2000 00:00:00 GMT")]
    public async Task A_failed_precondition_names_its_header(HttpVerb verb, string header, string value)
    {
        await Ann.PutAsync(B, "k", "text");
        using var request = new HttpRequestMessage(new($"{verb}"), await UrlAsync(verb, "k"));
        request.Headers.Add(header, value);

        using var response = await Http.SendAsync(request);

        Assert.Equal(HttpStatusCode.PreconditionFailed, response.StatusCode);
        var error = XElement.Parse(await response.Content.ReadAsStringAsync());
        Assert.Equal(header, error.Element("Condition")?.Value);
        Assert.Contains("pre-conditions", error.Element("Message")?.Value);
    }

    [Fact]
    public async Task A_request_to_IAM_is_rejected_in_the_error_format_of_STS()
    {
        using var form = new FormUrlEncodedContent([new("Action", "GetUser")]);

        using var response = await Http.PostAsync($"http://{Node.Status.S3}/", form);

        XNamespace sts = "https://sts.amazonaws.com/doc/2011-06-15/";
        var error = XDocument
            .Parse(await response.Content.ReadAsStringAsync())
            .Element(sts + "ErrorResponse")
            ?.Element(sts + "Error");
        Assert.Equal("NotImplemented", error?.Element(sts + "Code")?.Value);
        Assert.Contains("GetCallerIdentity", error?.Element(sts + "Message")?.Value);
    }

    [Fact]
    public async Task A_lifecycle_configuration_returns_its_minimum_size_for_transitions()
    {
        Assert.Equal("varies_by_storage_class", await StoreAndReadAsync(new("varies_by_storage_class")));
        Assert.Equal("all_storage_classes_128K", await StoreAndReadAsync(null));
        await RefusedAsync("InvalidArgument", StoreAndReadAsync(new("other")));

        async Task<string> StoreAndReadAsync(TransitionDefaultMinimumObjectSize? size)
        {
            var rule = new LifecycleRule
            {
                Status = LifecycleRuleStatus.Enabled,
                Filter = new(),
                Expiration = new() { Days = 30 },
            };
            await Ann.PutLifecycleConfigurationAsync(
                new()
                {
                    BucketName = B,
                    Configuration = new() { Rules = [rule] },
                    TransitionDefaultMinimumObjectSize = size,
                }
            );
            var stored = await Ann.GetLifecycleConfigurationAsync(B);
            Assert.Single(stored.Configuration.Rules);
            return stored.TransitionDefaultMinimumObjectSize.Value;
        }
    }

    [Theory]
    [InlineData(5_000)]
    [InlineData(500_000)]
    public async Task An_upload_that_exceeds_the_quota_leaves_no_directory(int size)
    {
        var text = new string('x', size);
        await MustAsync("quota", "set", "-u", "2001", "-v", "1000", "-p", Folder);
        await MustAsync("attr", "set", "sys.quota.enforce=1", Folder);
        await Eventually.Is(
            () => CodeOfAsync(Ann.PutAsync(B, $"{Guid.NewGuid()}", text)),
            code => code == "QuotaExceeded",
            "the quota counts"
        );

        await RefusedAsync("QuotaExceeded", Ann.PutAsync(B, "upper/lower/k", text));

        Assert.DoesNotContain("upper", await MustAsync("find", Folder));
    }
}
