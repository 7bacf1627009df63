using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit;

/// <summary>Tests that a command says first that it would stop uploads, and that health says when they have.</summary>
public sealed class StoppedUploadsTests
{
    private const string WouldStop = "warning: uploads with 2 replicas to space default would stop, because ";

    private readonly LabInMemory _lab = new();

    public StoppedUploadsTests()
    {
        _lab.Eos.AddFilesystem(2);
        _lab.Eos.AddFilesystem(3);
        _lab.Run(Root, "space config default space.policy.layout=replica");
    }

    [Theory]
    [InlineData("fs config 2 configstatus=drain")]
    [InlineData("fs config 2 configstatus=ro")]
    [InlineData("fs config 2 headroom=1T")]
    [InlineData("fs retire 2")]
    [InlineData("fs mv 2 spare")]
    [InlineData("node config node2:8001 configstatus=drain")]
    [InlineData("node set node2:8001 off")]
    [InlineData("group set default.0 drain")]
    [InlineData("space set default off")]
    [InlineData("space config default fs.configstatus=ro")]
    [InlineData("geosched disabled add here plct *")]
    public async Task A_command_that_leaves_too_few_disks_warns_first_and_health_fails_afterward(string command)
    {
        Assert.DoesNotContain("warning", await _lab.CliAsync(Root, "fs config 1 configstatus=ro"));

        Assert.Contains("would stop, because", await _lab.CliAsync(Root, $"{command} --preview"));
        Assert.StartsWith("health: OK", await _lab.CliAsync(Root, "health"));
        Assert.StartsWith(WouldStop, await _lab.CliAsync(Root, command));

        Assert.Matches("FAIL: [^\n]*no file can be stored", await _lab.CliAsync(Root, "health"));
        Assert.Contains("No file can be stored in space default", _lab.Run(Root, "space usage").Lines[0]);
    }

    [Fact]
    public async Task A_drain_that_cannot_finish_says_so_although_another_group_takes_the_uploads()
    {
        foreach (var fs in (uint[])[4, 5])
        {
            _lab.Eos.AddFilesystem(fs);
            _lab.Run(Root, $"fs mv {fs} default.1 --force");
        }
        var last = _lab.Eos.View.Reported[new FsId(4)].Report;
        var withFiles = last with { Usage = last.Usage with { Replicas = 7 }, Sequence = last.Sequence + 100 };
        _lab.Eos.View = _lab.Eos.View.Apply(withFiles, _lab.Eos.Now);

        Assert.Equal(
            "the drain could not move files with 2 replicas, because group default.1 would have too few other disks\n",
            await _lab.CliAsync(Root, "fs retire 4 --preview")
        );
    }

    [Fact]
    public async Task A_layout_that_needs_every_node_gets_one_warning_until_there_is_a_spare_node()
    {
        const string risk = "uploads with 3+1 stripes to space default can stop if one node fails";
        const string set = $"attr set default=rs:3+1 {Lab}";
        _lab.Eos.AddFilesystem(4);

        Assert.Equal($"{risk}\n", await _lab.CliAsync(Root, $"{set} --preview"));
        Assert.DoesNotContain("rs:3+1", await _lab.CliAsync(Root, $"attr ls {Lab}"));
        Assert.Equal(
            $"warning: afterward, {risk}\nsuccess: defining space default as policy.layout='rs:3+1'\n",
            await _lab.CliAsync(Root, "space config default space.policy.layout=rs:3+1")
        );

        _lab.Eos.AddFilesystem(5);
        Assert.Equal("no uploads would stop\n", await _lab.CliAsync(Root, $"{set} --preview"));
    }
}
