using Eos.Fst;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

public class FullDiskCompactionTests
{
    [Fact]
    public void A_full_disk_compacts_every_pack_that_frees_space_and_then_stops()
    {
        using var bench = new PackBench { Limits = new PackLimits(4 << 20) };
        bench.Start();
        for (var i = 0; i < 200; i++)
            bench.Store(60_000);
        bench.Delete(bench.Files.FindAll(file => file.Value % 5 == 0));
        bench.Tend(20);
        Assert.InRange(PackBytes(), 200 * 60_000, 200 * 62_000);

        bench.Disk.Headroom = ulong.MaxValue / 2;
        bench.Tend(20);
        Assert.InRange(PackBytes(), 160 * 60_000, 160 * 64_000);

        var packs = bench.Packs;
        bench.CheckFiles();
        bench.Tend(20);
        Assert.Equal(packs, bench.Packs);

        long PackBytes() => bench.Packs.Sum(pack => new FileInfo(pack).Length);
    }
}
