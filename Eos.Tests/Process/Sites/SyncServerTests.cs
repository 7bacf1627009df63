using Amazon.S3;
using Amazon.S3.Model;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;
using ChecksumType = Amazon.S3.ChecksumType;

namespace Eos.Tests.Processes;

public sealed class SeaweedFactAttribute : FactAttribute
{
    public SeaweedFactAttribute() => Skip = Child.Missing("needs weed, which .ci/s3-clients installs", "weed");
}

/// <summary>Tests <c>eos sync --all</c> with a real MinIO or SeaweedFS as its source.</summary>
[Collection(nameof(S3Test))]
public sealed class SyncServerTests(OneNode one) : S3Test(one)
{
    private const Errno Differs = (Errno)1;

    private const string Check = "--checksum --dry-run --exit-code";

    private string Old => $"{B}-old";

    private string Copy => $"{Folder}-old";

    [MinioFact]
    public async Task Deleted_objects_fail_the_check_and_are_removed_only_within_the_guards()
    {
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.RunAsync(
            $"mc mb old/{Old}; for key in a d/b d/c kept; do echo $key | mc pipe old/{Old}/$key; done"
        );
        (await ImportAsync(minio)).MustBe(Errno.None, "5 created");
        await minio.RunAsync($"mc rm old/{Old}/a old/{Old}/d/b old/{Old}/d/c");

        (await ImportAsync(minio)).MustBe(Errno.None, "differs: entries only in the copy: 3\n");
        (await ImportAsync(minio, Check)).MustBe(Differs, "--accept: entries-only-in-the-copy\n");
        (await ImportAsync(minio, $"{Check} --accept entries-only-in-the-copy")).MustBe(Errno.None, "result: passed");
        (await ImportAsync(minio, "--delete --max-delete 2")).MustBe(Errno.Invalid, "3 entries exceed --max-delete 2");
        await Ann.PutAsync(Old, "mine", "text");
        (await ImportAsync(minio, "--delete")).MustBe(Errno.NotPermitted, "users have written there");
        await Ann.DeleteObjectAsync(Old, "mine");
        (await ImportAsync(minio, "--delete --dry-run")).MustBe(Errno.None, "3 removed");
        Assert.Equal(["a", "d/b", "d/c", "kept"], await Ann.KeysAsync(Old));

        (await ImportAsync(minio, "--delete --exclude /d/c")).MustBe(Errno.None, "2 removed");
        Assert.Equal(["d/c", "kept"], await Ann.KeysAsync(Old));
        await Ann.PutAsync(Old, "d/c", "d/c\n");
        (await ImportAsync(minio, "--delete")).MustBe(Errno.NotPermitted, $"such as {Copy}/d/c");
        await minio.RunAsync($"mc rm old/{Old}/kept");
        (await ImportAsync(minio, "--delete")).MustBe(Errno.Invalid, "its source is empty");
    }

    [MinioFact]
    public async Task Nothing_is_removed_for_a_wrong_source_or_after_an_incomplete_copy()
    {
        await using var minio = await RealS3Server.StartMinioAsync();
        await using var other = await RealS3Server.StartMinioAsync();
        await minio.RunAsync($"mc mb old/{Old} old/{B}; echo a > a; mc cp a old/{Old}; mc cp a old/{B}/b");
        await other.RunAsync($"mc mb old/{Old}; echo c | mc pipe old/{Old}/c");
        (await ImportAsync(minio)).MustBe(Errno.None, "");

        (await ImportAsync(other, "--delete")).MustBe(Errno.NotPermitted, "from another endpoint");
        (
            await minio.SyncAsync(Node, $"s3://{B}", Copy, "--all", "--owner", "2001:2001", "--delete", "--dry-run")
        ).MustBe(Errno.NotPermitted, "nothing was removed");
        await minio.RunAsync($"mc rm old/{Old}/a; mc mb old/{Old}/folder/");
        (await ImportAsync(minio, "--delete")).MustBe(Errno.Invalid, "its source is empty");
        await minio.Admin.PutAsync(Old, "moved", new string('x', 1 << 20));
        File.Delete(Directory.GetFiles(Path.Combine(minio.Data, Old), "part.1", SearchOption.AllDirectories).Single());
        var outcome = await ImportAsync(minio, "--delete");

        Assert.NotEqual(0, outcome.Code);
        Assert.Contains("some entries could not be copied", $"{outcome}");
        Assert.Equal(["a", "folder/"], await Ann.KeysAsync(Old));
    }

