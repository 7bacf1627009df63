using Amazon.S3;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

/// <summary>Tests <c>eos sync</c> from an S3 server, and into and out of buckets.</summary>
[Collection(nameof(S3Test))]
public sealed class SyncBucketTests(OneNode one) : S3Test(one)
{
    protected override bool HasPublicBuckets => true;

    [Fact]
    public async Task Damaged_longer_and_shorter_downloads_of_every_kind_are_not_stored()
    {
        await using var server = await FakeS3Server.StartAsync();
        foreach (
            var (kind, fault, size) in from kind in Enum.GetValues<ObjectKind>()
            from fault in Enum.GetValues<S3Fault>()
            from size in (int[])[99, 100, 300_000]
            select (kind, fault, size)
        )
        {
            server.Put($"{fault}-{kind}-{size}", new string('x', size), kind);
            server.ReadFaults[$"{fault}-{kind}-{size}"] = fault;
        }

        server.Put("empty", "");
        server.ReadFaults["empty"] = S3Fault.Longer;

        var outcome = await SyncAsync(server);

        var healthy = server.Objects.Keys.Where(key => server.ReadFaults[key] == S3Fault.None).ToList();
        Assert.Equal(healthy.Order(StringComparer.Ordinal), await Ann.KeysAsync(B));
        Assert.All(server.Objects.Keys.Except(healthy), key => Assert.Contains($"s3://old/{key}: ", outcome.Error));
        foreach (var key in healthy)
            Assert.Equal(server.Objects[key].Text, await Ann.ReadAsync(B, key));
    }

    [Fact]
    public async Task An_object_whose_ETag_is_no_digest_needs_an_option_and_two_equal_downloads()
    {
        await using var server = await FakeS3Server.StartAsync();
        server.HidesEncryption = true;
        server.Put("intact", "text", ObjectKind.Encrypted);
        server.Put("damaged", "text", ObjectKind.Encrypted);
        server.ReadFaults["damaged"] = S3Fault.Damaged;

        (await SyncAsync(server)).MustBe(Errno.InputOutput, "--opaque-etags");
        Assert.Empty(await Ann.KeysAsync(B));

        (await SyncAsync(server, "--opaque-etags")).MustBe(Errno.InputOutput, "damaged: two downloads");
        Assert.Equal("intact", Assert.Single(await Ann.KeysAsync(B)));
        Assert.Equal("text", await Ann.ReadAsync(B, "intact"));
    }

    [Fact]
    public async Task Imported_objects_follow_a_later_policy_and_a_shared_bucket_needs_widen()
    {
        using var bob = await CreateAsync(Node, 2002);
        await using var server = await FakeS3Server.StartAsync();
        server.Put("d/imported", "text");
        (await SyncAsync(server, "--owner", "2001:2001")).MustBe(Errno.None, "");
        await RefusedAsync("AccessDenied", bob.ReadAsync(B, "d/imported"));
        (await SyncAsync(server, "--owner", "2002:2002")).MustBe(Errno.NotPermitted, "belongs to another user");

        await Ann.PutBucketPolicyAsync(B, Policy("Allow", "GetObject", "*"));
        Assert.Equal("text", await bob.ReadAsync(B, "d/imported"));
        server.Put("later", "text");
        (await SyncAsync(server)).MustBe(Errno.NotPermitted, "lets other users read its objects; use --widen");
        Assert.Equal(["d/imported"], await Ann.KeysAsync(B));
        (await SyncAsync(server, "--widen")).MustBe(Errno.None, "");
        Assert.Equal("text", await bob.ReadAsync(B, "later"));
    }

    [Fact]
    public async Task A_policy_denies_the_writes_and_removals_of_a_sync_by_key()
    {
        await using var server = await FakeS3Server.StartAsync();
        await Ann.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        await Ann.PutAsync(B, "old.exe", "text");
        server.Put("new.exe", "text");
        server.Put("other", "text");
        string[] sync = ["-r", "2001", "2001", "sync", "s3://old", Folder, "--endpoint", server.Url];

        await Ann.PutBucketPolicyAsync(B, Policy("Deny", "PutObject", "*.exe"));
        (await Node.CliAsync(sync)).MustBe(Errno.AccessDenied, "new.exe");
        Assert.Equal(["old.exe", "other"], await Ann.KeysAsync(B));
        await Ann.PutBucketPolicyAsync(B, Policy("Deny", "DeleteObject", "*.exe"));
        (await Node.CliAsync([.. sync, "--delete"])).MustBe(Errno.AccessDenied, "old.exe");
        Assert.Equal(["new.exe", "old.exe", "other"], await Ann.KeysAsync(B));
    }

    [Fact]
    public async Task Imported_objects_get_the_default_retention_and_a_changed_one_becomes_a_new_version()
    {
        await using var server = await FakeS3Server.StartAsync();
        await Ann.PutBucketVersioningAsync(
            new()
            {
                BucketName = B,
                VersioningConfig = new() { Status = VersionStatus.Enabled },
            }
        );
        await Ann.PutObjectLockConfigurationAsync(
            new()
            {
                BucketName = B,
                ObjectLockConfiguration = new()
                {
                    ObjectLockEnabled = ObjectLockEnabled.Enabled,
                    Rule = new()
                    {
                        DefaultRetention = new() { Mode = ObjectLockRetentionMode.Governance, Days = 1 },
                    },
                },
            }
        );
        foreach (var text in (string[])["", "second"])
        {
            server.Put("f", text);
            (await SyncAsync(server, "--owner", "2001:2001")).MustBe(Errno.None, "");
        }

        var versions = (await Ann.ListVersionsAsync(B)).Versions;
        Assert.Equal([6L, 0L], versions.Select(version => version.Size));
        foreach (var version in versions)
            await RefusedAsync("AccessDenied", Ann.DeleteObjectAsync(B, "f", version.VersionId));
        (await SyncAsync(server, "--dry-run", "--exit-code", "--delete")).MustBe(Errno.None, "");
    }

