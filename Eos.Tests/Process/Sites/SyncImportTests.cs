using Amazon.S3;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.S3User;

namespace Eos.Tests.Processes;

/// <summary>Tests what <c>eos sync</c> reports as left behind, and <c>--all</c>, between two buckets.</summary>
[Collection(nameof(S3Test))]
public sealed class SyncImportTests(OneNode one) : S3Test(one)
{
    private const Errno Differs = (Errno)1;

    private static readonly string[] All = ["--all", "--owner", "2001:2001"],
        Check = ["--checksum", "--dry-run", "--exit-code"];

    private string Copy => $"{B}-copy";

    [Fact]
    public async Task An_ordinary_sync_counts_lost_versions_and_locks_and_its_check_fails()
    {
        await CreateHistoryAsync();

        var outcome = await SyncAsync();

        Assert.All(["earlier versions: 2", "delete markers: 1", "legal holds: 1", "object lock settings: 1"], line =>
            outcome.MustBe(Errno.None, $"not copied: {line}\n")
        );
        (await SyncAsync(Check)).MustBe(Differs, "lacks versions or locks");
        (await SyncAsync([.. Check, "--accept-loss"])).MustBe(Errno.None, "not copied: legal holds: 1");
    }

    [Fact]
    public async Task The_check_fails_if_the_source_hides_its_versioning()
    {
        await using var server = await FakeS3Server.StartAsync();
        server.Put("f", "text");
        server.HidesSettings = true;
        string[] sync = ["sync", "s3://old", Folder, "--endpoint", server.Url];

        (await Node.CliAsync(sync)).MustBe(Errno.None, "could not ask for earlier versions");
        (await Node.CliAsync([.. sync, .. Check])).MustBe(Differs, "lacks versions or locks");
    }

    [Fact]
    public async Task A_full_import_keeps_ids_and_order_and_later_runs_add_what_is_new()
    {
        await CreateHistoryAsync();
        (await SyncAsync(All)).MustBe(Errno.None, "");
        await Ann.PutAsync(B, "d/gone", "back");
        (await SyncAsync([.. All, .. Check])).MustBe(Differs, "1 created");
        (await SyncAsync(All)).MustBe(Errno.None, "1 created, 0 replaced, 0 updated");

        var (source, copy) = ((await Ann.ListVersionsAsync(B)).Versions, (await Ann.ListVersionsAsync(Copy)).Versions);
        Assert.Equal(
            source.Select(version => (version.Key, version.VersionId, version.IsDeleteMarker, version.LastModified)),
            copy.Select(version => (version.Key, version.VersionId, version.IsDeleteMarker, version.LastModified))
        );
        var held = source.First(version => version.Key == "paper").VersionId;
        await RefusedAsync("AccessDenied", Ann.DeleteObjectAsync(Copy, "paper", held));
        Assert.DoesNotContain("not copied", (await SyncAsync([.. All, .. Check])).MustBe(Errno.None, "").Output);
    }

    [Fact]
    public async Task A_bucket_without_a_policy_keeps_its_mapped_grants()
    {
        using var bob = await CreateAsync(Node, 2002);
        using var folder = new TemporaryFolder();
        await File.WriteAllTextAsync(folder.Of("map"), "user 2002 2002");
        await Ann.PutAsync(B, "f", "text", put => put.Headers["x-amz-grant-read"] = "id=2002");

        var outcome = (await SyncAsync([.. All, "--map", folder.Of("map")])).MustBe(Errno.None, "");

        Assert.DoesNotContain("not copied", outcome.Output);
        Assert.Equal("text", await bob.ReadAsync(Copy, "f"));
    }

    [Fact]
    public async Task A_version_written_after_the_switch_is_kept_and_named()
    {
        await CreateHistoryAsync();
        (await SyncAsync(All)).MustBe(Errno.None, "");
        await Ann.PutAsync(Copy, "paper", "later");

        (await SyncAsync(All)).MustBe(Errno.Exists, "is not the source's");

        Assert.Equal("later", await Ann.ReadAsync(Copy, "paper"));
    }

    [Fact]
    public async Task A_bucket_is_not_checked_against_itself()
    {
        await Ann.PutBucketAsync(Copy);
        await Ann.PutAsync(Copy, "f", "text");

        (await SyncFromAsync(Copy, [.. All, .. Check])).MustBe(Errno.Invalid, "itself; check the endpoint");
    }

