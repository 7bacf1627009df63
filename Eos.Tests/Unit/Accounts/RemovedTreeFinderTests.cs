using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Accounts;

public sealed class RemovedTreeFinderTests
{
    private const string Top = $"{Homes}/ann/d";

    private readonly LabInMemory _lab = new();

    [Fact]
    public void A_removal_that_began_on_the_day_before_is_restored_whole()
    {
        _lab.Mkdir(Ann, Top);
        string[] names = ["a", "b", "c", "d", "e", "f", "g", "h"];
        foreach (var name in names)
            _lab.Put(Ann, $"{Top}/{name}");

        _lab.Eos.Now += TimeSpan.FromSeconds(2 * 86_400 - _lab.Eos.Now.Seconds % 86_400 - 100);
        foreach (var name in names)
        {
            _lab.Eos.Must(head => new RemoveFile(head, $"{Top}/{name}"), Ann);
            _lab.Eos.Now += TimeSpan.FromSeconds(40);
        }
        _lab.Run(Ann, $"recycle restore {_lab.RemoveAsOnMount(Ann, Top)}");

        Assert.Equal(names, _lab.Eos.Ls(Top));
    }

    [Fact]
    public void The_contents_of_a_team_tree_are_found_in_both_of_its_bins()
    {
        const string Tree = $"{LabInMemory.Lab}/d";
        _lab.Mkdir(Ann, Tree, "700");
        _lab.Put(Ann, $"{Tree}/a");

        _lab.Run(Ann, $"recycle restore {_lab.RemoveAsOnMount(Ann, Tree)}");

        Assert.Equal(["a"], _lab.Eos.Ls(Tree));
    }
}
