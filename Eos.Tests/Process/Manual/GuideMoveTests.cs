using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class MinioFactAttribute : FactAttribute
{
    public MinioFactAttribute() =>
        Skip = Child.Missing("needs minio and mc, which .ci/s3-clients installs", "minio", "mc");
}

/// <summary>Follows the guides for moving from MinIO, with a real one, and from EOS, with a second Eos.</summary>
public sealed class GuideMoveTests(GuideNode node) : IClassFixture<GuideNode>
{
    private const string CreateBuckets = """
        mc mb --with-lock old/papers; mc mb old/public; mc anonymous set download old/public
        mc ilm rule add --expire-days 300 --prefix tmp/ old/papers
        for text in first second; do echo $text > text; mc cp text 'old/papers/a b+c'; done
        mc cp text old/papers/gone; mc rm old/papers/gone; mc cp text old/public/page
        mc legalhold set 'old/papers/a b+c'; mc retention set governance 1d 'old/papers/a b+c'
        mc mb old/detector; mc admin user add old APP_KEY APP_SECRET; mc admin user add old dashboard dashboard-secret
        mc admin policy attach old readwrite --user APP_KEY; mc admin policy attach old readonly --user dashboard
        """;

    [MinioFact]
    public async Task A_lab_moves_from_MinIO_with_its_versions_locks_and_rules()
    {
        await using var minio = await RealS3Server.StartMinioAsync();
        await MoveBucketsAsync(minio.Url);
    }

    [XRootDFact]
    public async Task A_site_moves_from_EOS_with_its_owners_links_and_ACLs()
    {
        using var folder = new TemporaryFolder();
        await using var old = new EosProcess();
        SssClient.WriteKeytab(folder.Of("keytab"), new SssClient(1, new string('a', 64)).Line("eos", "root"));
        await old.StartAsync("--set", $"eos.root.authentication.sss-keytab={folder.Of("keytab")}");
        await File.WriteAllTextAsync(folder.Of("text"), "text\n");
        await Child.RunAsync(
            "sh",
            ["-ec", $"cd {folder.Path}; chmod 755 .; mkdir pair; cp text pair/a; ln pair/a pair/b"]
        );
        string[] commands =
        [
            "mkdir -p /eos/dev/old/closed",
            $"sync {folder.Of("pair")} /eos/dev/old/pair",
            $"cp {folder.Of("text")} /eos/dev/old/a&b",
            $"cp {folder.Of("text")} /eos/dev/old/closed/f",
            "ln /eos/dev/old/link closed/f",
            "chown -r 1000:1000 /eos/dev/old",
            "chmod 750 /eos/dev/old",
            "attr set sys.acl=u:1000:rwx,u:4444:rx /eos/dev/old",
            "attr set sys.acl=u:4444:!r /eos/dev/old/closed",
            "attr set user.color=red /eos/dev/old/a&b",
            "attr set sys.lru.expire.empty=1d /eos/dev/old",
            "quota set -u 1000 -v 1G -p /eos/dev/old",
        ];
        foreach (var command in commands)
            (await old.CliAsync(command.Split(' '))).MustBe(Errno.None, "");
        node.Capture("OLD_KEYTAB", folder.Of("keytab"), ".+");
        node.Capture("OLD_TREE", $"root://{old.Status.Values["root"]}//eos/dev/old", ".+");

        await node.FollowAsync(Guide.MoveFromEos, "Map the users");
        Assert.Contains(
            "not copied: ACLs: 2\n",
            await node.RunAsync("sudo eos sync OLD_TREE /eos/dev/plain --dry-run")
        );

        // Only a full import can read a name with a question mark.
        (await old.CliAsync("file", "copy", "/eos/dev/old/closed/f", "/eos/dev/old/why?")).MustBe(Errno.None, "");
        await node.FollowAsync(Guide.MoveFromEos, "Copy the tree");
        Assert.Matches(
            @"(?m)^eos attr set -r sys.lru.expire.empty=1d /eos/dev/lab\n(.*\n)*eos quota set -u 70000 -v \d+ -p /eos/dev/lab$",
            await node.FollowAsync(Guide.MoveFromEos, "Set quotas and attributes")
        );
        node.Capture(
            "KINDS",
            "attributes-that-act,quota-limits,hard-links,unmapped-grants,unmapped-denials,lost-access",
            ".+"
        );
        Assert.Contains("result: passed", await node.FollowAsync(Guide.MoveFromEos, "Check the copy"));

        Assert.Equal("text\n", await node.RunAsync("eos cat '/eos/dev/lab/a&b'"));
        Assert.Equal("text\ntext\n", await node.RunAsync("eos cat /eos/dev/lab/pair/a; eos cat /eos/dev/lab/pair/b"));
        Assert.Contains("red", await node.RunAsync("eos attr get user.color '/eos/dev/lab/a&b'"));
        Assert.Matches(
            "(?s)drwx--S--[-+].* closed.* link -> closed/f",
            await node.RunAsync("sudo eos ls -l /eos/dev/lab")
        );
        var attributes = await node.RunAsync("sudo eos attr ls /eos/dev/lab");
        Assert.Contains("sys.acl=\"u:70000:rwx\"", attributes);
        Assert.DoesNotContain("sys.lru", attributes);
        Assert.DoesNotContain(
            "not copied: quota",
            await node.RunAsync("sudo . ./settings.sh; sudo eos sync OLD_TREE /eos/dev/lab --all --map ids.map")
        );
    }

