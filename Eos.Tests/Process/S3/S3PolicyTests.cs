using System.Net;
using Amazon.S3;
using Amazon.S3.Model;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

[Collection(nameof(S3Test))]
public sealed class S3PolicyTests(OneNode one) : S3Test(one)
{
    protected override bool HasPublicBuckets => true;

    [Fact]
    public async Task Only_the_owner_can_store_and_delete_a_policy_and_it_is_returned_unchanged()
    {
        using var bob = await CreateAsync(Node, 2002);
        var policy = PolicyOf(Allow("s3:ListBucket", ""));
        await RefusedAsync("AccessDenied", bob.PutBucketPolicyAsync(B, policy));
        await Ann.PutBucketPolicyAsync(B, policy);
        Assert.Equal(policy, (await Ann.GetBucketPolicyAsync(B)).Policy);
        Assert.True((await Ann.GetBucketPolicyStatusAsync(new() { BucketName = B })).PolicyStatus.IsPublic);
        Assert.Empty(await bob.KeysAsync(B));
        await RefusedAsync("AccessDenied", bob.DeleteBucketPolicyAsync(B));
        await Ann.DeleteBucketPolicyAsync(B);
        await RefusedAsync("AccessDenied", bob.KeysAsync(B));
        await RefusedAsync("MalformedPolicy", Ann.PutBucketPolicyAsync(B, policy.Replace(B, "another-bucket")));
    }

    [Fact]
    public async Task An_Allow_applies_only_to_S3_and_a_Deny_applies_to_every_protocol()
    {
        await Node.AllowAnonymousAsync();
        using var bob = await CreateAsync(Node, 2002);
        foreach (var key in (string[])["open/a", "open/secret", "closed"])
            await Ann.PutAsync(B, key, key);
        await Ann.PutBucketPolicyAsync(B, PolicyOf(Allow("s3:GetObject", "/open/*"), Deny("s3:*", "/open/secret")));

        Assert.Equal("open/a", await bob.ReadAsync(B, "open/a"));
        Assert.Equal("open/a", await Http.GetStringAsync($"http://{Node.Status.S3}/{B}/open/a"));
        await RefusedAsync("AccessDenied", bob.ReadAsync(B, "closed"));
        await RefusedAsync("AccessDenied", bob.PutAsync(B, "open/b", "text"));
        await RefusedAsync("AccessDenied", Ann.ReadAsync(B, "open/secret"));
        (await Node.CliAsync("-r", "2002", "2002", "cat", $"{Folder}/open/a")).MustBe(Errno.AccessDenied, "");
        (await Node.CliAsync("-r", "2001", "2001", "cat", $"{Folder}/open/secret")).MustBe(
            Errno.AccessDenied,
            "policy"
        );
        (await Node.CliAsync("-r", "2001", "2001", "mv", $"{Folder}/open", $"{Folder}/moved")).MustBe(
            Errno.AccessDenied,
            "policy"
        );
    }

    [Fact]
    public async Task Conditions_evaluate_tags_headers_and_the_source_of_a_copy()
    {
        using var bob = await CreateAsync(Node, 2002);
        await Ann.PutAsync(B, "tagged", "text", put => put.TagSet = [new() { Key = "class", Value = "public" }]);
        await Ann.PutAsync(B, "plain", "text");
        await Ann.PutBucketPolicyAsync(
            B,
            PolicyOf(
                Allow("s3:GetObject", "/*", """{"StringEquals":{"s3:ExistingObjectTag/class":"public"}}"""),
                Allow("s3:PutObject", "/*", """{"StringEquals":{"s3:x-amz-acl":"private"}}""")
            )
        );

        Assert.Equal("text", await bob.ReadAsync(B, "tagged"));
        await RefusedAsync("AccessDenied", bob.ReadAsync(B, "plain"));
        await RefusedAsync("AccessDenied", bob.PutAsync(B, "new", "text"));
        await bob.PutAsync(B, "new", "text", put => put.CannedACL = S3CannedACL.Private);
        var copy = new CopyObjectRequest
        {
            SourceBucket = B,
            SourceKey = "plain",
            DestinationBucket = B,
            DestinationKey = "copy",
            CannedACL = S3CannedACL.Private,
        };
        await RefusedAsync("AccessDenied", bob.CopyObjectAsync(copy));
        copy.SourceKey = "tagged";
        await bob.CopyObjectAsync(copy);
    }

