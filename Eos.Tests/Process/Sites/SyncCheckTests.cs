using Amazon.S3;
using Amazon.S3.Model;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Damages finished copies of MinIO's buckets, each in one way, and expects the check to name it.</summary>
[Collection(nameof(S3Test))]
public sealed class SyncCheckTests(OneNode one) : S3Test(one)
{
    private const Errno Differs = (Errno)1;

    private static readonly string[] Import = ["--all", "--owner", "2001:2001"],
        Check = [.. Import, "--checksum", "--dry-run", "--exit-code"];

    private (string Kind, Func<string, Task> Apply)[] Damages =>
        [
            ("part boundaries", bucket => SetAsync(bucket, "parts", "sys.s3.parts=5242881,4")),
            ("missing entries", bucket => Ann.DeleteObjectAsync(bucket, "f")),
            ("entries only in the copy", bucket => Ann.PutAsync(bucket, "new", "text")),
            ("entries only in the copy", bucket => RemoveVersionAsync(bucket, one => one.IsDeleteMarker == true)),
            ("earlier versions", bucket => RemoveVersionAsync(bucket, one => one is { Key: "f", IsLatest: false })),
            ("version ids", bucket => Ann.PutAsync(bucket, "f", "text")),
            ("contents", bucket => Ann.PutAsync(bucket, "f", "TEXT")),
            ("sizes", bucket => Ann.PutAsync(bucket, "f", "")),
            ("ETags", bucket => SetAsync(bucket, "f", $"sys.s3.etag={new string('0', 32)}")),
            ("headers", bucket => SetAsync(bucket, "f", "user.s3.header.x-amz-meta-place=other")),
            ("tags", bucket => SetAsync(bucket, "f", "user.s3.tags=a=b")),
            ("stored checksums", bucket => MustAsync("attr", "rm", "sys.s3.checksum", $"/eos/dev/s3/{bucket}/f")),
            ("legal holds", LiftHoldAsync),
            ("retention periods", ExtendRetentionAsync),
            ("bucket tags", bucket => Ann.PutBucketTaggingAsync(bucket, [new() { Key = "a", Value = "b" }])),
            ("modification times", bucket => MustAsync("touch", $"/eos/dev/s3/{bucket}/f")),
            ("delete markers", bucket => RemoveVersionAsync(bucket, one => one.IsDeleteMarker == true)),
            ("object lock settings", SetDefaultRetentionAsync),
            ("CORS settings", AllowOriginAsync),
            ("lifecycle rules", AddExpiryAsync),
            ("access", bucket => SetAsync(bucket, "", "sys.acl=u:2002:wx")),
            ("owners", bucket => MustAsync("chown", "2002:2002", $"/eos/dev/s3/{bucket}")),
            ("access", bucket => MustAsync("chmod", "755", $"/eos/dev/s3/{bucket}")),
            ("access", bucket => SetPolicyAsync(bucket, "Allow", "*")),
            ("access", bucket => SetPolicyAsync(bucket, "Allow", "2002")),
            ("access", bucket => Ann.PutObjectAclAsync(
                    new()
                    {
                        BucketName = bucket,
                        Key = "f",
                        GrantRead = "id=2002",
                    }
                )),
            ("access of owners", bucket => SetPolicyAsync(bucket, "Deny", "*")),
            ("access of owners", bucket => MustAsync("chmod", "500", $"/eos/dev/s3/{bucket}")),
        ];

    protected override bool HasPublicBuckets => true;

    [MinioFact]
    public async Task The_check_names_a_stored_header_that_the_S3_port_serves_differently()
    {
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.Admin.PutBucketAsync($"{B}-new");
        await minio.RunAsync($"echo text >f; mc cp --attr place=Z\u00fcrich f old/{B}-new/f");
        string[] sync = [$"s3://{B}-new", $"{Folder}-new"];
        (await minio.SyncAsync(Node, [.. sync, .. Import])).MustBe(Errno.None, "");

        (await minio.SyncAsync(Node, [.. sync, .. Check])).MustBe(Differs, "differs: headers: 1");

        Assert.DoesNotContain("EOSCHECK", await MustAsync("s3", "key", "ls"));
    }

    [MinioFact]
    public async Task The_check_names_each_damage_of_a_finished_copy()
    {
        await using var minio = await RealS3Server.StartMinioAsync();
        foreach (var (index, _) in Damages.Index())
            await FillAsync(minio.Admin, $"{B}-{index}");
        await minio.Admin.CompleteMultipartUploadAsync(
            await minio.Admin.PutPartsAsync($"{B}-0", "parts", new byte[(5 << 20) + 5])
        );
        (await minio.SyncAsync(Node, ["s3://", "/eos/dev/s3", .. Import])).MustBe(Errno.None, "");
        (await minio.SyncAsync(Node, ["s3://", "/eos/dev/s3", .. Check])).MustBe(Errno.None, "result: passed\n");

        var unnoticed = new List<string>();
        foreach (var (index, (kind, apply)) in Damages.Index())
        {
            var failure = await Record.ExceptionAsync(() => apply($"{B}-{index}"));
            var outcome = await minio.SyncAsync(Node, [$"s3://{B}-{index}", $"{Folder}-{index}", .. Check]);
            if (outcome.Code == 0 || !outcome.Output.Contains($"differs: {kind}: ", StringComparison.Ordinal))
                unnoticed.Add($"{index}, {kind}: {failure?.Message} {outcome}");
        }

        Assert.True(unnoticed.Count == 0, string.Join('\n', unnoticed));
    }

