using Amazon.S3;
using Amazon.S3.Model;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>Damages finished copies of MinIO's buckets, each in one way, and expects the check to name it.</summary>
[Collection(nameof(S3Test))]
public sealed class SyncCheckTests(OneNode one) : S3Test(one)
{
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