    [Fact]
    public async Task The_versions_of_a_private_object_stay_private_after_it_is_deleted()
    {
        using var bob = await CreateAsync(Node, 2002);
        await Ann.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        await Ann.PutBucketPolicyAsync(B, PolicyOf(Allow("s3:*", "/*")));
        var oldest = (await Ann.PutAsync(B, "k", "first")).VersionId;
        await Ann.PutAsync(B, "k", "second");
        Assert.Equal("first", await bob.ReadAsync(B, "k", oldest));
        await MustAsync("chmod", "600", $"{Folder}/k");
        await Ann.DeleteObjectAsync(B, "k");
        await RefusedAsync("AccessDenied", bob.ReadAsync(B, "k", oldest));
        Assert.Equal("first", await Ann.ReadAsync(B, "k", oldest));
    }

    [Fact]
    public async Task Storage_classes_are_accepted_and_only_objects_on_tape_are_restored()
    {
        await Ann.PutAsync(B, "k", "text", put => put.StorageClass = S3StorageClass.StandardInfrequentAccess);
        Assert.Equal("text", await Ann.ReadAsync(B, "k"));
        await RefusedAsync("InvalidStorageClass", Ann.PutAsync(B, "k", "text", put => put.StorageClass = new("NONE")));
        await RefusedAsync("InvalidObjectState", Ann.RestoreObjectAsync(B, "k", 1));
    }

    [Fact]
    public async Task A_bucket_named_minio_keeps_its_objects_and_does_not_affect_health_probes()
    {
        var probe = $"http://{Node.Status.S3}/minio/health/ready";
        Assert.Equal("", await Http.GetStringAsync(probe));

        await Ann.PutBucketAsync("minio");
        await Ann.PutAsync("minio", "health/ready", "private");

        Assert.Equal("", await Http.GetStringAsync(probe));
        Assert.Equal("private", await Ann.ReadAsync("minio", "health/ready"));
    }

    [Theory]
    [InlineData("s3:GetObjectTagging")]
    [InlineData("s3:PutObjectTagging")]
    [InlineData("s3:DeleteObjectTagging")]
    [InlineData("s3:GetObjectAcl")]
    [InlineData("s3:GetObject")]
    public async Task An_Allow_permits_only_its_action_and_only_on_objects_with_the_tag(string allowed)
    {
        using var bob = await CreateAsync(Node, 2002);
        Dictionary<string, Func<string, Task>> requests = new()
        {
            ["s3:GetObject"] = key => bob.ReadAsync(B, key),
            ["s3:GetObjectAcl"] = key => bob.GetObjectAclAsync(new() { BucketName = B, Key = key }),
            ["s3:GetObjectTagging"] = key => bob.GetObjectTaggingAsync(new() { BucketName = B, Key = key }),
            ["s3:PutObjectTagging"] = key =>
                bob.PutObjectTaggingAsync(
                    new()
                    {
                        BucketName = B,
                        Key = key,
                        Tagging = new() { TagSet = TagsOf("open") },
                    }
                ),
            ["s3:DeleteObjectTagging"] = key => bob.DeleteObjectTaggingAsync(new() { BucketName = B, Key = key }),
        };
        foreach (var key in (string[])["open", "closed"])
            await Ann.PutAsync(B, key, "text", put => put.TagSet = TagsOf(key));
        await Ann.PutBucketPolicyAsync(
            B,
            PolicyOf(Allow(allowed, "/*", """{"StringEquals":{"s3:ExistingObjectTag/class":"open"}}"""))
        );

        foreach (var (action, request) in requests)
        {
            Assert.Equal(action == allowed ? "" : "AccessDenied", await CodeOfAsync(request("open")));
            await RefusedAsync("AccessDenied", request("closed"));
        }

        static List<Tag> TagsOf(string value) => [new() { Key = "class", Value = value }];
    }