    [Fact]
    public async Task Every_key_that_a_disk_cannot_hold_is_named()
    {
        using var local = new TemporaryFolder();
        foreach (var key in (string[])["plain", "item", "item/image", "logs//app", "/top/x", ".sys.k#.f", "data/"])
            await Ann.PutAsync(B, key, key);

        var outcome = await Node.CliAsync("sync", Folder, local.Of("out"));

        outcome.MustBe(Errno.Invalid, " 4 failed");
        Assert.All(["item", "logs/", "", "data/"], key => Assert.Contains($"{Folder}/{key}: skipped", outcome.Error));
        Assert.All(["plain", "item/image", ".sys.k#.f"], key =>
            Assert.Equal(key, File.ReadAllText(local.Of($"out/{key}")))
        );
    }

    [Fact]
    public async Task A_dry_run_accepts_any_key_for_a_bucket_that_does_not_exist_yet()
    {
        await using var server = await FakeS3Server.StartAsync();
        foreach (var key in (string[])["d/item", "d/item/image", "logs//app"])
            server.Put(key, key);

        await MustAsync("sync", "s3://old", $"{Folder}-new", "--endpoint", server.Url, "--dry-run");
    }

    [Fact]
    public async Task A_bucket_name_that_S3_refuses_is_not_created()
    {
        await using var server = await FakeS3Server.StartAsync();
        server.Put("key", "text");

        var outcome = await Node.CliAsync("sync", "s3://old", $"{Folder}_New", "--endpoint", server.Url);

        Assert.NotEqual(0, outcome.Code);
        Assert.Contains("a bucket name must be", outcome.Error, StringComparison.Ordinal);
        (await Node.CliAsync("ls", $"{Folder}_New")).MustBe(Errno.NoEntry, "");
    }

    [Fact]
    public async Task A_bucket_that_is_a_link_can_be_the_target_and_the_source()
    {
        await using var server = await FakeS3Server.StartAsync();
        using var local = new TemporaryFolder();
        server.Put("d/f", "text");
        await MustAsync("mkdir", $"/eos/dev/{B}");
        await MustAsync("chmod", "700", $"/eos/dev/{B}");
        await MustAsync("ln", $"{Folder}-link", $"/eos/dev/{B}");

        await MustAsync("sync", "s3://old", $"{Folder}-link", "--endpoint", server.Url);
        await MustAsync("sync", $"{Folder}-link", local.Of("out"));

        Assert.Equal("text", await File.ReadAllTextAsync(local.Of("out/d/f")));
    }

    [Fact]
    public async Task A_profile_supplies_the_region_and_runs_its_credential_process()
    {
        await using var server = await FakeS3Server.StartAsync();
        using var home = new TemporaryFolder();
        var authorization = "";
        server.OnRequest = request => authorization = $"{request.Headers.Authorization}";
        await File.WriteAllTextAsync(
            home.Of("key"),
            """{"Version": 1, "AccessKeyId": "FROMPROCESS", "SecretAccessKey": "s"}"""
        );
        Directory.CreateDirectory(home.Of(".aws"));

        (await RunWithAsync($"region = eu-north-1\ncredential_process = cat {home.Of("key")}")).MustBe(Errno.None, "");
        Assert.Matches("Credential=FROMPROCESS/[0-9]+/eu-north-1/", authorization);
        (await RunWithAsync("credential_process = false")).MustBe(Errno.AccessDenied, "credential_process returned no");
        (await RunWithAsync($"region =\ncredential_process = cat {home.Of("key")}")).MustBe(Errno.None, "");
        Assert.Matches("Credential=FROMPROCESS/[0-9]+/us-east-1/", authorization);
        (await RunWithAsync("region = \"eu-north-1\"")).MustBe(Errno.Invalid, "take no quotes");
        (await RunWithAsync("region")).MustBe(Errno.Invalid, "NAME = VALUE");

        async Task<Outcome> RunWithAsync(string profile)
        {
            await File.WriteAllTextAsync(home.Of(".aws/config"), $"[default]\n{profile}\n");
            var unset = Environment
                .GetEnvironmentVariables()
                .Keys.Cast<string>()
                .Where(name => name.StartsWith("AWS_", StringComparison.Ordinal));
            return await Child.RunAsync(
                "eos-cli.dll",
                ["sync", "s3://old", Folder, "--endpoint", server.Url],
                [
                    .. Node.Client,
                    .. unset.Select(name => (name, (string?)null)),
                    ("HOME", home.Path),
                    ("no_proxy", "127.0.0.1"),
                ]
            );
        }
    }

    private string Policy(string effect, string action, string keys) =>
        $$"""{"Version": "2012-10-17", "Statement": [{"Effect": "{{effect}}", "Principal": "*", "Action": "s3:{{action}}", "Resource": "arn:aws:s3:::{{B}}/{{keys}}"}]}""";

    private Task<Outcome> SyncAsync(FakeS3Server server, params string[] options) =>
        Node.CliAsync(["sync", "s3://old", Folder, "--endpoint", server.Url, .. options]);
}
