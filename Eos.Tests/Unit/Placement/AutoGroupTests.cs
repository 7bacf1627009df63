using Eos.Api;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Unit;

/// <summary>Tests which group a new disk joins. The instance starts with one disk of node1 in default.0.</summary>
public sealed class AutoGroupTests
{
    private const string TurnOn = "space config default space.autogroup=on";

    private readonly NamespaceInMemory _eos = new();

    [Fact]
    public void Only_disks_that_are_new_after_the_switch_is_turned_on_get_other_groups()
    {
        Assert.Equal("default.0", Register(1, "old"));
        Run(TurnOn);

        Assert.Equal("default.1", Register(1, "new"));
        Assert.Equal("default.1", Register(1, "new"));
        Assert.Equal("default.0", Register(1, "old"));
        Assert.Equal("default.0", Register(2, "first"));
        Assert.Equal("other.7", Register(1, "elsewhere", "other.7"));
    }

    [Fact]
    public void In_any_order_groups_get_one_disk_per_node_and_fill_up_to_their_size() => Seeds.ForAll(20, random =>
        {
            var site = new AutoGroupTests();
            var size = random.Next(2, 8);
            site.Run($"space define default {size}");
            site.Run(TurnOn);

            List<(int Node, string Group)> disks = [(1, "default.0")];
            foreach (var node in random.GetItems([1, 2, 3, 4, 5], 25))
                disks.Add((node, site.Register(node, $"disk{disks.Count}")));

            Assert.Distinct(disks);
            var groups = disks.GroupBy(disk => disk.Group, disk => disk.Node).ToList();
            Assert.All(groups, group => Assert.InRange(group.Count(), 1, size));
            foreach (var (index, group) in groups.Index().Where(pair => pair.Item.Count() < size))
                Assert.Empty(groups.Skip(index).SelectMany(later => later).Except(group));
        });

    [Theory]
    [InlineData("fs config 1 configstatus=draindead", 1, "default.0")]
    [InlineData("fs config 1 configstatus=ro", 1, "default.1")]
    [InlineData("group set default.0 drain", 2, "default.1")]
    [InlineData("space set default off", 2, "default.0")]
    public void A_new_disk_succeeds_a_draining_disk_and_avoids_a_draining_group(string command, int node, string group)
    {
        Run(TurnOn);
        Run(command);
        Assert.Equal(group, Register(node, "new"));
    }

    [Theory]
    [InlineData(48, 4, true)]
    [InlineData(47, 4, false)]
    [InlineData(60, 2, false)]
    [InlineData(60, 60, false)]
    public void Health_advises_the_switch_for_a_large_group_and_stays_OK(uint disks, uint nodes, bool isAdvised)
    {
        var first = _eos.View.Filesystems.Values.Single().Report;
        for (uint i = 1; i < disks; i++)
        {
            var identity = first.Identity with { Id = new FsId(i + 1), Host = $"node{(i % nodes) + 1}" };
            _eos.View = _eos.View.Apply(first with { Identity = identity }, _eos.Now);
        }

        foreach (var command in (string[])["health all", "health placement"])
        {
            var lines = Run(command).Lines;
            Assert.Equal("health: OK", lines[0]);
            Assert.Equal(isAdvised, lines.Any(line => line.Contains($"'eos {TurnOn}'")));
        }

        Run(TurnOn);
        Assert.Equal(isAdvised, Run("health all").Lines.Any(line => line.Contains("Split it")));
    }

    private string Register(int node, string uuid, string group = "default.0")
    {
        var id = Run($"fs number {uuid} node{node}:8001 /{uuid} {group}").Records[0].Pairs[0].Value;
        return ConfiguredFilesystems.Find(_eos.Instance.State, new FsId(uint.Parse(id)))[FsConfiguration.GroupKey];
    }

    private Report Run(string command) => Assert.IsType<Report>(_eos.Do(Parse(command)));

    private Administer Parse(string command)
    {
        var arguments = command.Split(' ');
        return new Administer(_eos.Head(), arguments[0], arguments[1], [.. arguments[2..]], NoOptions);
    }
}
