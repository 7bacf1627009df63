namespace Eos.Tests.Unit.Cli;

/// <summary>Tests that every command of CERN's EOS is either implemented or reported as unsupported.</summary>
public sealed class EosCommandTests
{
    private const string OfEos =
        "access accounting acl archive attr backup cat cd chmod chown clear config console convert cp daemon debug "
        + "devices df du evict exit file fileinfo info find newfind oldfind fs fsck "
        + "fuse fusex geosched group health help inspector io json license ln ls map member mkdir monit motd mv "
        + "node ns pwd quit quota rclone reconnect recycle register report rm rmdir role "
        + "route rtlog sched scitoken silent space squash stat status test timing token touch tracker transfer tui "
        + "version vid who whoami";

    [Fact]
    public async Task Every_EOS_command_is_recognized()
    {
        var run = new Run(new FakeGateway());
        var unknown = new List<string>();
        foreach (var command in OfEos.Split(' '))
            if (await run.Line(command, "--help") is not (0 or 95))
                unknown.Add(command + ": " + run.Error);
        Assert.Empty(unknown);
    }

    [Theory]
    [InlineData("rclone copy a b", "the EOS command 'rclone' is not implemented: use 'cp -r' to copy")]
    [InlineData("--comment why monit enable", "the EOS command 'monit' is not implemented: ")]
    [InlineData("help archive", "the EOS command 'archive' is not implemented (errc=95)")]
    public async Task An_unimplemented_command_is_reported_with_an_alternative_if_there_is_one(string line, string text)
    {
        var gateway = new FakeGateway();
        var run = new Run(gateway);
        Assert.Equal(95, await run.Line(line.Split(' ')));
        Assert.Contains(text, run.Error);
        Assert.Empty(gateway.Requests);
    }

    [Fact]
    public async Task A_warning_is_printed_along_with_the_success_message()
    {
        var run = new Run(new FakeGateway { Warning = "too few nodes" });
        Assert.Equal(0, await run.Line("attr", "set", "default=replica", "/eos/dev"));
        Assert.Contains("success: set attribute 'sys.forced.nstripes'='2'", run.Output);
        Assert.Equal("warning: too few nodes\n", run.Error);
    }

    [Fact]
    public async Task An_exact_name_match_takes_precedence_over_pattern_expansion()
    {
        var gateway = new FakeGateway()
            .File("/eos/dev/scan[1].pdf", 1)
            .File("/eos/dev/scan1.pdf", 1)
            .Directory("/eos/dev/a[1]")
            .File("/eos/dev/a[1]/x1", 1);
        var run = new Run(gateway);
        Assert.Equal(0, await run.Line("ls", "/eos/dev/scan[1].pdf"));
        Assert.Equal("scan[1].pdf\n", run.Output);
        Assert.Equal(0, await run.Line("rm", "/eos/dev/scan[1].pdf"));
        Assert.False(gateway.Has("/eos/dev/scan[1].pdf"));
        Assert.True(gateway.Has("/eos/dev/scan1.pdf"));
        Assert.Equal(0, await run.Line("rm", "/eos/dev/scan[1].pdf"));
        Assert.False(gateway.Has("/eos/dev/scan1.pdf"));
        Assert.Equal(0, await run.Line("rm", "/eos/dev/a[1]/x*"));
        Assert.False(gateway.Has("/eos/dev/a[1]/x1"));
        Assert.Equal(2, await run.Line("rm", "/eos/dev/scan[1].pdf"));
    }
}
