using Eos.Tests.Support;

namespace Eos.Tests.Processes;

public sealed class S3FactAttribute : FactAttribute
{
    public S3FactAttribute() => Skip = S3Programs.Missing;
}

/// <summary>Tests real S3 clients with default settings over HTTPS on three nodes.</summary>
public sealed class S3ProgramsTests(S3Programs programs) : IClassFixture<S3Programs>
{
    [S3Fact]
    public Task Every_client_works_over_HTTPS() => programs.RunClientsAsync(useHttps: true);

    [S3Fact]
    public async Task A_session_works_on_every_node_and_outlasts_the_rotation_of_the_signing_key()
    {
        var key = await StsUser.AddKeyAsync(programs.Nodes[0], "--user=2001");
        var session = await StsUser.AssumeAsync(programs.Nodes[1].Status.S3, key);
        await UseOnEveryNodeAsync();

        (await programs.Nodes.CliAsync("key", "rotate")).MustBe(Kernel.Errno.None, "");

        await UseOnEveryNodeAsync();

        async Task UseOnEveryNodeAsync()
        {
            foreach (var node in programs.Nodes.All)
            {
                using var s3 = new S3User(node.Status.S3, session);
                Assert.Equal("2001", (await s3.ListBucketsAsync()).Owner.Id);
            }
        }
    }

    [S3Fact]
    public Task The_client_of_MinIO_finds_metadata_follows_a_bucket_and_gets_clear_errors() =>
        programs.RunAsync(
            """
            export MC_CONFIG_DIR=$PWD/mc MC_HOST_e=http://$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY@$1
            soon() { until "$@"; do sleep 0.2; done; }
            fails() { if "${@:2}" > said 2>&1; then false; else grep -q "$1" said; fi; }
            echo text > f; mkdir copy; mc mb e/runs; mc cp f e/runs/plain
            mc cp --attr project=alpha --tags kind=raw f e/runs/data
            test "$(mc find e/runs --tags kind=raw)" = e/runs/data
            test "$(mc find e/runs --metadata X-Amz-Meta-Project=alpha)" = e/runs/data
            fails 'batch upload' mc cp --attr Snowball-Auto-Extract=true f e/runs/batch.tar
            fails 'admin API' mc admin user list e

            mc mirror -q --watch --remove e/runs copy > /dev/null 2>&1 & trap "kill $!" EXIT
            soon test -e copy/data; sleep 1; mc cp f 'e/runs/d/a b+c'; soon test -e 'copy/d/a b+c'
            mc rm e/runs/data; soon test ! -e copy/data
            """,
            programs.Nodes[0].Status.S3
        );

    [S3Fact]
    public Task Two_mirrors_of_MinIO_s_client_keep_an_object_that_is_uploaded_again_after_its_deletion() =>
        programs.RunAsync(
            """
            url=http://$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY@$1
            export MC_CONFIG_DIR=$PWD/mc MC_HOST_left=$url MC_HOST_right=$url
            soon() { until "$@" > /dev/null 2>&1; do sleep 0.1; done; }
            absent() { ! mc stat "$1"; }
            echo text > f; mc mb left/left right/right
            mc mirror -q --watch --active-active left/left right/right > /dev/null 2>&1 & one=$!
            mc mirror -q --watch --active-active right/right left/left > /dev/null 2>&1 & two=$!
            trap "kill -9 $one $two" EXIT
            # Events arrive in order, so a later object shows that a mirror has handled the earlier ones.
            pass() { mc cp f "$1/$3"; soon mc stat "$2/$3"; }
            pass left/left right/right a; pass right/right left/left b; sleep 3
            pass left/left right/right key

            kill -STOP $two
            mc rm left/left/key; soon absent right/right/key
            mc cp f left/left/key
            kill -CONT $two

            pass right/right left/left c; pass left/left right/right d; sleep 1
            mc stat left/left/key right/right/key
            """,
            programs.Nodes[0].Status.S3
        );
}

/// <summary>Tests real S3 clients with default settings over HTTP while one of three nodes is down.</summary>
public sealed class S3ProgramsAfterKillTests(S3ProgramsAfterKill programs) : IClassFixture<S3ProgramsAfterKill>
{
    [S3Fact]
    public Task Every_client_works_over_HTTP_after_a_node_is_killed() => programs.RunClientsAsync(useHttps: false);

    [S3Fact]
    public async Task Multipart_uploads_survive_the_loss_of_the_node_that_received_them()
    {
        using var user = await S3User.CreateAsync(programs.Nodes[2], 2001);
        await user.CompleteMultipartUploadAsync(programs.OpenUpload);

        var bytes = S3Programs.LargeFile();
        foreach (var key in (string[])["joined", "later"])
            Assert.True((await user.ReadBytesAsync("kept", key)).AsSpan().SequenceEqual(bytes), key);
    }

    [S3Fact]
    public Task The_examples_in_the_manual_work() =>
        programs.RunAsync($"{ExamplesOfTheManual()}\ncmp README.md back", programs.Nodes[0].Status.S3);

    private static string ExamplesOfTheManual() =>
        string.Join(
            '\n',
            File.ReadLines(RepositoryFile.Path("docs/reference/s3.md"))
                .Skip(2)
                .TakeWhile(line => line.Length > 0)
                .Select(line => line.Replace("$(eos s3 key add)", ""))
                .Select(line => line.Replace("localhost:8003", "$1").Replace("curl ", "curl --fail "))
                .Prepend("unset AWS_CA_BUNDLE")
        );
}