    [MinioFact]
    public async Task A_removal_follows_deleted_versions_and_markers_but_keeps_every_lock()
    {
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.RunAsync(
            $"""
            mc mb --with-lock old/{Old}; for key in back back held undone; do echo $key | mc pipe old/{Old}/$key; done
            mc retention set governance 1d old/{Old}/held; mc rm old/{Old}/held old/{Old}/undone
            """
        );
        (await ImportAsync(minio)).MustBe(Errno.None, "");
        await minio.RunAsync(
            $"mc undo old/{Old}/back; mc undo old/{Old}/undone; mc rm --versions --force --bypass old/{Old}/held"
        );

        (await ImportAsync(minio, "--delete")).MustBe(Errno.None, "2 removed").MustBe(Errno.None, "it is locked");

        Assert.Equal(["back", "undone"], await Ann.KeysAsync(Old));
        Assert.Equal(
            ["back", "held", "held", "undone"],
            (await Ann.ListVersionsAsync(Old)).Versions.Select(one => one.Key)
        );
        (await ImportAsync(minio, Check)).MustBe(Differs, "differs: entries only in the copy: 2\n");
    }

    [MinioFact]
    public async Task Text_empty_values_checksums_and_parts_arrive()
    {
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.RunAsync(
            $"""
            mc mb old/{Old}; echo text > f
            mc cp --attr 'place=Café;Content-Disposition=inline-é;Cache-Control=max-age=1,public' f old/{Old}/text
            """
        );
        var sum = await minio.Admin.PutAsync(Old, "sum", "text", put =>
        {
            put.ChecksumAlgorithm = ChecksumAlgorithm.SHA256;
            put.Metadata["empty"] = "";
        });
        await minio.Admin.CompleteMultipartUploadAsync(
            await minio.Admin.PutPartsAsync(Old, "parts", new byte[6 << 20])
        );

        (await ImportAsync(minio)).MustBe(Errno.None, "");
        (await minio.SyncAsync(Node, $"s3://{Old}", $"/eos/dev/{B}")).MustBe(
            Errno.None,
            "not copied: stored checksums"
        );

        foreach (var top in new[] { Copy, $"/eos/dev/{B}" })
        {
            var attributes = await MustAsync("attr", "ls", $"{top}/text");
            Assert.All(["place=\"Café\"", "disposition=\"inline-é\""], text => Assert.Contains(text, attributes));
            Assert.Contains("x-amz-meta-empty=\"\"", await MustAsync("attr", "ls", $"{top}/sum"));
        }

        var head = new GetObjectMetadataRequest
        {
            BucketName = Old,
            Key = "sum",
            ChecksumMode = ChecksumMode.ENABLED,
        };
        Assert.Equal(
            sum.ChecksumSHA256,
            Assert.IsType<string>((await Ann.GetObjectMetadataAsync(head)).ChecksumSHA256)
        );
        var part = await Ann.GetObjectMetadataAsync(
            new()
            {
                BucketName = Old,
                Key = "parts",
                PartNumber = 2,
            }
        );
        Assert.Equal((2, 1 << 20), (part.PartsCount, part.ContentLength));
        (await ImportAsync(minio, Check)).MustBe(Differs, "differs: headers: 1\n"); // Eos encodes what is not ASCII.
        (await ImportAsync(minio, $"{Check} --accept headers")).MustBe(Errno.None, "equal: part boundaries: 1\n");
    }

