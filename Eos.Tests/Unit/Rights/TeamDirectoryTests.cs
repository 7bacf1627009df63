using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests that a team can use what is moved or copied into its directory, except private entries.</summary>
public sealed class TeamDirectoryTests
{
    private const string Source = $"{Homes}/ann/d",
        Target = $"{Lab}/d";

    private readonly LabInMemory _lab = new();

    public TeamDirectoryTests()
    {
        _lab.Mkdir(Ann, Source);
        _lab.Mkdir(Ann, $"{Source}/sub");
        _lab.Put(Ann, $"{Source}/sub/f");
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData(null, null)]
    [InlineData("755", "644")]
    [InlineData("770", "660")]
    public void A_moved_tree_follows_the_teams_rules(string? directoryMode, string? fileMode)
    {
        if (directoryMode is not null)
        {
            _lab.Chmod($"{Source}/sub", directoryMode);
            _lab.Chmod($"{Source}/sub/f", fileMode!);
        }

        Assert.Empty(Move(Source, Target).Warning);

        Assert.True(Uses(Bob, $"{Target}/sub/f"));
        Assert.False(_lab.Reads(Cem, $"{Target}/sub/f"));
        _lab.Mkdir(Bob, $"{Target}/sub/new");
        _lab.Put(Bob, $"{Target}/sub/new/f");
        Assert.True(Uses(Ann, $"{Target}/sub/new/f"));
        _lab.Run(Bob, $"share add {Target}/sub --with=cem");
    }

    [Theory]
    [InlineData("sub", "700")]
    [InlineData("sub", "750")]
    [InlineData("sub/f", "600")]
    [InlineData("sub/f", "640")]
    public void A_private_entry_stays_closed_and_the_move_says_how_to_open_it(string name, string mode)
    {
        _lab.Chmod($"{Source}/{name}", mode);

        Assert.Contains(
            $"{Target}/{name} stay closed to the team; 'eos share open --all {Target}'",
            Move(Source, Target).Warning
        );

        Assert.False(_lab.Reads(Bob, $"{Target}/sub/f"));
        Assert.IsType<Refused>(_lab.Try(Bob, $"share open {Target} --all"));
        _lab.Run(Ann, $"share open {Target}");
        Assert.False(_lab.Reads(Bob, $"{Target}/sub/f"));
        _lab.Run(Ann, $"share open {Target} --all");
        Assert.True(Uses(Bob, $"{Target}/sub/f"));
    }

    [Fact]
    public void A_tree_that_moves_between_teams_changes_its_team()
    {
        _lab.Run(Root, "team add other ann cem");
        Move(Source, Target);
        _lab.Put(Bob, $"{Target}/bobs");

        Move(Target, "/eos/dev/teams/other/d");

        Assert.All(["sub/f", "bobs"], name => Assert.True(Uses(Cem, $"/eos/dev/teams/other/d/{name}")));
        Assert.False(_lab.Reads(Bob, "/eos/dev/teams/other/d/bobs"));
    }

    [Fact]
    public void A_move_gives_no_access_to_a_file_that_the_mover_cannot_write()
    {
        _lab.Put(Root, $"{Source}/roots", "644");

        Assert.Empty(Move(Source, Target).Warning);

        Assert.False(Uses(Bob, $"{Target}/roots"));
    }

    [Theory]
    [InlineData(Cem, "644", true)]
    [InlineData(Cem, "600", false)]
    [InlineData(Root, "644", false)]
    public void A_recipients_file_that_is_moved_alone_becomes_the_teams(uint creator, string mode, bool isUsable)
    {
        _lab.Run(Ann, $"share add {Source} --with=cem --write");
        _lab.Put(creator, $"{Source}/made", mode);

        Move($"{Source}/made", $"{Lab}/made");

        Assert.Equal(isUsable, Uses(Bob, $"{Lab}/made"));
    }

    [Fact]
    public void A_move_within_a_team_keeps_a_read_only_mode()
    {
        _lab.Mkdir(Ann, Target);
        _lab.Put(Ann, $"{Lab}/f", "644");

        Move($"{Lab}/f", $"{Target}/f");

        Assert.False(Uses(Bob, $"{Target}/f"));
    }

    [Fact]
    public void The_retry_of_an_interrupted_move_completes_it()
    {
        for (var steps = 0; ; steps++)
        {
            var lab = new TeamDirectoryTests();
            var move = new Rename(lab.Eos.HeadOfAnother(Ann), Source, Lab, Overwrite: true);
            if (lab.Eos.DoUntil(move, steps) is not null)
                break;
            lab.Eos.Heal();

            Assert.IsType<Done>(lab.Eos.Do(move));
            Assert.True(lab.Uses(Bob, $"{Target}/sub/f"), $"after {steps} steps");
        }
    }

    [Theory]
    [InlineData("644", true)]
    [InlineData("600", false)]
    public void A_file_created_with_its_sources_mode_is_the_teams_unless_private(string mode, bool isUsable)
    {
        var open = Assert.IsType<Redirect>(
            Eos.Do(
                h => new OpenWrite(h, $"{Lab}/f", 3, true, null)
                {
                    Intent = new() { Mode = Convert.ToUInt32(mode, 8) },
                },
                Ann
            )
        );
        Eos.Commit(open, 3);

        Assert.Equal((isUsable, isUsable), (Uses(Bob, $"{Lab}/f"), open.Warning != PrivateEntries.TeamWarning));
    }

    [Fact]
    public void A_teams_file_that_was_copied_to_a_home_is_the_teams_again_after_it_moves_back()
    {
        _lab.Put(Bob, $"{Lab}/f");
        var options = NoOptions.Add(CopyOptions.Source, $"{Lab}/f");
        Eos.Commit(
            Assert.IsType<Redirect>(
                Eos.Do(h => new OpenWrite(h, $"{Source}/copy", 3, true, null) { Options = options }, Ann)
            ),
            3
        );

        Move($"{Source}/copy", $"{Lab}/copy");

        Assert.True(Uses(Bob, $"{Lab}/copy"));
    }

    [Fact]
    public void The_copy_of_an_inherited_mode_is_open_to_a_team_and_stays_private_elsewhere()
    {
        foreach (var path in new[] { Target, "/eos/dev/copy" })
            Eos.Must(h => new MakeDirectory(h, path, false, 0x1c0) { IsModeInherited = true }, Ann);

        Assert.Empty(Eos.Ls(Target, Bob));
        Assert.Equal(Errno.AccessDenied, Eos.Refusal(h => new List(h, "/eos/dev/copy", "", true), Bob));
    }

    private Done Move(string from, string to) => Eos.Must(h => new Rename(h, from, to, false), Ann);

    private bool Uses(uint uid, string path) =>
        _lab.Reads(uid, path) && Eos.Do(h => new OpenUpdate(h, path) { Opening = Opening.Handle }, uid) is not Refused;
}
