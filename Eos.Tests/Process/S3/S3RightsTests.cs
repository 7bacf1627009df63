using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

/// <summary>Tests S3 keys, grants, object locks and POST forms against one node.</summary>
[Collection(nameof(S3Test))]
public sealed class S3RightsTests(OneNode one) : S3Test(one)
{
    [Fact]
    public async Task Grants_allow_only_the_access_that_they_specify()
    {
        await Node.AllowAnonymousAsync();
        using var bob = await CreateAsync(Node, 2002);
        using var nobody = Nobody(Node);
        await Ann.PutAsync(B, "private", "secret");
        await Ann.PutAsync(B, "public", "open", request => request.CannedACL = S3CannedACL.PublicRead);

        Assert.Equal("open", await nobody.ReadAsync(B, "public"));
        using var page = await Http.GetAsync($"http://{Node.Status.S3}/{B}/public");
        Assert.StartsWith("sandbox ", page.Headers.GetValues("Content-Security-Policy").Single());
        await RefusedAsync("AccessDenied", bob.KeysAsync(B));
        await RefusedAsync("AccessDenied", bob.PutAsync(B, "new", ""));
        await RefusedAsync(
            "AccessDenied",
            bob.PutObjectAclAsync(
                new()
                {
                    BucketName = B,
                    Key = "public",
                    ACL = S3CannedACL.PublicReadWrite,
                }
            )
        );
        await RefusedAsync("AccessDenied", nobody.PutBucketAsync("of-nobody"));
        await RefusedAsync("BucketAlreadyExists", bob.PutBucketAsync(B));
        await Ann.PutBucketAclAsync(
            new()
            {
                BucketName = B,
                GrantRead = "id=2002",
                GrantWrite = "id=2002",
            }
        );
        await bob.PutAsync(B, "new", "of bob");
        Assert.Equal(["new", "private", "public"], await bob.KeysAsync(B));
        Assert.Equal("of bob", await bob.ReadAsync(B, "new"));
        await RefusedAsync("AccessDenied", bob.ReadAsync(B, "private"));
        await RefusedAsync("AccessDenied", bob.CopyObjectAsync(B, "private", B, "stolen"));
        await RefusedAsync("AccessDenied", bob.DeleteBucketAsync(B));
        await RefusedAsync("AccessDenied", nobody.KeysAsync(B));
        await MustAsync("chmod", "755", Folder);
        Assert.Equal("secret", await nobody.ReadAsync(B, "private"));
        (await Node.CliAsync("-r", "99", "99", "mkdir", "/eos/dev/s3/of-nobody")).MustBe(Errno.NotPermitted, "");
    }

    [Theory]
    [InlineData("f")]
    [InlineData("below/f")]
    public async Task A_read_immediately_reflects_a_change_to_its_bucket(string key)
    {
        using var bob = await CreateAsync(Node, 2002);
        await Ann.PutAsync(B, key, "first");
        await Ann.PutBucketAclAsync(new() { BucketName = B, GrantRead = "id=2002" });
        await RefusedAsync("NoSuchKey", bob.ReadAsync(B, $"{key}2"));

        (await Node.CliAsync("attr", "rm", Host.Http.BucketSettings.GrantsKey, Folder)).MustBe(
            Errno.NotPermitted,
            "S3"
        );
        await Ann.PutBucketAclAsync(new() { BucketName = B, ACL = S3CannedACL.Private });
        await RefusedAsync("AccessDenied", bob.ReadAsync(B, $"{key}2"));

        await MustAsync("mv", Folder, $"{Folder}-old");
        await RefusedAsync("NoSuchBucket", Ann.ReadAsync(B, key));
        Assert.Equal("first", await Ann.ReadAsync($"{B}-old", key));
        await MustAsync("mv", $"{Folder}-old", Folder);
        await bob.PutBucketAsync($"{B}-old");
        await bob.PutAsync($"{B}-old", key, "second");
        await MustAsync("mv", $"{Folder}-old", $"{Folder}-of-bob");
        await MustAsync("mv", Folder, $"{Folder}-old");
        Assert.Equal("first", await Ann.ReadAsync($"{B}-old", key));
        await RefusedAsync("AccessDenied", bob.ReadAsync($"{B}-old", key));
    }

    [Fact]
    public async Task A_symlink_is_a_bucket_only_if_the_directory_owner_or_root_created_it()
    {
        await Ann.PutAsync(B, "f", "text");
        await MustAsync("-r", "2001", "2001", "ln", $"{Folder}-own", Folder);
        await MustAsync("ln", $"{Folder}-root", Folder);
        // These two links are accepted only because their target does not exist yet.
        await MustAsync("-r", "2002", "2002", "ln", $"{Folder}-other", $"{Folder}-later");
        await MustAsync("ln", $"{Folder}-twice", $"{Folder}-other");
        await Ann.PutBucketAsync($"{B}-later");
        await Ann.PutAsync($"{B}-later", "f", "text");

        Assert.Equal("text", await Ann.ReadAsync($"{B}-own", "f"));
        Assert.Equal("text", await Ann.ReadAsync($"{B}-root", "f"));
        await RefusedAsync("NoSuchBucket", Ann.ReadAsync($"{B}-other", "f"));
        await RefusedAsync("NoSuchBucket", Ann.ReadAsync($"{B}-twice", "f"));
    }

