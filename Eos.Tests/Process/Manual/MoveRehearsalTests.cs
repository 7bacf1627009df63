using Eos.Tests.Support;
using Xunit.Abstractions;

namespace Eos.Tests.Processes;

public sealed class MinioAndBotoFactAttribute : FactAttribute
{
    public MinioAndBotoFactAttribute() =>
        Skip = Child.Missing("needs minio, mc and boto3, which .ci/s3-clients installs", "minio", "mc", "boto3-python");
}

/// <summary>Moves a lab from a real MinIO while it is in use, and then compares both servers with boto3.</summary>
public sealed class MoveRehearsalTests(GuideNode node, ITestOutputHelper output) : IClassFixture<GuideNode>
{
    private const string Sync = "sudo -E eos sync s3:// /eos/dev/s3 --all --map ids.map",
        Check = $"{Sync} --iam last.zip --checksum --dry-run --exit-code",
        Accepted = "access-keys,headers,inactive-keys,public-grants,rights-of-keys,rights-to-delete-versions";

    /// <summary>The user cem of MinIO has no line, although Eos has an account of that name.</summary>
    private const string Prepare = """
        cat > ids.map <<END
        bucket detector physics
        bucket papers ann
        bucket homes cem
        bucket shared bob
        principal ann@example.org ann
        principal bob bob
        principal auditor cem
        principal operator 0
        $(printf 'principal %s physics\n' dashboard camera historian tagger tables former intern leaver demoted)
        principal nightly bob
        principal curator ann
        principal reader ann
        END
        export AWS_ENDPOINT_URL=OLD_URL AWS_ACCESS_KEY_ID=OLD_KEY AWS_SECRET_ACCESS_KEY=OLD_SECRET
        export AWS_CA_BUNDLE=~/.config/eos/ca.pem
        export MC_UPDATE=off; mc alias set old OLD_URL OLD_KEY OLD_SECRET
        for owner in 'detector --team physics' 'papers --user ann' 'homes --user cem' 'shared --user bob' legacy; do
          sudo eos s3 key add --secret OLD_SECRET --id owner-$owner
        done
        eos s3 bucket add notes --team physics
        """;

    private const string ChangeUsers = """
        mc admin user rm old leaver; mc admin user add old camera 'a new secret'
        mc admin policy detach old readwrite --user demoted; mc admin policy attach old upload --user demoted
        """;

    private static readonly string Script =
        $"boto3-python '{RepositoryFile.Path("Eos.Tests/Support/Moves/rehearsal.py")}'";

    [MinioAndBotoFact]
    public async Task After_a_move_under_writes_every_key_finds_the_same_objects_and_rights_or_is_reported()
    {
        await using var minio = await RealS3Server.StartMinioAsync();
        await minio.RunAsync($"'{RepositoryFile.Path("Eos.Tests/Support/Moves/minio-lab.sh")}'");
        node.Capture("OLD_URL", minio.Url, ".+");
        node.Capture("OLD_KEY", RealS3Server.Id, ".+");
        node.Capture("OLD_SECRET", RealS3Server.Secret, ".+");
        await node.RunAsync(Prepare);

        // A run may fail for an object that vanishes while it is copied.
        var changes = await node.RunAsync(
            $$"""
            timeout 300 {{Script}} write OLD_URL stop &
            mc admin cluster iam export old --output first.zip
            for run in 1 2 3; do {{Sync}} --delete --iam first.zip || true; sleep 1; done
            touch stop; wait $!
            """
        );
        Assert.Matches(@"\n\d{2,} changes", changes);
        await node.RunAsync($"{ChangeUsers}\nmc admin cluster iam export old --output last.zip");
        Assert.Contains("the import is not complete", (await node.TryAsync($"{Check} --accept {Accepted}")).Output);

        await node.RunAsync($"{Sync} --delete --iam last.zip; {Sync}");
        output.WriteLine(await node.RunAsync($"{Check} --accept {Accepted} 2>&1 | tee report"));
        var rights = await node.RunAsync($"{Script} compare OLD_URL https://host1:8445 report first.zip last.zip");
        output.WriteLine(rights);

        string[] intact =
        [
            "ann@example.org",
            "auditor",
            "backup",
            "bob",
            "camera",
            "dashboard",
            "demoted",
            "historian",
        ];
        Assert.All([.. intact, "nightly", "tables"], id =>
            Assert.Matches($@"\n{id}: [1-9]\d* allowed, 0 lost", rights)
        );
        Assert.All(["cem", "operator", "former", "intern", "leaver", "orphan", "paused"], id =>
            Assert.Contains($"\n{id}: 0 allowed", rights)
        );
        Assert.Matches(@"\nreader: [1-9]\d* allowed, 1 lost", rights);
        var report = await node.RunAsync("cat report");
        Assert.Equal(Accepted.Split(',').Length, report.Split("\naccepted: ").Length - 1);
        Assert.Contains("access key reader: loses in 'legacy' what is denied to the key curator", report);
        await AssertOwnersAsync();
        await AssertLaterRunKeepsChangesAsync();
    }

    private async Task AssertOwnersAsync()
    {
        var keys = await node.RunAsync("sudo eos s3 key ls");
        Assert.Matches(@"(?s)\nbackup +ann .*\nnightly +bob .*\ntables +physics\(team\)", keys);

        // The dashboard could read everything in MinIO, which did not include the team's own bucket.
        await node.RunAsync("eos cp notes.txt /eos/dev/s3/notes/n");
        var denied = await node.TryAsync(
            """
            eval "$(eos s3 key show dashboard)"; trap - EXIT
            aws --endpoint-url https://host1:8445 s3api get-object --bucket legacy --key page read
            aws --endpoint-url https://host1:8445 s3api get-object --bucket notes --key n read
            """
        );
        Assert.Contains("denies s3:GetObject on arn:aws:s3:::notes/n", denied.Error);
    }

    private async Task AssertLaterRunKeepsChangesAsync()
    {
        var rotated = await node.RunAsync("eos s3 key rotate dashboard");
        var own = await node.RunAsync("eos s3 key rm backup > /dev/null; eos s3 key add --id backup");

        var run = await node.TryAsync($"{Sync} --iam last.zip");

        Assert.Contains("access key dashboard: keeps the secret", run.Error);
        Assert.Contains("access key backup: left out: a key of ann already has this id", run.Error);
        Assert.Equal(rotated + own, await node.RunAsync("eos s3 key show dashboard; eos s3 key show backup"));
    }
}
