using Akka.Configuration;
using Eos.Host;
using Eos.Kernel;

namespace Eos.Tests.Unit;

public class HostSettingsTests
{
    [Theory]
    [InlineData("node3", 1, new uint[] { 3 })]
    [InlineData("node3", 3, new uint[] { 3, 103, 203 })]
    [InlineData("atlas", 2, new uint[] { 1, 101 })]
    [InlineData("fst2026", 1, new uint[] { 2026 })]
    public void Filesystem_ids_increase_in_steps_from_the_node_number(string node, int count, uint[] expected) =>
        Assert.Equal(expected, Of("").FilesystemsOf(node, count));

    [Fact]
    public void Filesystem_ids_that_could_collide_with_those_of_other_nodes_are_rejected()
    {
        Assert.Contains(
            "filesystem-step",
            Assert.Throws<ConfigurationException>(() => Of("").FilesystemsOf("fst2026", 2)).Message
        );
        Assert.Contains(
            "eos.fst.filesystems",
            Assert.Throws<ConfigurationException>(() => Of("filesystem-step = 40000").FilesystemsOf("node1", 3)).Message
        );
        Assert.Contains(
            "filesystem-step",
            Assert.Throws<ConfigurationException>(() => Of("filesystem-step = 0")).Message
        );
    }

    [Theory]
    [InlineData("500ms")]
    [InlineData("2h")]
    public void Trim_after_is_rejected_if_out_of_range_and_zero_disables_trimming(string time)
    {
        Assert.Contains("trim-after", Assert.Throws<ConfigurationException>(() => Of($"trim-after = {time}")).Message);
        Assert.Null(MemoryTrimmer.Start(Of("trim-after = 0s").TrimAfter));
    }

    private static HostSettings Of(string text) =>
        HostSettings.From(
            new Settings(
                ConfigurationFactory.ParseString($"eos.node {{ {text} }}").SafeWithFallback(Settings.Reference),
                "eos.node"
            )
        );
}