    [Fact]
    public async Task Parts_need_PutObject_for_their_key_and_GetObject_for_their_source()
    {
        using var bob = await CreateAsync(Node, 2002);
        foreach (var key in (string[])["open/a", "closed"])
            await Ann.PutAsync(B, key, key);
        await Ann.PutBucketPolicyAsync(B, PolicyOf(Allow("s3:PutObject", "")));
        await RefusedAsync("AccessDenied", bob.InitiateMultipartUploadAsync(B, "whole"));
        await Ann.PutBucketPolicyAsync(B, PolicyOf(Allow("s3:PutObject", "/whole"), Allow("s3:GetObject", "/open/*")));

        var completion = await bob.PutPartsAsync(B, "whole", new byte[5 << 20]);
        await RefusedAsync("AccessDenied", bob.CopyPartAsync(B, "closed", B, "whole", completion.UploadId, 2));
        completion.AddPartETags(await bob.CopyPartAsync(B, "open/a", B, "whole", completion.UploadId, 2));
        await bob.CompleteMultipartUploadAsync(completion);

        Assert.EndsWith("open/a", await Ann.ReadAsync(B, "whole"));
    }

    [Fact]
    public async Task Conditions_evaluate_the_headers_of_a_copy_and_a_Deny_overrides_an_Allow()
    {
        using var bob = await CreateAsync(Node, 2002);
        foreach (var key in (string[])["open/a", "closed"])
            await Ann.PutAsync(B, key, key);
        await Ann.PutBucketPolicyAsync(
            B,
            PolicyOf(
                Allow("s3:GetObject", "/*"),
                Allow("s3:PutObject", "/source", $$$"""{"StringLike":{"s3:x-amz-copy-source":"{{{B}}}/open/*"}}"""),
                Allow("s3:PutObject", "/directive", """{"StringEquals":{"s3:x-amz-metadata-directive":"REPLACE"}}"""),
                Allow("s3:PutObject", "/acl"),
                Deny("s3:PutObject", "/acl", """{"StringLike":{"s3:x-amz-acl":"public*"}}""")
            )
        );

        await CopyAsync("open/a", "source", S3MetadataDirective.COPY);
        await RefusedAsync("AccessDenied", CopyAsync("closed", "source", S3MetadataDirective.COPY));
        await CopyAsync("closed", "directive", S3MetadataDirective.REPLACE);
        await RefusedAsync("AccessDenied", CopyAsync("closed", "directive", S3MetadataDirective.COPY));
        await bob.PutAsync(B, "acl", "text");
        await RefusedAsync("AccessDenied", bob.PutAsync(B, "acl", "", put => put.CannedACL = S3CannedACL.PublicRead));

        Task CopyAsync(string from, string to, S3MetadataDirective directive) =>
            bob.CopyObjectAsync(
                new()
                {
                    SourceBucket = B,
                    SourceKey = from,
                    DestinationBucket = B,
                    DestinationKey = to,
                    MetadataDirective = directive,
                }
            );
    }

    [Fact]
    public async Task List_permission_follows_wildcards_and_prefixes_and_a_Deny_overrides_the_ACL()
    {
        using var bob = await CreateAsync(Node, 2002);
        await Ann.PutAsync(B, "open/a", "text");
        await Ann.PutBucketPolicyAsync(B, PolicyOf(Allow("s3:ListBucket", "").Replace(B, "*")));
        Assert.Equal(["open/a"], await bob.KeysAsync(B));
        Assert.Single((await bob.ListObjectsAsync(B)).S3Objects);

        await Ann.PutBucketPolicyAsync(
            B,
            PolicyOf(Allow("s3:ListBucket", "", """{"StringLike":{"s3:prefix":"open/*"}}"""))
        );
        await RefusedAsync("NoSuchKey", bob.ReadAsync(B, "open/missing"));
        await RefusedAsync("AccessDenied", bob.ReadAsync(B, "closed/missing"));

        await Ann.PutBucketAclAsync(new() { BucketName = B, ACL = S3CannedACL.AuthenticatedRead });
        await Ann.PutBucketPolicyAsync(B, PolicyOf(Deny("s3:ListBucket", "")));
        await RefusedAsync("AccessDenied", bob.KeysAsync(B));
        await RefusedAsync("AccessDenied", bob.ListObjectsAsync(B));
    }