    [MinioFact]
    public async Task The_check_finds_lost_contents_behind_equal_properties()
    {
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.RunAsync($"mc mb old/{B}-0; (echo {B}; head -c 2000000 /dev/urandom) > f; mc cp f old/{B}-0");
        string[] sync = [$"s3://{B}-0", $"{Folder}-0"];
        (await minio.SyncAsync(Node, [.. sync, .. Import])).MustBe(Errno.None, "");
        await minio.RunAsync($"find '{Node.Data}' -path '*/fst/*' -type f -exec grep -la ^{B} {{}} + | xargs rm");

        (await minio.SyncAsync(Node, [.. sync, .. Check])).MustBe(Differs, "differs: contents: 1\n");
        await Eventually.Is(
            () => minio.SyncAsync(Node, [.. sync, .. Import, "--dry-run", "--exit-code"]),
            outcome => outcome.Code == 1 && outcome.Output.Contains("differs: contents: 1\n", StringComparison.Ordinal),
            "the check knows of the loss without --checksum"
        );
    }

    [MinioFact]
    public async Task The_check_fails_for_a_share_and_for_an_owner_whose_account_is_barred()
    {
        var (owner, other) = ($"o{B[..8]}", $"p{B[..8]}");
        await MustAsync("user", "add", owner, "--uid", "2962");
        await MustAsync("user", "add", other, "--uid", "2963");
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.RunAsync($"mc mb old/{B}-0; echo text | mc pipe old/{B}-0/d/f");
        string[] import = [$"s3://{B}-0", $"{Folder}-0", "--all", "--owner", owner],
            check = [.. import, "--dry-run", "--exit-code"];
        (await minio.SyncAsync(Node, import)).MustBe(Errno.None, "");
        (await minio.SyncAsync(Node, check)).MustBe(Errno.None, "result: passed");

        await MustAsync("access", "ban", "user", "2962");
        (await minio.SyncAsync(Node, check)).MustBe(Differs, "its owner is locked out");
        await MustAsync("access", "unban", "user", "2962");
        await MustAsync("-r", "2962", "2962", "share", "add", $"{Folder}-0/d", "--with", other);
        (await minio.SyncAsync(Node, check)).MustBe(Differs, "--accept: access\n");
        await MustAsync("user", "disable", owner);
        (await minio.SyncAsync(Node, check)).MustBe(Differs, "its owner is locked out");
    }

    [MinioFact]
    public async Task The_check_fails_for_a_key_whose_owner_is_barred()
    {
        var (owner, map, export) = ($"k{B[..8]}", Node.Scratch($"{B}.map"), Node.Scratch($"{B}.zip"));
        await MustAsync("user", "add", owner, "--uid", "2964");
        await File.WriteAllTextAsync(map, $"principal {owner} {owner}\n");
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.RunAsync(
            $"""
            mc mb old/{B}-0; mc admin user add old {owner} 'a long secret'
            mc admin policy attach old readonly --user {owner}; mc admin cluster iam export old --output '{export}'
            """
        );
        string[] import = ["s3://", "/eos/dev/s3", .. Import, "--map", map, "--iam", export],
            check = [.. import, "--dry-run", "--exit-code"];
        (await minio.SyncAsync(Node, import)).MustBe(Errno.None, "");
        (await minio.SyncAsync(Node, check)).MustBe(Errno.None, "result: passed");

        await MustAsync("access", "ban", "user", "2964");
        (await minio.SyncAsync(Node, check)).MustBe(Differs, "not copied: access keys: 1");
        await MustAsync("access", "unban", "user", "2964");
        await MustAsync("user", "disable", owner);
        (await minio.SyncAsync(Node, check)).MustBe(Differs, $"access key {owner}: its owner is locked out");
    }

    [MinioFact]
    public async Task A_copied_key_that_the_source_now_hides_is_compared_and_not_called_deleted()
    {
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.RunAsync($"mc mb old/{B}-0");
        await minio.Admin.PutAsync($"{B}-0", "z/b", "text");
        string[] sync = [$"s3://{B}-0", $"{Folder}-0"];
        (await minio.SyncAsync(Node, [.. sync, .. Import])).MustBe(Errno.None, "");
        await minio.Admin.PutAsync($"{B}-0", "z", "hides the other");
        Assert.Equal(["z"], await minio.Admin.KeysAsync($"{B}-0"));

        var run = await minio.SyncAsync(Node, [.. sync, .. Import]);

        Assert.DoesNotContain("was deleted", run.MustBe(Errno.None, "").Error);
        (await minio.SyncAsync(Node, [.. sync, .. Check])).MustBe(Errno.None, "equal: contents: 2");
    }

