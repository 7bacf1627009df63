using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Snapshots;

public class SnapshotExclusionTests
{
    private const string Home = $"{Homes}/ann",
        Scratch = $"{Home}/work/scratch";

    private readonly LabInMemory _lab = new();
    private readonly SnapshotsInMemory _tree;

    public SnapshotExclusionTests()
    {
        _tree = new SnapshotsInMemory(Eos, "/eos/dev").Enable();
        Eos.Must(head => new MakeDirectory(head, $"{Scratch}/d/inner", true, null), Ann);
        Eos.Put($"{Scratch}/old", Ann, size: 10);
        _tree.Create("before");
        _tree.Must($"exclude {Scratch}");
    }

    private NamespaceInMemory Eos => _lab.Eos;

    [Fact]
    public void Changes_in_an_excluded_directory_preserve_only_what_earlier_snapshots_show()
    {
        for (var hour = 1ul; hour < 4; hour++)
        {
            Eos.Put($"{Scratch}/d/new", Ann, size: 100 + hour);
            _tree.Create($"s{hour}");
            _tree.Update($"{Scratch}/old", 10 + hour);
            _tree.Update($"{Scratch}/d/new", 200 + hour);
        }

        Assert.Single(Eos.Ordered);
        Assert.Equal((10ul, 10ul), (_tree.CleanAndCount(), _tree.Read($"{Scratch}/.snap/before/old", Ann)));
        Assert.Empty(Eos.Ls($"{Home}/.snap/s3/work/scratch"));
        Assert.False(_lab.Reads(Ann, $"{Scratch}/d/.snap/s3/new"));
        Assert.Equal(Scratch, _tree.Must("ls").Records[^1]["excluded"]);
        _tree.Remove("before");
        Assert.Equal(0ul, _tree.CleanAndCount());
    }

    [Fact]
    public void An_inclusion_fails_if_a_directory_cannot_be_listed()
    {
        Eos.Refuses = message => message is DirectoryProtocol.ReadPage;

        Assert.Equal(Errno.TryAgain, _lab.Fails(Root, $"snapshot include {Scratch}"));
    }