    [MinioFact]
    public async Task An_unreadable_earlier_version_does_not_keep_the_current_one_out()
    {
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.CreateVersionedAsync(Old);
        await minio.Admin.PutAsync(Old, "f", new string('x', 1 << 20));
        await minio.Admin.PutAsync(Old, "f", "current");
        File.Delete(Directory.GetFiles(Path.Combine(minio.Data, Old), "part.1", SearchOption.AllDirectories).Single());

        (await ImportAsync(minio)).MustBe(Errno.None, "not copied: earlier versions: 1\n");

        Assert.Equal("current", await Ann.ReadAsync(Old, "f"));
        (await ImportAsync(minio, Check)).MustBe(Differs, "--accept: earlier-versions\n");
        (await ImportAsync(minio, $"{Check} --accept-loss")).MustBe(Errno.None, "accepted: earlier versions\n");
    }

    [MinioFact]
    public async Task The_policy_of_a_MinIO_bucket_applies_only_to_anonymous_requests()
    {
        await Node.AllowAnonymousAsync();
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.RunAsync(
            $"mc mb old/{Old}; for key in page drafts/next; do echo $key | mc pipe old/{Old}/$key; done"
        );
        await minio.Admin.PutBucketPolicyAsync(Old, PolicyOf(Rule("Allow", "*", "*"), Rule("Deny", "*", "drafts/*")));
        using var nobody = Nobody(Node);
        using var bob = await CreateAsync(Node, 2002);

        (await ImportAsync(minio, Check)).MustBe(Differs, "not copied: public grants: 1\n");
        (await ImportAsync(minio, "--widen")).MustBe(Errno.None, "");

        Assert.Equal("drafts/next\n", await Ann.ReadAsync(Old, "drafts/next"));
        Assert.Equal("page\n", await nobody.ReadAsync(Old, "page"));
        await RefusedAsync("AccessDenied", nobody.ReadAsync(Old, "drafts/next"));
        await RefusedAsync("AccessDenied", bob.ReadAsync(Old, "drafts/next"));
        (await ImportAsync(minio, $"--widen {Check}")).MustBe(Errno.None, "result: passed");
    }

    [MinioFact]
    public async Task A_team_gets_its_bucket_by_name_and_an_owner_over_quota_gets_a_command()
    {
        var (user, team) = ($"u{B[..8]}", $"t{B[..8]}");
        await MustAsync("user", "add", user, "--uid", "2961", "--quota", "1M");
        await MustAsync("team", "add", team, user, "--quota", "1M");
        using var member = await CreateAsync(Node, 2961);
        using var folder = new TemporaryFolder();
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.RunAsync(
            $"for name in {B}-own {B}-team; do mc mb old/$name; head -c 2000000 /dev/zero > f; mc cp f old/$name; done"
        );
        string[] import = ["s3://", "/eos/dev/s3", "--all", "--map", folder.Of("map")];
        await File.WriteAllTextAsync(folder.Of("map"), $"bucket typo {user}");
        (await minio.SyncAsync(Node, import)).MustBe(Errno.NoEntry, "the bucket 'typo'");
        await File.WriteAllTextAsync(folder.Of("map"), $"bucket {B}-own {user}\nbucket {B}-team {team}");

        var outcome = (await minio.SyncAsync(Node, import)).MustBe(Errno.None, "differs: quotas of owners: 2\n");
        (await minio.SyncAsync(Node, [.. import, .. Check.Split(' ')])).MustBe(Differs, "--accept: quotas-of-owners\n");
        foreach (
            var line in outcome.Output.Split('\n').Where(line => line.StartsWith("eos ", StringComparison.Ordinal))
        )
            await MustAsync(line.Split(' ')[1..]);

        (await minio.SyncAsync(Node, [.. import, .. Check.Split(' ')])).MustBe(Errno.None, "result: passed");
        await member.PutAsync($"{B}-own", "next", "text");
        await member.PutAsync($"{B}-team", "next", "text");
        await RefusedAsync("AccessDenied", Ann.ReadAsync($"{B}-team", "f"));
        await minio.RunAsync($"mc rb --force old/{B}-own");
        await File.WriteAllTextAsync(folder.Of("map"), $"bucket {B}-team {team}");
        (await minio.SyncAsync(Node, import)).MustBe(Errno.None, "differs: buckets only in the copy: 1\n");
    }