    private async Task MoveBucketsAsync(string url)
    {
        const string listIds = "mc ls --versions --json $alias/papers | grep -o '\"versionId\":\"[^\"]*\"'";
        node.Capture("OLD_URL", url, ".+");
        node.Capture("OLD_KEY", RealS3Server.Id, ".+");
        node.Capture("OLD_SECRET", RealS3Server.Secret, ".+");
        node.Capture("APP_KEY", "ann@example.org", ".+");
        node.Capture("APP_SECRET", "8letters", ".+");
        await node.RunAsync("export MC_UPDATE=off; mc alias set old OLD_URL OLD_KEY OLD_SECRET");
        await node.RunAsync(CreateBuckets);
        node.Capture("RULE_ID", await node.RunAsync("mc ilm rule export old/papers"), "(?<=\"ID\": ?\")[^\"]+");

        await node.FollowAsync(Guide.MoveFromMinio, "Choose the owners");
        Assert.Contains("not copied: public grants", await node.FollowAsync(Guide.MoveFromMinio, "Copy the buckets"));
        await node.RunAsync("echo third > text; mc cp text 'old/papers/a b+c'");
        Assert.Contains(
            "1 created, 0 replaced, 0 updated",
            await node.FollowAsync(Guide.MoveFromMinio, "Copy the buckets")
        );
        Assert.Contains("2 created", await node.FollowAsync(Guide.MoveFromMinio, "Import the keys"));
        Assert.Matches(
            "(?s)equal: access keys: 2\n.*result: passed",
            await node.FollowAsync(Guide.MoveFromMinio, "Check the copy")
        );
        await node.FollowAsync(Guide.MoveFromMinio, "Switch the applications");

        var ids = await node.RunAsync($"alias=old; {listIds}");
        Assert.Equal(ids, await node.RunAsync($"alias=new; {listIds}"));
        var held = $"--version-id {ids.Split('\n')[1].Split('"')[3]} 'new/papers/a b+c'";
        Assert.Equal("second\n", await node.RunAsync($"mc cat {held}"));
        Assert.Contains("ON", await node.RunAsync($"mc legalhold info {held}"));
        Assert.Contains("GOVERNANCE", await node.RunAsync($"mc retention info {held}"));
        Assert.Matches("(?=.*tmp/)(?=.*Disabled)", await node.RunAsync("mc ilm rule export new/papers"));

        await node.RunAsync("mc alias set viewer https://host1:8445 dashboard dashboard-secret --api s3v4");
        Assert.NotEqual(0, (await node.TryAsync("mc rm 'viewer/papers/a b+c'")).Code);
        Assert.Equal("third\n", await node.RunAsync("mc cat 'viewer/papers/a b+c'"));

        await node.FollowAsync(Guide.MoveFromMinio, "Turn on lifecycle rules");
        await node.FollowAsync(Guide.MoveFromMinio, "Copy the buckets");
        Assert.Contains("Enabled", await node.RunAsync("mc ilm rule export new/papers"));
    }
}