    [Fact]
    public async Task Only_root_imports_and_only_into_a_bucket_of_the_named_owner()
    {
        using var bob = await CreateAsync(Node, 2002);
        await bob.PutBucketAsync(Copy);
        await Ann.PutAsync(B, "f", "text");

        (await SyncAsync([.. All, "--widen"])).MustBe(Errno.NotPermitted, "belongs to another user");
        (await Node.CliAsync("-r", "2002", "2002", "sync", "s3://old", $"{Folder}-copy", "--all")).MustBe(
            Errno.NotPermitted,
            "only root"
        );

        Assert.Empty(await bob.KeysAsync(Copy));
    }

    [Fact]
    public async Task A_team_bucket_receives_an_import_only_if_the_team_is_named_as_the_owner()
    {
        var team = $"t{B[..8]}";
        await MustAsync("team", "add", team, "--gid", "2981");
        await MustAsync("s3", "bucket", "add", Copy, "--team", team);
        await Ann.PutAsync(B, "f", "text");

        (await SyncAsync([.. All, "--widen"])).MustBe(Errno.NotPermitted, "0:2981' to --map");
        (await SyncAsync("--all", "--widen")).MustBe(Errno.NotPermitted, "0:2981' to --map");
        (await SyncAsync("--all", "--widen", "--owner", "0:2981")).MustBe(Errno.None, "1 created");
    }

    [Theory]
    [InlineData(2982, "--widen")]
    [InlineData(2983, "--widen --all --owner 0:2983")]
    public async Task A_member_can_replace_what_a_sync_has_stored_in_a_team_bucket(uint gid, string options)
    {
        var (team, uid) = ($"t{B[..8]}", gid + 10);
        await MustAsync("user", "add", $"{team}a", "--uid", $"{uid}");
        await MustAsync("team", "add", team, $"{team}a", "--gid", $"{gid}");
        await MustAsync("s3", "bucket", "add", Copy, "--team", team);
        using var member = await CreateAsync(Node, uid);
        await Ann.PutAsync(B, "d/f", "text");
        (await SyncAsync(options.Split(' '))).MustBe(Errno.None, "");
        (await SyncAsync([.. options.Split(' '), .. Check])).MustBe(Errno.None, "");

        await member.PutAsync(Copy, "d/f", "new");

        Assert.Equal("new", await member.ReadAsync(Copy, "d/f"));
    }

    [Fact]
    public async Task An_import_does_not_follow_a_link_that_is_no_bucket()
    {
        await MustAsync("-r", "2002", "2002", "ln", $"{Folder}-copy", $"/eos/dev/{B}");
        await MustAsync("mkdir", $"/eos/dev/{B}");
        await Ann.PutAsync(B, "f", "text");

        (await SyncAsync("--all", "--widen")).MustBe(Errno.NotPermitted, "a link is a bucket only if");
        (await SyncAsync([.. All, "--widen"])).MustBe(Errno.NotPermitted, "a link is a bucket only if");
    }

    [Fact]
    public async Task Only_root_can_import_a_secret_of_8_characters()
    {
        string[] add = ["s3", "key", "add", "--id", B, "--secret"];
        (await Node.CliAsync(["-r", "2001", "2001", .. add, "8letters"])).MustBe(Errno.Invalid, "16 to 128");
        (await Node.CliAsync([.. add, "7digits", "--user", "2001"])).MustBe(Errno.Invalid, "8 to 128");
        await MustAsync([.. add, "8letters", "--user", "2001"]);
    }

    private async Task CreateHistoryAsync()
    {
        await Ann.PutAsync(B, "paper", "before versioning");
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
                ObjectLockConfiguration = new() { ObjectLockEnabled = ObjectLockEnabled.Enabled },
            }
        );
        await Ann.PutAsync(B, "paper", "held", put => put.ObjectLockLegalHoldStatus = ObjectLockLegalHoldStatus.On);
        await Ann.PutAsync(B, "d/gone", "text");
        await Ann.DeleteObjectAsync(B, "d/gone");
    }

    private Task<Outcome> SyncAsync(params string[] options) => SyncFromAsync(B, options);

    private Task<Outcome> SyncFromAsync(string bucket, string[] options) =>
        Child.RunAsync(
            "eos-cli.dll",
            ["sync", $"s3://{bucket}", $"{Folder}-copy", "--endpoint", $"http://{Node.Status.S3}", .. options],
            [
                .. Node.Client,
                ("AWS_ACCESS_KEY_ID", Ann.Id),
                ("AWS_SECRET_ACCESS_KEY", Ann.Secret),
                ("AWS_SESSION_TOKEN", null),
                ("no_proxy", "*"),
            ]
        );
}
