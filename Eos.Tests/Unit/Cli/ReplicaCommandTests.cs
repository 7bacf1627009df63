using Eos.Fst;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Cli;

/// <summary>Tests the requests and output of <c>file adjustreplica|verify|check|drop</c>.</summary>
public sealed class ReplicaCommandTests
{
    private readonly FakeGateway _gateway = new FakeGateway().File("/eos/dev/f", 1);

    [Theory]
    [InlineData(false, "file", "adjustreplica", "/eos/dev/f")]
    [InlineData(true, "file", "adjustreplica", "--nodrop", "/eos/dev/f")]
    public async Task Adjustreplica_prints_the_scheduled_actions(bool keepsAll, params string[] args)
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line(args));
        Assert.Equal(
            "success: scheduled replication from source fs=1 => target fs=2\nsuccess: dropping replica on fsid=3\n",
            run.Output
        );
        var asked = Assert.Single(_gateway.Requests.OfType<AdjustReplicas>());
        Assert.Equal(("/eos/dev/f", keepsAll), (asked.Path, asked.KeepsAll));
    }

    [Fact]
    public async Task Verify_targets_all_filesystems_of_the_file_or_the_given_one()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("file", "verify", "/eos/dev/f"));
        Assert.Equal(0, await run.Line("file", "verify", "/eos/dev/f", "7"));
        Assert.Equal("success: sending verify to fsid=7\n", run.Output);
        Assert.Equal([null, new FsId(7)], _gateway.Requests.OfType<VerifyReplicas>().Select(v => v.Fs));
        Assert.Equal(22, await run.Line("file", "verify", "/eos/dev/f", "seven"));
    }

    [Fact]
    public async Task Drop_sends_and_prints_the_filesystem_id()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("file", "drop", "/eos/dev/f", "7"));
        Assert.Equal("success: dropped stripe on fs=7\n", run.Output);
        Assert.Equal(new FsId(7), Assert.Single(_gateway.Requests.OfType<DropReplica>()).Fs);
        Assert.Equal(22, await run.Line("file", "drop", "/eos/dev/f"));
    }

    [Theory]
    [InlineData("replicate", false, "success: scheduled replication from source fs=1 => target fs=3\n")]
    [InlineData("move", true, "success: scheduled move from source fs=1 => target fs=3\n")]
    public async Task Replicate_and_move_send_and_print_the_source_and_target(string verb, bool moves, string output)
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("file", verb, "/eos/dev/f", "1", "3"));
        Assert.Equal(output, run.Output);
        Assert.Equal(
            (new FsId(1), new FsId(3), moves),
            _gateway.Requests.OfType<CopyReplica>().Select(c => (c.Source, c.Target, c.Moves)).Single()
        );
        Assert.Equal(22, await run.Line("file", verb, "/eos/dev/f", "1"));
    }

    [Fact]
    public async Task Layout_sends_the_changes_and_requires_a_valid_option()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("file", "layout", "/eos/dev/f", "-stripes", "3", "-checksum", "md5"));
        Assert.Equal(
            (3, null, ChecksumType.Md5),
            _gateway.Requests.OfType<ChangeLayout>().Select(c => (c.Stripes, c.Type, c.Checksum)).Single()
        );
        Assert.Equal(0, await run.Line("file", "layout", "/eos/dev/f", "-type", "00100112"));
        Assert.Equal(22, await run.Line("file", "layout", "/eos/dev/f"));
        Assert.Equal(22, await run.Line("file", "layout", "/eos/dev/f", "-type", "xyz"));
    }

    [Fact]
    public async Task Verify_sends_the_commit_options_and_the_read_rate()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("file", "verify", "/eos/dev/f", "-commitchecksum", "-commitsize", "-rate", "5"));
        Assert.Equal(0, await run.Line("file", "verify", "/eos/dev/f", "1", "-commitfmd"));
        Assert.Equal(
            [
                (FstProtocol.Correction.Checksum | FstProtocol.Correction.Size, 5_000_000ul),
                (FstProtocol.Correction.Record, 0ul),
            ],
            _gateway.Requests.OfType<VerifyReplicas>().Select(v => (v.Corrects, v.Rate))
        );
        Assert.Equal(22, await run.Line("file", "verify", "/eos/dev/f", "-resync", "-commitsize"));
    }

    [Fact]
    public async Task Share_adds_an_ordinary_link_for_the_file()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("file", "share", "/eos/dev/f", "1h", "--http", "mgm:80"));
        Assert.Equal("[ expires ]: 2027-01-15T08:00:00Z\n[ http ]: https://mgm:80/s/code\n", run.Output);
        var asked = Assert.Single(_gateway.Requests.OfType<Administer>());
        Assert.Equal(("/eos/dev/f", "", "1h"), (asked.Arguments[0], asked.Options["link"], asked.Options["expires"]));
        Assert.Equal(22, await run.Line("file", "share", "/eos/dev/f", "soon"));
        Assert.Equal(21, await run.Line("file", "share", "/eos/dev"));
    }

    [Fact]
    public async Task Fs_compare_lists_the_files_missing_on_either_filesystem()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("fs", "compare", "1", "2"));
        Assert.Equal(
            "path=/eos/dev/a => found on 1 - missing on 2\npath=/eos/dev/c => found on 2 - missing on 1\n",
            run.Output
        );
    }

    [Fact]
    public async Task Fs_commands_fail_if_any_file_fails()
    {
        var run = new Run(_gateway);
        Assert.Equal(5, await run.Line("fs", "dropfiles", "1"));
        Assert.Equal("success: dropped stripe on fs=1 path=/eos/dev/a\n", run.Output);
        Assert.Contains("error: /eos/dev/b: the last replica", run.Error, StringComparison.Ordinal);
        Assert.Equal(0, await run.Line("fs", "dropghosts", "1", "--fxid", "a", "b"));
        Assert.Equal("dropghosts 1 a b\n", run.Output);
        Assert.Equal(0, await run.Line("fs", "boot", "*", "--syncmgm"));
        Assert.Equal("boot 1 syncmgm\n", run.Output);
    }

    [Fact]
    public async Task Df_prints_one_row_per_space()
    {
        var run = new Run(_gateway);
        Assert.Equal(0, await run.Line("df", "-m", "/eos/dev"));
        Assert.Equal(
            "instance=eosdev size=1000000 used=100000 files=0 directories=21 performancecapacityratio=0.00 "
                + "usage=10 spacefactor=1.00 path=/eos/dev/ "
                + "space=default avail=900000 use=10.00 mount=/eos/dev/\n",
            run.Output
        );
        Assert.Equal(0, await run.Line("df"));
        Assert.Contains(" default    1.00M 100.00k 900.00k  10%", run.Output, StringComparison.Ordinal);
        Assert.Equal(2, await run.Line("df", "/eos/none"));
    }

    [Fact]
    public async Task File_check_rejects_directories_and_missing_files()
    {
        var run = new Run(_gateway);
        Assert.Equal(21, await run.Line("file", "check", "/eos/dev"));
        Assert.Equal("error: /eos/dev is a directory (errc=21) (Is a directory)\n", run.Error);
        Assert.Equal(2, await run.Line("file", "check", "/eos/none"));
    }
}