    [Fact]
    public async Task A_bucket_is_public_through_its_ACL_or_an_Allow_for_everyone_without_an_IP_condition()
    {
        Assert.False(await IsPublicAsync());
        var open = PolicyOf(Allow("s3:ListBucket", ""));
        await RefusedAsync("MalformedPolicy", Ann.PutBucketPolicyAsync(B, open.Replace("Principal", "NotPrincipal")));
        await Ann.PutBucketPolicyAsync(B, open.Replace("\"*\"", """{"AWS":"2002"}"""));
        Assert.False(await IsPublicAsync());
        await Ann.PutBucketPolicyAsync(
            B,
            PolicyOf(Allow("s3:ListBucket", "", """{"IpAddress":{"aws:SourceIp":"10.0.0.0/32"}}"""))
        );
        Assert.False(await IsPublicAsync());

        await Ann.DeleteBucketPolicyAsync(B);
        foreach (var acl in new[] { S3CannedACL.PublicRead, S3CannedACL.AuthenticatedRead })
        {
            await Ann.PutBucketAclAsync(new() { BucketName = B, ACL = acl });
            Assert.True(await IsPublicAsync());
        }

        async Task<bool?> IsPublicAsync() =>
            (await Ann.GetBucketPolicyStatusAsync(new() { BucketName = B })).PolicyStatus.IsPublic;
    }

    [Fact]
    public async Task A_Deny_that_cannot_apply_is_rejected()
    {
        await RefusedAsync("MalformedPolicy", Ann.PutBucketPolicyAsync(B, PolicyOf(Deny("s3:DeleteObject", ""))));
        await RefusedAsync("MalformedPolicy", Ann.PutBucketPolicyAsync(B, PolicyOf(Deny("s3:DeleteObjects", "/*"))));
    }

    [Theory]
    [InlineData("s3:PutObjectTagging", "{}")]
    [InlineData("s3:PutObject*", """{"StringEquals":{"s3:RequestObjectTag/class":"open"}}""")]
    public async Task A_Deny_of_tags_rejects_every_request_that_sets_them(string action, string condition)
    {
        List<Tag> tags = [new() { Key = "class", Value = "open" }];
        await Ann.PutAsync(B, "tagged", "text", put => put.TagSet = tags);
        await Ann.PutBucketPolicyAsync(B, PolicyOf(Deny(action, "/*", condition)));
        await Ann.PutAsync(B, "plain", "text");
        await Ann.CopyObjectAsync(B, "plain", B, "copy");

        await RefusedAsync("AccessDenied", Ann.PutAsync(B, "k", "text", put => put.TagSet = tags));
        await RefusedAsync("AccessDenied", Ann.CopyObjectAsync(B, "tagged", B, "k"));
        await RefusedAsync(
            "AccessDenied",
            Ann.InitiateMultipartUploadAsync(
                new()
                {
                    BucketName = B,
                    Key = "k",
                    TagSet = tags,
                }
            )
        );
        await RefusedAsync(
            "AccessDenied",
            Ann.PutObjectTaggingAsync(
                new()
                {
                    BucketName = B,
                    Key = "plain",
                    Tagging = new() { TagSet = tags },
                }
            )
        );
    }

    [Fact]
    public async Task A_Deny_of_ACLs_or_attributes_rejects_the_requests_that_use_them()
    {
        await Ann.PutBucketPolicyAsync(
            B,
            PolicyOf(Deny("s3:PutObjectAcl", "/*"), Deny("s3:GetObjectAttributes", "/*"))
        );
        await Ann.PutAsync(B, "k", "text", put => put.CannedACL = S3CannedACL.Private);
        Assert.Equal("text", await Ann.ReadAsync(B, "k"));

        await RefusedAsync(
            "AccessDenied",
            Ann.PutAsync(B, "k", "", put => put.CannedACL = S3CannedACL.BucketOwnerRead)
        );
        await RefusedAsync(
            "AccessDenied",
            Ann.GetObjectAttributesAsync(
                new()
                {
                    BucketName = B,
                    Key = "k",
                    ObjectAttributes = [ObjectAttributes.ETag],
                }
            )
        );
    }

    private string Deny(string action, string keys, string condition = "{}") =>
        Allow(action, keys, condition).Replace("Allow", "Deny");

    private static string PolicyOf(params string[] statements) =>
        $$"""{"Version":"2012-10-17","Statement":[{{string.Join(',', statements)}}]}""";

    private string Allow(string action, string keys, string condition = "{}") =>
        $$"""{"Effect":"Allow","Principal":"*","Action":"{{action}}","Resource":"arn:aws:s3:::{{B}}{{keys}}","Condition":{{condition}}}""";
}
