using Eos.Cli;
using Eos.Tests.Support;
using Eos.Tests.Unit.Cli;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests that a setting that has no effect produces a warning when it is set.</summary>
public sealed class IneffectiveSettingsTests
{
    private readonly NamespaceInMemory _eos = new();

    [Theory]
    [InlineData("sys.redirect.enoent", "other:1094", true)]
    [InlineData("sys.recycle.keeptime", "86400", true)]
    [InlineData("sys.forced.leasetime", "60", true)]
    [InlineData("sys.forced.iotype:w", "direct", true)]
    [InlineData("user.forced.maxsize", "5", true)]
    [InlineData("sys.forced.iotype:w", "dsync", false)]
    [InlineData("sys.forced.blockchecksum", "crc32c", false)]
    [InlineData("sys.forced.iopriority:r", "idle", false)]
    [InlineData("sys.forced.maxsize", "5", false)]
    [InlineData("sys.lru.expire.empty", "1d", false)]
    [InlineData("user.colour", "blue", false)]
    public void An_attribute_without_effect_is_stored_with_a_warning(string key, string value, bool warns)
    {
        var done = _eos.Must(h => new ChangeAttributes(h, "/eos/dev", NoOptions.Add(key, value), "", false));
        Assert.Equal(warns ? $"'{key}' is stored, but has no effect" : "", done.Warning);
    }

    [Theory]
    [InlineData("space config default space.converter=on", "converter")]
    [InlineData("space config default space.balancer.treshold=5", "balancer.treshold")]
    [InlineData("space config default space.policy.iotype:w=direct", "policy.iotype:w")]
    [InlineData("space config default space.iotype:r.app:x=direct", "iotype:r.app:x")]
    [InlineData("space config default space.policy.iopriority:r=idle", null)]
    [InlineData("space config default space.iopriority:w.app:x=be:7", null)]
    [InlineData("space config default space.attr.sys.http.index=i", "attr.sys.http.index")]
    [InlineData("space config default fs.max.wopen=5", "max.wopen")]
    [InlineData("fs config 1 s3credentials=a:b", "s3credentials")]
    [InlineData("service config fsck show-offline=on", "fsck.show-offline")]
    [InlineData("space config default space.balancer.threshold=5", null)]
    [InlineData("space config default space.token.generation=5", null)]
    [InlineData("space config default space.bandwidth:r.app:x=5", null)]
    [InlineData("fs config 1 headroom=1M", null)]
    [InlineData("service config repair ntx=5", null)]
    public void A_configuration_key_without_effect_is_stored_with_a_warning(string line, string? key)
    {
        var args = line.Split(' ');
        var report = _eos.Do(h => new Administer(h, args[0], args[1], [.. args[2..]], NoOptions));
        Assert.Equal(key is null ? "" : $"'{key}' is stored, but has no effect", Assert.IsType<Report>(report).Warning);
    }

    [Fact]
    public async Task An_option_without_effect_prints_a_warning_and_the_command_still_runs()
    {
        var run = new Run(new FakeGateway().Directory("/eos/dev/d").File("/eos/dev/d/f", 1));
        Assert.Equal(0, await run.Line("ls", "-t", "/eos/dev/d"));
        Assert.Equal(("f\n", "warning: -t has no effect here\n"), (run.Output, run.Error));
    }

    [Fact]
    public void A_node_warns_about_environment_variables_of_CERNs_daemons()
    {
        string[] names = ["EOS_GEOTAG", "EOS_MGM_URL", "EOS_DATA"];
        Assert.Equal(["warning: EOS_GEOTAG has no effect here"], IneffectiveVariables.WarningsFor("server", names));
        Assert.Empty(IneffectiveVariables.WarningsFor("ls", names));
    }
}
