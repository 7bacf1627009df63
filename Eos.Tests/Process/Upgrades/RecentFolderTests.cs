using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Amazon.Runtime;
using Eos.Instance;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Processes.EarlierFolderTests;

namespace Eos.Tests.Processes;

/// <summary>Checks that a node starts on data folders of formats 7 to 9, which have unfinished work.</summary>
public sealed class RecentFolderTests
{
    /// <summary>The first digits of the SHA-256 hashes of files that were updated, appended to or striped.</summary>
    private static readonly (string Path, string Hash)[] HashesOfFormat7 =
    [
        ("home/user1/db", "fd49977cbb13d1fe"),
        ("home/user1/log", "8fe11854f3f2fd9f"),
        ("lab/rs/f", "b2bc7d3f8b652d2e"),
        (".snap/monday/home/user1/db", "e3366edc707b5443"),
        (".snap/tuesday/home/user1/db", "c4767e5be167b942"),
        (".snap/tuesday/home/user1/log", "f18371386fc39e0f"),
    ];

    /// <inheritdoc cref="HashesOfFormat7"/>
    private static readonly (string Path, string Hash)[] HashesOfFormat8 =
    [
        ("home/user1/db", "8d546903ac2995e6"),
        ("home/user1/log", "2d9d69d44ed8b036"),
        ("teams/team1/team-data/d/small", "8b5b9db0c13db242"),
        (".snap/monday/home/user1/db", "e3366edc707b5443"),
        (".snap/tuesday/home/user1/db", "80f30ff7e7e30e22"),
        (".snap/tuesday/home/user1/log", "478e476b42de445a"),
    ];

    /// <summary>Release 0.6.0 created this instance and was then killed. The credentials are only examples.</summary>
    [Fact]
    public async Task A_folder_of_format_7_keeps_its_updates_snapshots_shares_and_multipart_object()
    {
        await using var node = new EosProcess();
        await StartOnFolderAsync(node, 7, "--set", "eos.fst.filesystems=3");
        using var owner = new S3User(node.Status.S3, new BasicAWSCredentials("EXAMPLEKEY", "example-only-secret"));

        await HasHashesAsync(node, HashesOfFormat7);
        Assert.Equal(Numbers, await MustAsync(node, "-r 70001 70001 cat /eos/dev/home/user1/shared/a"));
        Assert.Equal(Numbers, await MustAsync(node, "-r 70002 70002 cat /eos/dev/home/user1/note"));
        (await node.CliAsync("-r", "70001", "70001", "cat", "/eos/dev/home/user1/note")).MustBe(Errno.AccessDenied, "");

        using var parts = await owner.GetObjectAsync("site", "parts");
        var md5 = Convert.ToHexStringLower(await MD5.HashDataAsync(parts.ResponseStream));
        Assert.Equal(("\"abbf30bee4531e1c0ed9405a0003b7ee-3\"", "f6432d7ab7d59a632ef08b641f1723d0"), (parts.ETag, md5));
        var block = await owner.GetPublicAccessBlockAsync(new() { BucketName = "site" });
        Assert.True(block.PublicAccessBlockConfiguration.BlockPublicPolicy);
        Assert.Contains("converted the instance to format 9", node.Log);
        Assert.Equal("9\n", FormatOf(node));
    }

    /// <summary>The folder of format 7 with a lifecycle rule, which has not acted because its service is off.</summary>
    [Fact]
    public async Task A_folder_of_format_7_completes_its_open_upload_and_applies_its_lifecycle_rule()
    {
        await using var node = new EosProcess();
        await UnpackAsync("node-of-format-7-with-rule", node.Data);
        await StartAgainAsync(node, "--set", "eos.fst.filesystems=3");
        using var owner = new S3User(node.Status.S3, new BasicAWSCredentials("EXAMPLEKEY", "example-only-secret"));

        Assert.Equal(32, (await CompleteOpenUploadAsync(owner)).Length);
        Assert.Equal(["rules/expired", "rules/kept"], await ListAsync());

        await MustAsync(node, "service release");
        await MustAsync(node, "space config default space.lru.interval=1");
        await MustAsync(node, "space config default space.lifecycle=on");
        await Eventually.Is(ListAsync, keys => keys is ["rules/kept"], "the rule has removed its object");

        async Task<List<string>> ListAsync() =>
            (await owner.ListObjectsV2Async(new() { BucketName = "site", Prefix = "rules/" })).S3Objects.ConvertAll(
                one => one.Key
            );
    }