    [Theory]
    [InlineData("partNumber=1&uploadId=X", true)]
    [InlineData("partNumber=1%26uploadId%3DX", false)]
    public async Task A_V2_presigned_URL_for_a_part_is_valid_for_nothing_else(string query, bool isValid)
    {
        var end = DateTimeOffset.UtcNow.AddHours(1).ToUnixTimeSeconds();
        var signature = Host.Http.SignatureV2.Sign(Ann.Secret, $"PUT\n\n\n{end}\n/{B}/f?partNumber=1&uploadId=X");
        var place = (await UrlAsync(HttpVerb.PUT, "f")).Split('?')[0];
        var url = $"{place}?{query}&AWSAccessKeyId={Ann.Id}&Expires={end}&Signature={Uri.EscapeDataString(signature)}";

        using var answer = await Http.PutAsync(url, new ByteArrayContent([1]));

        Assert.Contains(isValid ? "NoSuchUpload" : "SignatureDoesNotMatch", await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task A_key_is_visible_only_to_its_user_and_stops_working_when_removed()
    {
        (await Node.CliAsync("-r", "2002", "2002", "s3", "key", "show", Ann.Id)).MustBe(Errno.NoEntry, "");
        (await Node.CliAsync("-r", "2002", "2002", "s3", "key", "add", "--user", "0")).MustBe(Errno.NotPermitted, "");
        Assert.DoesNotContain(Ann.Id, await MustAsync("-r", "2002", "2002", "s3", "key", "ls"));
        var secret = (await MustAsync("-r", "2001", "2001", "s3", "key", "show", Ann.Id)).Split('\n', '=')[3];
        Assert.DoesNotContain(secret, await MustAsync("config", "dump") + await MustAsync("config", "changelog"));

        await MustAsync("-r", "2001", "2001", "s3", "key", "rm", Ann.Id);

        await Eventually.Is(
            () => CodeOfAsync(Ann.KeysAsync(B)),
            code => code == "InvalidAccessKeyId",
            "the key has ended"
        );
    }

    [Fact]
    public async Task Versions_can_be_restored_and_retention_protects_them_from_deletion()
    {
        await Ann.PutAsync(B, "f", "before");
        await Ann.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        var defaultRetention = new DefaultRetention { Mode = ObjectLockRetentionMode.Governance, Days = 1 };
        await Ann.PutObjectLockConfigurationAsync(
            new()
            {
                BucketName = B,
                ObjectLockConfiguration = new()
                {
                    ObjectLockEnabled = ObjectLockEnabled.Enabled,
                    Rule = new() { DefaultRetention = defaultRetention },
                },
            }
        );
        var kept = await Ann.PutAsync(B, "f", "kept");
        var marker = await Ann.DeleteObjectAsync(B, "f");

        await RefusedAsync("NoSuchKey", Ann.ReadAsync(B, "f"));
        Assert.Equal(
            [marker.VersionId, kept.VersionId, "null"],
            (await Ann.ListVersionsAsync(B)).Versions.Select(version => version.VersionId)
        );
        await RefusedAsync("AccessDenied", Ann.DeleteObjectAsync(B, "f", kept.VersionId));
        await Ann.DeleteObjectAsync(B, "f", marker.VersionId);
        Assert.Equal("kept", await MustAsync("cat", $"{Folder}/f"));
        (await Node.CliAsync("rm", $"{Folder}/f")).MustBe(Errno.NotPermitted, "object lock");
        await Ann.DeleteObjectAsync(
            new()
            {
                BucketName = B,
                Key = "f",
                VersionId = kept.VersionId,
                BypassGovernanceRetention = true,
            }
        );
        Assert.Equal("before", await Ann.ReadAsync(B, "f"));
    }

    [Fact]
    public async Task A_browser_POST_is_limited_by_its_policy_and_by_the_CORS_origins_of_the_bucket()
    {
        await Ann.PutCORSConfigurationAsync(
            B,
            new() { Rules = [new() { AllowedMethods = ["POST"], AllowedOrigins = ["https://*.example.org"] }] }
        );
        var form = await Ann.CreatePresignedPostAsync(
            new()
            {
                BucketName = B,
                Key = "up",
                Expires = DateTime.UtcNow.AddHours(1),
                Conditions = [S3PostCondition.ContentLengthRange(1, 5)],
            }
        );

        Assert.Equal((HttpStatusCode.BadRequest, true), await PostAsync("up", "too long", "https://a.example.org"));
        Assert.Equal((HttpStatusCode.Forbidden, false), await PostAsync("other", "hello", "https://example.com"));
        Assert.Empty(await Ann.KeysAsync(B));
        Assert.Equal((HttpStatusCode.NoContent, true), await PostAsync("up", "hello", "https://a.example.org"));
        Assert.Equal("hello", await Ann.ReadAsync(B, "up"));

        async Task<(HttpStatusCode, bool)> PostAsync(string key, string text, string origin)
        {
            using var body = new MultipartFormDataContent();
            foreach (var (name, value) in form.Fields)
                body.Add(new StringContent(name == "key" ? key : value), name);
            body.Add(new StringContent(text), "file", "f.txt");
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://{Node.Status.S3}/{B}")
            {
                Content = body,
                Headers = { { "Origin", origin } },
            };
            using var answer = await Http.SendAsync(request);
            return (answer.StatusCode, answer.Headers.Contains("Access-Control-Allow-Origin"));
        }
    }
}
