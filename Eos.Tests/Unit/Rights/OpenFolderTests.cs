using Eos.Api;
using Eos.Cli.Commands;
using Eos.Cli.Copying;
using Eos.Cli.Sync;
using Eos.Identity;
using Eos.Operations;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tests that everyday commands leave shared and team folders as open as they were.</summary>
public sealed class OpenFolderTests
{
    private const string Top = $"{Homes}/ann/top";

    private readonly LabInMemory _lab = new();

    public OpenFolderTests()
    {
        _lab.Mkdir(Ann, Top);
        _lab.Run(Ann, $"share add {Top} --with=bob --write");
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Theory]
    [InlineData(Top, null, true)]
    [InlineData(Top, "700", false)]
    [InlineData(Lab, null, true)]
    [InlineData(Lab, "750", false)]
    public void Recreated_parents_are_open_if_they_were(string top, string? mode, bool isWritable)
    {
        _lab.Mkdir(Ann, $"{top}/a", mode);
        _lab.Mkdir(Ann, $"{top}/a/b");
        _lab.Put(Ann, $"{top}/a/b/f");
        var key = _lab.Remove(Ann, $"{top}/a/b/f");
        _lab.Remove(Ann, $"{top}/a");

        _lab.Run(Ann, $"recycle restore {key} --parents");

        Assert.Equal(isWritable, Eos.Do(h => new MakeDirectory(h, $"{top}/a/new", false, null), Bob) is Done);
        Assert.Equal(isWritable || top == Lab, _lab.Reads(Bob, $"{top}/a/b/f"));
    }

    [Fact]
    public void A_share_resumes_when_a_directory_that_a_mount_removed_is_restored()
    {
        _lab.Put(Ann, $"{Top}/f");
        var key = _lab.Remove(Ann, $"{Top}/f");
        Eos.Must(h => new RemoveDirectory(h, Top) { IsRecycled = true }, Ann);

        _lab.Run(Ann, $"recycle restore {key} --parents");

        Assert.True(_lab.Reads(Bob, $"{Top}/f"));
    }

    [Theory]
    [InlineData(null, "u+w", true)]
    [InlineData(null, "a-w", true)]
    [InlineData(null, "go-rwx", false)]
    [InlineData("700", "u+w", false)]
    public void A_symbolic_chmod_closes_a_folder_only_if_it_takes_from_others(string? mode, string change, bool isOpen)
    {
        _lab.Mkdir(Ann, $"{Top}/a", mode);
        _lab.Put(Ann, $"{Top}/a/f");
        var flags = SymbolicMode.KeepsOthers(change, 0x1c0) ? SetIds.StaysOpen : 0;

        Eos.Must(h => new ChangeMode(h, $"{Top}/a", SymbolicMode.Apply(change, 0x1c0, true)) { SetIds = flags }, Ann);

        Assert.Equal(isOpen, _lab.Reads(Bob, $"{Top}/a/f"));
    }

    [Theory]
    [InlineData("700", "u+w", "700")]
    [InlineData("700", "a-w", "500")]
    [InlineData("500", "u+w", "700")]
    [InlineData("600", "u+x", "700")]
    [InlineData("600", "a+x", "700")]
    [InlineData("700", "go-rx", null)]
    [InlineData("700", "a-rwx", null)]
    [InlineData("700", "g+w", null)]
    public void A_mount_does_not_store_the_permissions_that_it_only_shows(string mode, string change, string? kept)
    {
        var stored = Convert.ToUInt32(mode, 8);
        var wanted = SymbolicMode.Apply(change, PrivateEntries.Shown(stored), isDirectory: true);

        Assert.Equal(kept is null ? null : Convert.ToUInt32(kept, 8), PrivateEntries.FromShown(wanted, stored));
    }

    [Theory]
    [InlineData("660")]
    [InlineData("640")]
    [InlineData("600")]
    public void A_sync_down_and_up_again_keeps_the_modes_in_a_team(string mode)
    {
        var file = new SyncEntry("f", LocalKind.File, 1, default, Convert.ToUInt32(mode, 8), new(Ann, Gid));
        var folder = SyncRule.ForTeam(file with { Kind = LocalKind.Directory, Mode = 0x1f8 }, Gid);
        var unrelated = Down(folder) with { Attributes = NoOptions };

        Assert.Equal(folder.Mode, Up(Down(folder), null, folder));
        Assert.Equal(file.Mode, Up(Down(file), Down(folder), file));
        Assert.Equal(0x1c0u, Up(unrelated, null, folder));
        Assert.Equal(0x180u, Up(Down(file), unrelated, file));

        static SyncEntry Down(SyncEntry entry) => SyncRule.ForOwner(entry, new(1000, 1000), widens: false);

        static uint Up(SyncEntry entry, SyncEntry? parent, SyncEntry existing)
        {
            var mapped = SyncRule.ForTeam(SyncRule.BackToTeam(entry, parent, existing, Gid), Gid);
            return SyncRule.ForOwner(mapped, existing.Owner, widens: false).Mode;
        }
    }

    [Fact]
    public void Only_a_move_out_of_a_team_is_logged()
    {
        var lines = new List<string>();
        var facts = Eos.Facts with { LogAccess = lines.Add };
        var ann = new VirtualIdentity(new(Ann, Ann) { Gids = [Gid] }, "ann", "h", Proof.ClusterKey);
        _lab.Mkdir(Ann, $"{Lab}/d");
        _lab.Put(Bob, $"{Lab}/f");
        string[] stops = [$"{Lab}/f", $"{Lab}/d/f", $"{Top}/f", $"{Lab}/f"];

        foreach (var (source, target) in stops.Zip(stops.Skip(1)))
        {
            var move = new Rename(Eos.Head(Ann), source, target, false);
            Assert.IsType<Done>(Eos.Do(new RenameOperation(move, ann, facts).RunAsync));
        }

        Assert.Equal([$"moved out of a team: team=lab by=ann host=h from=\"{Lab}/d/f\" to=\"{Top}/f\""], lines);
    }
}
