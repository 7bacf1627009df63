using Eos.Raft;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Raft;

public sealed class SpaceReserveTests
{
    private const int Size = 4 << 20;

    [FullDiskFact]
    public void The_reserve_is_released_on_a_full_disk_and_restored_when_space_is_free_again()
    {
        using var disk = new TinyMount(12);
        var said = new List<string?>();
        var reserve = new SpaceReserve(disk.Path, Size, trouble => said.Add(trouble?.Message));
        reserve.Check();
        Assert.InRange(Free(), 1, (12 << 20) - Size);

        var filler = disk.Fill();
        Assert.Equal(0, Free());
        reserve.Check();
        Assert.InRange(Free(), Size, Size + 4096);
        Assert.Contains(disk.Path, Assert.Single(said), StringComparison.Ordinal);
        reserve.Check();
        Assert.Single(said);

        File.Delete(filler);
        reserve.Check();
        Assert.InRange(Free(), 1, (12 << 20) - Size);
        Assert.Null(said[1]);

        long Free() => new DriveInfo(disk.Path).AvailableFreeSpace;
    }

    [FullDiskFact]
    public void No_reserve_is_created_on_a_disk_that_is_too_small()
    {
        using var disk = new TinyMount(7);
        new SpaceReserve(disk.Path, Size, trouble => Assert.Fail($"{trouble}")).Check();
        Assert.Empty(disk.Files());
    }
}