    [MinioFact]
    public async Task The_extensions_of_MinIO_and_reserved_keys_are_named_and_can_be_accepted()
    {
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.RunAsync(
            $"""
            mc mb old/{Old}; mc version enable old/{Old} --excluded-prefixes tmp/; mc quota set old/{Old} --size 1GB
            mc ilm rule add --expire-days 9 --expire-all-object-versions old/{Old}
            for key in .snap/monday/f tmp/f; do echo $key | mc pipe old/{Old}/$key; done
            """
        );
        await Ann.PutBucketAsync(Old);

        var outcome = await ImportAsync(minio);

        string[] kinds = ["bucket quotas", "exclusions from versioning", "lifecycle actions", "snapshot keys"];
        Assert.All(kinds, kind => outcome.MustBe(Errno.None, $"not copied: {kind}: 1\n"));
        await MustAsync(outcome.Output.Split('\n')[0].Split(' ')[1..]);
        const string accepted = "exclusions-from-versioning,lifecycle-actions,snapshot-keys";
        (await ImportAsync(minio, Check)).MustBe(Differs, $"--accept: {accepted}\n");
        (await ImportAsync(minio, $"{Check} --accept {accepted}")).MustBe(Errno.None, "result: passed");
    }

    [MinioFact]
    public async Task The_import_and_its_check_read_all_pages_of_a_listing()
    {
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.CreateVersionedAsync(Old);
        await minio.RunAsync(
            $"mkdir keys; for n in $(seq 1100); do : > \"keys/a+b $n\"; done; mc cp -q -r keys old/{Old}"
        );
        await minio.RunAsync($"mc rm 'old/{Old}/keys/a+b 1' 'old/{Old}/keys/a+b 999'");

        (await ImportAsync(minio)).MustBe(Errno.None, "");

        var outcome = (await ImportAsync(minio, Check)).MustBe(Errno.None, "equal: contents: 1100\n");
        Assert.Contains("equal: current objects: 1098\nequal: delete markers: 2\n", outcome.Output);
    }

    [SeaweedFact]
    public async Task The_histories_of_SeaweedFS_arrive_in_their_order()
    {
        await using var weed = await RealS3Server.StartSeaweedAsync();
        await weed.CreateVersionedAsync(Old);
        foreach (var step in "deleted:old deleted: kept:old kept:new d/back:old d/back: d/back:new".Split(' '))
        {
            var (key, text) = (step.Split(':')[0], step.Split(':')[1]);
            await (
                text.Length == 0 ? weed.Admin.DeleteObjectAsync(Old, key) : (Task)weed.Admin.PutAsync(Old, key, text)
            );
        }

        (await ImportAsync(weed)).MustBe(Errno.None, "8 created");

        Assert.Equal(["d/back", "kept"], await Ann.KeysAsync(Old));
        Assert.Equal(("new", "new"), (await Ann.ReadAsync(Old, "d/back"), await Ann.ReadAsync(Old, "kept")));
        (await ImportAsync(weed, Check)).MustBe(Errno.None, "equal: delete markers: 2\n");
        var marker = (await weed.Admin.ListVersionsAsync(Old, "deleted")).Versions.Single(one =>
            one.IsDeleteMarker == true
        );
        await weed.Admin.DeleteObjectAsync(Old, "deleted", marker.VersionId);
        (await ImportAsync(weed, "--delete")).MustBe(Errno.None, "1 removed");
        Assert.Equal("old", await Ann.ReadAsync(Old, "deleted"));
    }

