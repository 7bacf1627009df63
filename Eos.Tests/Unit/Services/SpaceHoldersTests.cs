using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests that health and df say what fills the disks, and advise only steps that free space.</summary>
public sealed class SpaceHoldersTests
{
    private const string Home = $"{Homes}/ann";

    private readonly LabInMemory _lab = new();

    public SpaceHoldersTests() => _lab.Eos.Put($"{Home}/live", Ann, size: 11);

    [Fact]
    public void Files_alone_get_no_advice_about_bins_or_snapshots()
    {
        var advice = Advice("Files hold 11 B, recycle bins 0 B and snapshots 0 B");

        Assert.DoesNotContain("eos recycle", advice);
        Assert.DoesNotContain("eos snapshot", advice);
    }

    [Fact]
    public async Task The_advised_purge_empties_the_bins()
    {
        _lab.Eos.Put($"{Home}/old", Ann, size: 22);
        _lab.Remove(Ann, $"{Home}/old");

        Assert.Contains("'eos recycle purge --all'", Advice("Files hold 11 B, recycle bins 22 B"));
        await _lab.CliAsync(Root, "recycle purge --all");
        Advice("Files hold 11 B, recycle bins 0 B");
    }

    [Fact]
    public async Task Removing_snapshots_is_advised_only_if_they_hold_space_and_are_not_locked()
    {
        _lab.Eos.Put($"{Home}/changed", Ann, size: 33);
        new SnapshotsInMemory(_lab.Eos, "/eos/dev").Enable().Create("first");
        Assert.DoesNotContain("snapshot rm", Advice("Files hold 44 B, recycle bins 0 B and snapshots 0 B"));

        _lab.Eos.Put($"{Home}/changed", Ann, size: 1);
        var advice = Advice("Files hold 12 B, recycle bins 0 B and snapshots 33 B");
        Assert.Contains("'eos snapshot rm'", advice);
        Assert.Contains("in no bin and no snapshot", advice);

        await _lab.CliAsync(Root, "snapshot lock /eos/dev first 7d");
        Assert.DoesNotContain("snapshot rm", Advice("All snapshots are locked until"));
    }

    /// <summary>Fills the disk, and returns the advice of health and df, both of which must contain a text.</summary>
    private string Advice(string expected)
    {
        _lab.Eos.Settle();
        SetFree(0);
        var health = _lab.Run(Root, "health placement").Lines.Single(line => line.Contains("is full"));
        var df = string.Join(' ', _lab.Run(Root, "space usage").Lines);
        SetFree(1000);

        Assert.Contains(expected, health);
        Assert.Contains(expected, df);
        return health + df;
    }

    private void SetFree(ulong free)
    {
        var last = _lab.Eos.View.Reported[new FsId(1)].Report;
        var report = last with { Usage = last.Usage with { Free = free }, Sequence = last.Sequence + 1 };
        _lab.Eos.View = _lab.Eos.View.Apply(report, _lab.Eos.Now);
    }
}
