using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Unit.Cli;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit.Grid;

/// <summary>Tests what the commands say about a path that another instance serves.</summary>
public sealed class RoutedCommandTests
{
    [Theory]
    [InlineData("ls /eos/far/d")]
    [InlineData("stat /eos/far/d")]
    [InlineData("fileinfo /eos/far/d")]
    [InlineData("find /eos/far/d")]
    [InlineData("du /eos/far/d")]
    [InlineData("cd /eos/far/d")]
    [InlineData("cat /eos/far/d")]
    [InlineData("cp /eos/far/d /eos/far/e")]
    [InlineData("mkdir -p /eos/far/d")]
    [InlineData("touch /eos/far/d")]
    [InlineData("rm -r /eos/far/d")]
    [InlineData("rmdir /eos/far/d")]
    [InlineData("mv /eos/far/d /eos/far/e")]
    [InlineData("chmod 700 /eos/far/d")]
    [InlineData("attr ls /eos/far/d")]
    [InlineData("acl -l /eos/far/d")]
    public async Task A_command_names_the_instance_that_has_the_path(string line)
    {
        var eos = new NamespaceInMemory();
        Assert.IsType<Report>(eos.Do(h => new Administer(h, "route", "link", ["/eos/far/", "far.invalid"], NoOptions)));
        var run = new Run(new LinkInMemory(eos));

        Assert.Equal((int)Errno.Remote, await run.Line(line.Split(' ')));
        Assert.Contains("is served by far.invalid:1094", run.Error);
    }
}
