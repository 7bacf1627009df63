using Eos.Api;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests the hard links that Bob made to his files in the team, after he has left it.</summary>
public sealed class LeaverHardLinkTests
{
    private const string Home = $"{Homes}/ann";

    private readonly LabInMemory _lab = new(new RightsWorld().Eos);

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData("ann", Ann, true)]
    [InlineData("cem", Cem, false)]
    public void The_hard_link_of_a_leaver_gets_the_file_only_in_a_members_home(string name, uint uid, bool reads)
    {
        var link = $"{Homes}/{name}/link";
        _lab.Put(Bob, $"{Lab}/f");
        Eos.Must(h => new MountProtocol.MakeHardLink(h, $"{Lab}/f", $"{Lab}/link"), Bob);
        Eos.Must(h => new Rename(h, $"{Lab}/link", link, false));
        _lab.Chmod($"{Lab}/f", "664");
        _lab.Run(Root, "team leave lab bob");

        _lab.Remove(Ann, $"{Lab}/f");

        Assert.Equal(reads, _lab.Reads(uid, link));
    }

    [Fact]
    public void A_move_out_of_the_team_revives_no_hard_link_of_a_leaver()
    {
        const string link = $"{Homes}/bob/link";
        _lab.Mkdir(Ann, $"{Lab}/d", "775");
        _lab.Put(Bob, $"{Lab}/d/f");
        Eos.Must(h => new MountProtocol.MakeHardLink(h, $"{Lab}/d/f", link), Bob);
        _lab.Run(Root, "team leave lab bob");

        Eos.Must(h => new Rename(h, $"{Lab}/d", $"{Home}/d", false), Ann);
        Assert.False(_lab.Reads(Bob, link));
        _lab.Remove(Ann, $"{Home}/d/f");
        Assert.False(_lab.Reads(Bob, link));
    }
}