    [Fact]
    public void Only_root_sets_the_mark_or_moves_it()
    {
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Ann, $"snapshot exclude {Home}/work"));
        Assert.Equal(Errno.NotPermitted, _lab.Fails(Ann, $"snapshot include {Scratch}"));
        _lab.Mkdir(Ann, $"{Home}/thesis");
        Assert.Equal(Errno.NotPermitted, Move(Scratch, $"{Home}/work/data"));
        Assert.Equal(Errno.NotPermitted, Move($"{Home}/work", $"{Home}/data"));
        Assert.Equal(
            Errno.NotPermitted,
            Eos.Refusal(head => new Rename(head, $"{Home}/thesis", Scratch, false) { IsExchange = true }, Ann)
        );

        Assert.Equal(Errno.None, Move(Scratch, $"{Home}/thesis/scratch", Root));
        Assert.True(IsExcluded($"{Home}/thesis/scratch/d"));
        Assert.Equal(Errno.None, Move($"{Home}/work", $"{Home}/data"));
        Assert.Equal(Errno.NotPermitted, Move($"{Home}/thesis", $"{Home}/other"));
    }

    [Fact]
    public void A_user_removes_a_marked_directory_and_a_new_one_of_that_name_is_included()
    {
        _lab.Remove(Ann, Scratch);
        _lab.Mkdir(Ann, Scratch);
        Assert.False(IsExcluded(Scratch));
        Assert.Equal(Errno.None, Move($"{Home}/work", $"{Home}/data"));
    }

    [Fact]
    public void A_directory_returns_from_the_bin_with_the_state_of_its_parent()
    {
        var key = _lab.Remove(Ann, $"{Scratch}/d");
        _tree.Must($"include {Scratch}");
        _lab.Run(Ann, $"recycle restore {key}");
        Assert.False(IsExcluded($"{Scratch}/d/inner"));
    }

    [Fact]
    public void An_interrupted_rename_never_leaves_an_excluded_directory_in_an_ordinary_one()
    {
        IFinal? answer = null;
        for (var steps = 1; answer is null; steps++)
        {
            var (from, to) = ($"{Scratch}/{steps}", $"{Home}/{steps}");
            Eos.Must(head => new MakeDirectory(head, $"{from}/a/b", true, null), Ann);
            foreach (var next in Eos.Walk(new Rename(Eos.HeadOfAnother(Ann), from, to, false)).Take(steps))
            {
                answer = next;
                Eos.StepMover();
            }
            Eos.ChangeGateway();
            Eos.Heal();

            var at = Eos.Ls(Home).Contains($"{steps}") ? to : from;
            Assert.Equal(Errno.None, Move($"{at}/a", $"{to}-a"));
            Assert.False(IsExcluded($"{to}-a/b"));
        }
    }

    [Fact]
    public void A_file_goes_to_tape_once_no_snapshot_shows_it_and_then_cannot_return_to_snapshots()
    {
        Eos.Put($"{Home}/moved", Ann, size: 20);
        Eos.Put($"{Scratch}/d/inner/new", Ann, size: 30);
        _tree.Create("after");
        Assert.Equal(Errno.NotPermitted, Evict($"{Home}/moved"));
        Move($"{Home}/moved", $"{Scratch}/moved");

        Assert.Equal(Errno.None, Evict($"{Scratch}/d/inner/new"));
        Assert.Equal((Errno.NotPermitted, Errno.NotPermitted), (Evict($"{Scratch}/old"), Evict($"{Scratch}/moved")));
        _tree.Remove("before");
        _tree.Clean();
        Assert.Equal((Errno.None, Errno.NotPermitted), (Evict($"{Scratch}/old"), Evict($"{Scratch}/moved")));

        Assert.Equal(Errno.None, Move($"{Scratch}/old", $"{Scratch}/d/inner/old"));
        Assert.Equal(Errno.NoMedium, Move($"{Scratch}/d/inner/old", $"{Home}/old"));
        Assert.Equal(Errno.NoMedium, Move($"{Scratch}/d", $"{Home}/d"));
        Assert.True(IsExcluded($"{Scratch}/d/inner"));
        Assert.Equal(Errno.NoMedium, _lab.Fails(Root, $"snapshot include {Scratch}"));
        Assert.True(IsExcluded($"{Scratch}/d/inner"));
    }

    [Fact]
    public void Invalid_directories_are_rejected()
    {
        Eos.Must(head => new MakeLink(head, $"{Home}/link", Lab, false), Ann);
        var before = Eos.Instance.State;
        foreach (
            var command in (string[])
                ["exclude /eos/dev", "exclude /eos", "exclude /eos/dev/proc/snapshots", $"include {Scratch}/d"]
        )
            Assert.Equal(Errno.Invalid, _lab.Fails(Root, $"snapshot {command}"));
        Assert.Equal(Errno.NotADirectory, _lab.Fails(Root, $"snapshot exclude {Home}/link"));
        Assert.Equal(Errno.ReadOnly, _lab.Fails(Root, $"snapshot exclude {Home}/.snap/before/work"));
        Assert.Equal(Errno.NoEntry, _lab.Fails(Root, $"snapshot exclude {Home}/missing"));
        Assert.Same(before, Eos.Instance.State);
    }

    private static Errno ErrorOf(IFinal answer) => (answer as Refused)?.Why ?? Errno.None;

    private Errno Move(string from, string to, uint uid = Ann) =>
        ErrorOf(Eos.Do(head => new Rename(head, from, to, false), uid));

    private Errno Evict(string path)
    {
        var file = Assert.IsType<FileInformation>(Eos.Do(head => new Inform(head, path))).File;
        Eos.Must(head => new WorkflowProtocol.CauseEvent(head, path, "default", "archived", TapeCopy.VersionOf(file)));
        return ErrorOf(Eos.Do(head => new WorkflowProtocol.Prepare(head, path, TapeStep.EvictNow, "")));
    }

    private bool IsExcluded(string path) =>
        Assert.IsType<DirectoryInformation>(Eos.Do(head => new Inform(head, path))).Directory.Exclusion.IsActive;
}