    /// <summary>Release 0.7.0 created this instance and was killed during synced writes.</summary>
    [Fact]
    public async Task A_folder_of_format_8_keeps_its_synced_writes_team_bucket_and_open_upload_through_the_upgrade()
    {
        await using var node = new EosProcess();
        await StartOnFolderAsync(node, 8, "--set", "eos.fst.filesystems=3");
        using var owner = new S3User(node.Status.S3, new BasicAWSCredentials("EXAMPLEKEY", "example-only-secret"));
        using var member = new S3User(node.Status.S3, new BasicAWSCredentials("EXAMPLEKEY2", "example-only-secret"));

        await HasHashesAsync(node, HashesOfFormat8);
        Assert.Contains("Example User", await MustAsync(node, "user ls --full-names"));
        Assert.Equal(Numbers, await MustAsync(node, "-r 70001 70001 cat /eos/dev/home/user1/shared/a"));
        (await node.CliAsync("-r", "70001", "70001", "cat", "/eos/dev/home/user1/shared/closed")).MustBe(
            Errno.AccessDenied,
            ""
        );
        Assert.Equal(3, (await member.ListVersionsAsync("team-data")).Versions.Count);
        Assert.Contains("converted the instance to format 9", node.Log);
        Assert.Equal("9\n", FormatOf(node));

        Assert.Contains("success: the instance has format 10", await MustAsync(node, "upgrade finish"));

        Assert.Equal("10\n", FormatOf(node));
        await CompleteOpenUploadAsync(owner);
        await HasHashesAsync(node, HashesOfFormat8);
    }

    /// <summary>Release 0.8.0 created this instance with <c>--tls</c>, and was killed.</summary>
    [Fact]
    public async Task A_folder_of_format_9_keeps_its_readers_and_keys_through_the_upgrade_until_a_reset_closes_it()
    {
        await using var node = new EosProcess();
        string[] anyTlsPort = ["--set", "eos.http.ssl.port=0"];
        await StartOnFolderAsync(node, 9, anyTlsPort);
        using var anonymous = DirectHttp.Client(Eventually.Timeout);
        var pem = await File.ReadAllTextAsync(Path.Combine(node.Data, "authority.pem"));
        using var authority = X509Certificate2.CreateFromPem(pem);
        var s3 = node.Status.Values["s3s"]; // With --tls, file contents need TLS even on loopback.
        using var camera = new S3User(s3, new BasicAWSCredentials("CAMERAKEY", "example-only-secret"), authority);
        using var reader = new S3User(s3, new BasicAWSCredentials("POLICYKEY", "example-only-secret"), authority);

        await IsAsBeforeAsync();
        Assert.DoesNotContain("converted the instance", node.Log);
        Assert.Contains("success: the instance has format 10", await MustAsync(node, "upgrade finish"));
        await node.KillAsync();
        await StartAgainAsync(node, [.. anyTlsPort, "--set", $"eos.s3.ssl-port={s3.Split(':')[^1]}"]);
        await IsAsBeforeAsync();

        await MustAsync(node, "config reset");
        var reset = await MustAsync(node, "config dump");
        Assert.All((string[])["vid:anonymous", "network:"], setting => Assert.DoesNotContain(setting, reset));

        async Task IsAsBeforeAsync()
        {
            var settings = await MustAsync(node, "config dump");
            Assert.All(OlderDefaults.Of(9), row =>
                Assert.Contains($"{row.Section}:{row.Key} => {row.Value}", settings)
            );
            using var listing = await anonymous.GetAsync($"http://{node.Status.Http}/eos/dev/plain/");
            Assert.Equal(HttpStatusCode.OK, listing.StatusCode);

            foreach (var path in (string[])["plain/open", "plain/mode600", "teams/team1/.snap/monday/folder/a"])
                Assert.Equal(Numbers, await MustAsync(node, $"-r 70001 70001 cat /eos/dev/{path}"));
            Assert.Equal(Numbers, await MustAsync(node, "-r 70000 70000 cat /eos/dev/teams/team1/private"));
            var closed = await node.CliAsync("-r", "70001", "70001", "cat", "/eos/dev/teams/team1/private");
            closed.MustBe(Errno.AccessDenied, "");

            Assert.Equal("raw/one", await reader.ReadAsync("detector", "raw/one"));
            Assert.Equal("AccessDenied", await StsUser.ErrorOfAsync(reader.ReadAsync("detector", "hidden/two")));
            Assert.Equal("AccessDenied", await StsUser.ErrorOfAsync(camera.ReadAsync("detector", "raw/one")));
        }
    }

    private static async Task HasHashesAsync(EosProcess node, (string Path, string Hash)[] files)
    {
        foreach (var (path, hash) in files)
        {
            await MustAsync(node, $"cp /eos/dev/{path} {node.Scratch(hash)}");
            var bytes = await File.ReadAllBytesAsync(node.Scratch(hash));
            File.Delete(node.Scratch(hash));
            Assert.StartsWith(hash, Convert.ToHexStringLower(SHA256.HashData(bytes)));
        }
    }

    /// <summary>Finds the bucket's only unfinished upload by listings, completes it, and returns its id.</summary>
    private static async Task<string> CompleteOpenUploadAsync(S3User owner)
    {
        var upload = Assert.Single((await owner.ListMultipartUploadsAsync("site")).MultipartUploads);
        var part = Assert.Single((await owner.ListPartsAsync("site", upload.Key, upload.UploadId)).Parts);

        await owner.CompleteMultipartUploadAsync(
            new()
            {
                BucketName = "site",
                Key = upload.Key,
                UploadId = upload.UploadId,
                PartETags = [new(1, part.ETag)],
            }
        );

        Assert.Equal(
            string.Concat(Enumerable.Repeat("part", 1000)),
            Encoding.ASCII.GetString(await owner.ReadBytesAsync("site", upload.Key))
        );
        Assert.Empty((await owner.ListMultipartUploadsAsync("site")).MultipartUploads ?? []);
        return upload.UploadId;
    }
}