    [MinioFact]
    public async Task Objects_that_users_have_replaced_stay_when_their_source_changes_later()
    {
        var (bucket, keys) = ($"{B}-0", new[] { "copied", "imported", "parts", "put" });
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.RunAsync($"mc mb old/{bucket}; echo first | mc pipe old/{bucket}/copied");
        string[] sync = [$"s3://{bucket}", $"{Folder}-0"];
        (await minio.SyncAsync(Node, [.. sync, "--owner", "2001:2001"])).MustBe(Errno.None, "");
        await Task.WhenAll(keys[1..].Select(key => minio.Admin.PutAsync(bucket, key, "first")));
        (await minio.SyncAsync(Node, [.. sync, .. Import])).MustBe(Errno.None, "");
        await Ann.PutAsync(bucket, "put", "mine");
        await Ann.CompleteMultipartUploadAsync(await Ann.PutPartsAsync(bucket, "parts", "mine"u8.ToArray()));
        await Task.WhenAll(keys.Select(key => minio.Admin.PutAsync(bucket, key, "second")));

        (await minio.SyncAsync(Node, [.. sync, .. Import])).MustBe(Errno.Exists, "a user has written the copy");

        var contents = await Task.WhenAll(keys.Select(key => Ann.ReadAsync(bucket, key)));
        Assert.Equal(["second", "second", "mine", "mine"], contents);
    }

    [MinioFact]
    public async Task A_source_without_buckets_does_not_pass()
    {
        await using var minio = await RealS3Server.StartMinioAsync();

        (await minio.SyncAsync(Node, ["s3://", "/eos/dev/s3", .. Check])).MustBe(Differs, "there is none to compare");
    }

    private static async Task FillAsync(S3User admin, string bucket)
    {
        await admin.PutBucketAsync(new PutBucketRequest { BucketName = bucket, ObjectLockEnabledForBucket = true });
        await admin.PutAsync(bucket, "f", "first");
        await admin.PutAsync(bucket, "f", "text", put => put.Metadata["place"] = "here");
        await admin.PutAsync(bucket, "d/a b+ü", "text");
        await admin.DeleteObjectAsync(bucket, "d/a b+ü");
        await admin.PutAsync(bucket, "held", "text", put =>
        {
            put.ObjectLockLegalHoldStatus = ObjectLockLegalHoldStatus.On;
            put.ObjectLockMode = ObjectLockMode.Governance;
            put.ObjectLockRetainUntilDate = DateTime.UtcNow.AddDays(1);
            put.TagSet = [new() { Key = "kind", Value = "a b" }];
        });
    }

    private Task<string> SetAsync(string bucket, string key, string attribute) =>
        MustAsync("attr", "set", attribute, $"/eos/dev/s3/{bucket}/{key}");

    private async Task RemoveVersionAsync(string bucket, Predicate<S3ObjectVersion> selects)
    {
        var version = (await Ann.ListVersionsAsync(bucket)).Versions.Find(selects)!;
        await Ann.DeleteObjectAsync(bucket, version.Key, version.VersionId);
    }

    private Task SetDefaultRetentionAsync(string bucket)
    {
        var setting = new ObjectLockConfiguration
        {
            ObjectLockEnabled = ObjectLockEnabled.Enabled,
            Rule = new()
            {
                DefaultRetention = new() { Mode = ObjectLockRetentionMode.Governance, Days = 1 },
            },
        };
        return Ann.PutObjectLockConfigurationAsync(new() { BucketName = bucket, ObjectLockConfiguration = setting });
    }

    private Task AllowOriginAsync(string bucket) =>
        Ann.PutCORSConfigurationAsync(
            bucket,
            new() { Rules = [new() { AllowedMethods = ["GET"], AllowedOrigins = ["*"] }] }
        );

    private Task AddExpiryAsync(string bucket)
    {
        var rule = new LifecycleRule
        {
            Filter = new(),
            Status = LifecycleRuleStatus.Enabled,
            Expiration = new() { Days = 1 },
        };
        return Ann.PutLifecycleConfigurationAsync(bucket, new() { Rules = [rule] });
    }

    private Task LiftHoldAsync(string bucket) =>
        Ann.PutObjectLegalHoldAsync(
            new()
            {
                BucketName = bucket,
                Key = "held",
                LegalHold = new() { Status = ObjectLockLegalHoldStatus.Off },
            }
        );

    private Task ExtendRetentionAsync(string bucket) =>
        Ann.PutObjectRetentionAsync(
            new()
            {
                BucketName = bucket,
                Key = "held",
                Retention = new()
                {
                    Mode = ObjectLockRetentionMode.Governance,
                    RetainUntilDate = DateTime.UtcNow.AddDays(2),
                },
            }
        );

    private Task<PutBucketPolicyResponse> SetPolicyAsync(string bucket, string effect, string principal) =>
        Ann.PutBucketPolicyAsync(
            bucket,
            $$"""
            {"Statement": [{"Effect": "{{effect}}", "Principal": {"AWS": "{{principal}}"},
              "Action": "s3:GetObject", "Resource": "arn:aws:s3:::{{bucket}}/*"}]}
            """
        );
}
