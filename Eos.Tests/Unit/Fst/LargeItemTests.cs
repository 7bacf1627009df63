using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

public sealed class LargeItemTests : IDisposable
{
    private const int Block = BlockTable.UsualBlockSize;

    private static readonly FileId First = new(1);
    private static readonly OpenId FirstOpen = new(new OpId(default, 1));

    private readonly PackBench _bench = new() { ItemBytes = PackFrame.MaxBytes, Limits = new(2 << 20) };

    public LargeItemTests() => _bench.Start();

    public void Dispose() => _bench.Dispose();

    [Theory]
    [InlineData(LargeItem.MinBytes)]
    [InlineData(Block)]
    [InlineData(Block + 1)]
    [InlineData(PackFrame.MaxBytes)]
    public void Random_ranges_equal_the_data(int size)
    {
        _bench.Store(size);
        var (data, random) = (HttpFiles.Bytes(1, size), new Random(size));
        using var item = Assert.IsType<LargeItem>(_bench.Disk.Open(First, FirstOpen));

        for (var round = 0; round < 100; round++)
        {
            var at = random.Next(2) == 0 ? random.Next(size) : random.Next(size) / Block * Block;
            var buffer = new byte[random.Next(1, 2 * Block)];
            var read = item.Read(buffer, at);
            Assert.True(read > 0 && data.AsSpan(at, read).SequenceEqual(buffer.AsSpan(0, read)));
        }
        Assert.Equal(0, item.Read(new byte[1], size));
    }

    [Fact]
    public void A_larger_replica_is_a_separate_file()
    {
        _bench.Store(PackFrame.MaxBytes + 1);

        Assert.Null(_bench.Disk.DescribeItem(First));
        _bench.CheckFiles();
    }

    [Fact]
    public void Corruption_affects_only_its_block()
    {
        _bench.Store(3 * Block);
        using (var pack = File.OpenHandle(_bench.Packs[0], FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            RandomAccess.Write(pack, "corrupt"u8, Block + 5000);
        using var item = _bench.Disk.Open(First, FirstOpen);

        Assert.Equal(Errno.InputOutput, Assert.Throws<DiskFault>(() => item.Read(new byte[10], Block)).Why);
        Assert.Equal(10, item.Read(new byte[10], 0));
        Assert.Equal(10, item.Read(new byte[10], 2 * Block));
        Assert.Equal([First], _bench.FindFiles(copies => copies == 0));
    }

    [Fact]
    public void Items_and_their_readers_survive_a_compaction_and_a_lost_index()
    {
        for (var file = 0; file < 6; file++)
            _bench.Store(PackFrame.MaxBytes - 5000);
        var pack = _bench.Packs[0];
        using var item = _bench.Disk.Open(First, FirstOpen);

        _bench.Delete(_bench.Files[1..3]);
        _bench.Tend(3);

        Assert.False(File.Exists(pack));
        var block = new byte[Block];
        item.Read(block, Block);
        Assert.Equal(HttpFiles.Bytes(1, (int)item.Length)[Block..(2 * Block)], block);
        _bench.Stop();
        File.Delete(_bench.Index);
        _bench.Start();
        _bench.CheckFiles();
    }

    [Fact]
    public void Random_reads_open_the_item_only_once()
    {
        _bench.Store(3 * Block);
        var data = HttpFiles.Bytes(1, 3 * Block);
        var capability = ReadPart();

        foreach (var at in new[] { 2 * Block, 5, Block + 7, Block + 99 })
        {
            using var item = _bench.Disk.Idle!.Take(capability)!;
            var part = new byte[10];
            Assert.Equal(part.Length, item.Read(part, at));
            Assert.Equal(data[at..(at + part.Length)], part);
        }
    }

    [Theory]
    [InlineData("deleted")]
    [InlineData("replaced")]
    [InlineData("appended to")]
    [InlineData("compacted")]
    public void An_idle_item_is_closed_when_it_is(string change)
    {
        for (var file = 0; file < 6; file++)
            _bench.Store(PackFrame.MaxBytes - 5000);
        var capability = ReadPart();

        if (change == "replaced")
            _bench.Store(Block, First);
        else if (change == "appended to")
            _bench.Append(First);
        else
            _bench.Delete(change == "deleted" ? [First] : _bench.Files[1..3]);
        if (change == "compacted")
            _bench.Tend(3);

        Assert.Null(_bench.Disk.Idle!.Take(capability));
    }

    /// <summary>Reads part of the first file as a client does, which leaves its item idle.</summary>
    private Capability ReadPart()
    {
        var capability = FilesystemCase.Capability(First.Value, CapabilityOperation.Read);
        using var item = _bench.Disk.Idle!.Open(capability, () => _bench.Disk.Open(First, FirstOpen));
        Assert.Equal(10, item.Read(new byte[10], 0));
        return capability;
    }
}
