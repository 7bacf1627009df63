using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class AwsFactAttribute : FactAttribute
{
    public AwsFactAttribute() => Skip = Child.Missing("needs the program aws", "aws");
}

/// <summary>Follows the guides that need only one node, and checks the results that they promise.</summary>
public sealed class GuideTests(GuideNode node) : IClassFixture<GuideNode>
{
    private const string CreateOldData = """
        mkdir -p /srv/old/2026; cd /srv/old
        seq 1000 > 2026/run1.dat; touch -d @1000000000 2026/run1.dat; ln -sf 2026/run1.dat latest
        """;

    [Fact]
    public async Task An_import_with_cp_copies_all_files_with_their_times()
    {
        await node.RunAsync(CreateOldData);
        await node.FollowAsync(Guide.ImportData, "Prerequisites");
        await node.FollowAsync(Guide.ImportData, "Copy with eos cp");
        Assert.Equal("2\n2\n", await node.FollowAsync(Guide.ImportData, "Check the copy"));
        Assert.Matches(" mtime=1000000000", await node.RunAsync("sudo eos fileinfo -m /eos/dev/archive/2026/run1.dat"));
    }

    [Fact]
    public async Task An_import_with_sync_preserves_owners_and_links()
    {
        await node.RunAsync($"{CreateOldData}; chown -R 1000 2026");
        await node.FollowAsync(Guide.ImportData, "Copy with eos sync");
        Assert.StartsWith(
            "0 created, 0 replaced, 0 updated, 0 removed,",
            await node.FollowAsync(Guide.ImportData, "Verify the tree"),
            StringComparison.Ordinal
        );
        Assert.Matches("latest -> 2026/run1.dat", await node.RunAsync("sudo eos ls -l /eos/dev/imported"));
        Assert.Matches(" ann .* run1.dat", await node.RunAsync("sudo eos ls -l /eos/dev/imported/2026"));
    }

    [Fact]
    public async Task A_quota_is_enforced_until_it_is_removed()
    {
        const string upload = "eos cp notes.txt /eos/dev/teams/physics/second";
        Assert.Matches(@" 200\.00G ", await node.FollowAsync(Guide.SetQuotas, "Change the quota of a home"));
        await node.FollowAsync(Guide.SetQuotas, "Set the limits");
        await node.FollowAsync(Guide.SetQuotas, "Turn enforcement on");
        Assert.Matches(@"ann .* 10\.00G ", await node.FollowAsync(Guide.SetQuotas, "Check usage"));

        await node.RunAsync("sudo eos quota set -u ann -v 1 -p /eos/dev/teams/physics");
        await Eventually.Is(
            () => node.TryAsync(upload),
            cp => cp.Code == (int)Errno.QuotaExceeded,
            "the limit applies"
        );
        await node.FollowAsync(Guide.SetQuotas, "Change or remove limits");
        await Eventually.Is(() => node.TryAsync(upload), cp => cp.Code == 0, "the limit is gone");
    }

    [Fact]
    public async Task A_deletion_and_an_overwrite_can_be_undone()
    {
        await node.FollowAsync(Guide.UndoADeletion, "Turn on the recycle bin and versions");
        var bin = await node.FollowAsync(Guide.UndoADeletion, "Find a deleted file");
        node.Capture("KEY", bin, @"fxid:\w+(?=.*/work/plan.txt)");
        Assert.Matches("second\n$", await node.FollowAsync(Guide.UndoADeletion, "Restore the file"));
        var versions = await node.FollowAsync(Guide.UndoADeletion, "Find an overwritten version");
        node.Capture("VERSION", versions, @"\d{10}\.\w+");
        Assert.Matches("first\n$", await node.FollowAsync(Guide.UndoADeletion, "Restore the version"));
    }

    [Fact]
    public async Task A_user_restores_a_file_from_a_snapshot_and_a_locked_one_stays()
    {
        Assert.Matches(
            "(?s)monday.*\ngood\n.*1 entries restored",
            await node.FollowAsync(Guide.UndoADeletion, "Restore from a snapshot")
        );
        Assert.Equal("good\n", await node.RunAsync("eos cat /eos/dev/home/ann/report.txt"));
        Assert.Matches("monthly=12.* 604800 ", await node.FollowAsync(Guide.Backup, "Keep snapshots"));

        await node.RunAsync("sudo eos snapshot create /eos/dev locked --lock 1h");
        Assert.Equal((int)Errno.NotPermitted, (await node.TryAsync("sudo eos snapshot rm /eos/dev locked")).Code);
    }

    [Fact]
    public async Task A_scheduled_backup_is_created_automatically()
    {
        await node.RunAsync("mkdir -p /backup/eos");
        await node.FollowAsync(Guide.Backup, "Schedule daily backups");
        await Eventually.Is(() => node.TryAsync("ls /backup/eos/host1-*Z/state.db"), ls => ls.Code == 0, "a backup");
    }

    [FuseFact]
    public async Task A_user_connects_through_a_mount()
    {
        Assert.Matches("mounted.txt", await node.FollowAsync(Guide.ConnectClients, "Mount"));
        await AssertAnnOwnsNotesAsync("/eos/dev/home/ann/mounted.txt");
    }

    [FuseFact]
    public async Task A_login_counts_under_another_name_of_a_node_and_lends_its_authority_to_own_logins()
    {
        var output = await node.RunAsync(
            """
            node=host1:8443; other=https://localhost:${node#*:}
            if grep -F $other .config/eos/login; then exit 1; fi
            eos --mgm $other cp notes.txt /eos/dev/home/ann/aliased.txt
            token=$(eos token --path /eos/dev/home/ann/ --tree --permission rx --expires 1h)
            mkdir -p eos; eos mount eos --own-logins --path /eos/dev/home/ann --mgm $other
            EOSAUTHZ=$token cat eos/aliased.txt; eos umount eos; unset node other token
            """
        );

        Assert.EndsWith(GuideNode.Notes, output);
        await AssertAnnOwnsNotesAsync("/eos/dev/home/ann/aliased.txt");
    }

    [AwsFact]
    public async Task A_user_connects_over_S3()
    {
        var key = await node.FollowAsync(Guide.ConnectClients, "S3");
        node.Capture("KEY_ID", key, @"(?<=AWS_ACCESS_KEY_ID=)\S+");
        node.Capture("SECRET", key, @"(?<=AWS_SECRET_ACCESS_KEY=)\S+");
        Assert.Matches(" 9 notes.txt\n$", await node.FollowAsync(Guide.ConnectClients, "Use the access key"));
        await AssertAnnOwnsNotesAsync("/eos/dev/s3/photos/notes.txt");
    }

    [CurlFact]
    public async Task A_user_connects_over_WebDAV()
    {
        node.Capture("PASSWORD", await node.FollowAsync(Guide.ConnectClients, "WebDAV"), @"eos-\S+");
        Assert.Equal(GuideNode.Notes, await node.FollowAsync(Guide.ConnectClients, "Use the password"));
        await AssertAnnOwnsNotesAsync("/eos/dev/home/ann/dav.txt");
    }

    [XRootDFact]
    public async Task A_user_connects_over_XRootD()
    {
        Assert.Equal(GuideNode.Notes, await node.FollowAsync(Guide.ConnectClients, "XRootD"));
        await AssertAnnOwnsNotesAsync("/eos/dev/home/ann/xrootd.txt");
    }

    private async Task AssertAnnOwnsNotesAsync(string path) =>
        Assert.Matches($" ann +ann +{GuideNode.Notes.Length} ", await node.RunAsync($"sudo eos ls -l {path}"));
}