    [MinioFact]
    public async Task An_ordinary_bucket_of_MinIO_passes_the_check_until_it_changes()
    {
        await using var minio = await RealS3Server.StartMinioAsync();
        await MoveOrdinaryBucketAsync(minio);
    }

    [SeaweedFact]
    public async Task An_ordinary_bucket_of_SeaweedFS_passes_the_check_until_it_changes()
    {
        await using var weed = await RealS3Server.StartSeaweedAsync();
        await MoveOrdinaryBucketAsync(weed);
    }

    private async Task MoveOrdinaryBucketAsync(RealS3Server server)
    {
        await server.Admin.PutBucketAsync(Old);
        foreach (var key in new[] { "folder/", "a+b %20&<ü>?#", "gone/f", "tagged" })
            await server.Admin.PutAsync(Old, key, "");
        await server.Admin.PutAsync(Old, "packed", "not gzip", put => put.Headers.ContentEncoding = "gzip");
        await PutPartsWithChecksumsAsync(server.Admin, "composite", ChecksumType.COMPOSITE);
        await PutPartsWithChecksumsAsync(server.Admin, "whole", ChecksumType.FULL_OBJECT);
        (await ImportAsync(server)).MustBe(Errno.None, "");
        (await ImportAsync(server, Check)).MustBe(Errno.None, "equal: current objects: 7\n");

        await server.Admin.DeleteObjectAsync(Old, "gone/f");
        await server.Admin.PutObjectTaggingAsync(
            new()
            {
                BucketName = Old,
                Key = "tagged",
                Tagging = new() { TagSet = [new() { Key = "empty", Value = "" }] },
            }
        );
        (await ImportAsync(server, Check))
            .MustBe(Differs, "differs: entries only in the copy: 1\n")
            .MustBe(Differs, "differs: tags: 1\n");
        (await ImportAsync(server, "--delete")).MustBe(Errno.None, "1 removed");
        (await ImportAsync(server, Check)).MustBe(Errno.None, "equal: current objects: 6\n");
    }

    private async Task PutPartsWithChecksumsAsync(S3User user, string key, ChecksumType type)
    {
        var upload = await user.InitiateMultipartUploadAsync(
            new()
            {
                BucketName = Old,
                Key = key,
                ChecksumAlgorithm = ChecksumAlgorithm.CRC32,
                ChecksumType = type,
            }
        );
        var completion = new CompleteMultipartUploadRequest
        {
            BucketName = Old,
            Key = key,
            UploadId = upload.UploadId,
            ChecksumType = type,
            PartETags = [],
        };
        foreach (var (index, size) in new[] { (5 << 20) + 1, 7 }.Index())
        {
            var part = await user.UploadPartAsync(
                new()
                {
                    BucketName = Old,
                    Key = key,
                    UploadId = upload.UploadId,
                    PartNumber = index + 1,
                    InputStream = new MemoryStream(new byte[size]),
                    ChecksumAlgorithm = ChecksumAlgorithm.CRC32,
                }
            );
            completion.PartETags.Add(new(index + 1, part.ETag) { ChecksumCRC32 = part.ChecksumCRC32 });
        }

        await user.CompleteMultipartUploadAsync(completion);
    }

    private static string PolicyOf(params string[] statements) =>
        $$"""{"Version": "2012-10-17", "Statement": [{{string.Join(',', statements)}}]}""";

    private string Rule(string effect, string principal, string keys) =>
        $$"""
            {"Effect": "{{effect}}", "Principal": {"AWS": ["{{principal}}"]},
             "Action": ["s3:GetObject"], "Resource": ["arn:aws:s3:::{{Old}}/{{keys}}"]}
            """;

    private Task<Outcome> ImportAsync(RealS3Server server, string options = "") =>
        server.SyncAsync(
            Node,
            [
                $"s3://{Old}",
                Copy,
                "--all",
                "--owner",
                "2001:2001",
                .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries),
            ]
        );
}
