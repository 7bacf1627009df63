using System.Net;
using Amazon.S3;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>A bucket as other protocols and hand-written requests meet it.</summary>
[Collection(nameof(S3Test))]
public sealed class S3OtherProtocolsTests(OneNode one) : S3Test(one)
{
    [Fact]
    public async Task File_protocols_list_only_current_files_and_LRU_leaves_the_versions()
    {
        await Ann.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        var first = await Ann.PutAsync(B, "doc", "first");
        var second = await Ann.PutAsync(B, "doc", "second");
        await Ann.DeleteObjectAsync(B, "deleted");
        await MustAsync("attr", "set", "sys.acl=u:99:rwx", Folder);

        using var propfind = new HttpRequestMessage(new("PROPFIND"), $"http://{Node.Status.Values["dav"]}{Folder}/");
        propfind.Headers.Add("Depth", "1");
        using var listing = await Http.SendAsync(propfind);
        Assert.Equal(HttpStatusCode.MultiStatus, listing.StatusCode);
        Assert.DoesNotContain(".sys.", await listing.Content.ReadAsStringAsync());
        Assert.Equal("doc\n", await Http.GetStringAsync($"http://{Node.Status.Http}{Folder}/"));

        await MustAsync("attr", "set", "sys.lru.expire.match=*:0s", Folder);
        await MustAsync("space", "config", "default", "space.lru.interval=1");
        await MustAsync("space", "config", "default", "space.lru=on");
        await Eventually.Is(() => Ann.KeysAsync(B), keys => !keys.Any(), "LRU has removed the current file");
        await MustAsync("space", "config", "default", "space.lru=off");
        Assert.Equal("first", await Ann.ReadAsync(B, "doc", first.VersionId));
        Assert.Equal("second", await Ann.ReadAsync(B, "doc", second.VersionId));
    }

    [CurlTheory]
    [InlineData("POST", "delete", "<Delete><Object><Key>f</Key><VersionID>1</VersionID></Object></Delete>")]
    [InlineData("POST", "delete", "<Delete><Object VersionId='1'><Key>f</Key></Object></Delete>")]
    [InlineData("POST", "delete", "<Delete><VersionId>1</VersionId><Object><Key>f</Key></Object></Delete>")]
    [InlineData("PUT", "acl", "<AccessControlPolicy><Grants/></AccessControlPolicy>")]
    [InlineData("PUT", "lifecycle", "<LifecycleConfiguration><Prefix>tmp/</Prefix></LifecycleConfiguration>")]
    public async Task A_document_with_something_that_would_be_ignored_is_refused(string method, string part, string xml)
    {
        await Ann.PutAsync(B, "f", "stays");
        var answer = await Child.RunAsync(
            "curl",
            [
                "-s",
                "--noproxy",
                "*",
                $"-X{method}",
                "--aws-sigv4",
                "aws:amz:us-east-1:s3",
                $"-u{Ann.Id}:{Ann.Secret}",
                "-Hx-amz-content-sha256: UNSIGNED-PAYLOAD",
                $"-d{xml}",
                $"http://{Node.Status.S3}/{B}?{part}=",
            ]
        );

        Assert.Contains("<Code>MalformedXML</Code>", answer.Output);
        Assert.Equal("stays", await Ann.ReadAsync(B, "f"));
    }
}
