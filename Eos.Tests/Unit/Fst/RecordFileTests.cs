using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Wire;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests the on-disk formats of a replica record.</summary>
public sealed class RecordFileTests : IDisposable
{
    /// <summary>The on-disk encodings of <see cref="Small"/> (format 1) and <see cref="Sparse"/> (format 2).</summary>
    private const string Format1 =
        "CAUQERoUChAAAAAAAAAAAAAAAAAAAAAAEAEg4KcSKgwIAhIIMDI0ZDAxMjcwkoJAOAJA6QdK"
        + "GgiAgBASCAEAAAACAAAAGAQiCAMAAAAEAAAAfUEc7mg=";
    private const string Format2 =
        "dUwAAAAIBRARGhQKEAAAAAAAAAAAAAAAAAAAAAAQASDgpxIqDAgCEggwMjRkMDEyNzCSgkA4"
        + "AkDpB6oBDwgCEICAEBgCIAQqAwHoB33OsNkPsgEQAQAAAAIAAAADAAAABAAAAH0zSIE4";

    private static readonly ReplicaRecord Small = new(
        new FileId(5),
        new DirectoryId(17),
        new OpenId(new OpId(Guid.Empty, 1)),
        300_000,
        new Checksum(ChecksumType.Adler32, "024d0127"),
        LayoutId.Create(LayoutType.Replica, 2, ChecksumType.Adler32),
        new Instant(1),
        1001
    )
    {
        Blocks = new BlockTable(BlockTable.UsualBlockSize, [1, 2], [3, 4]),
    };

    private static readonly ReplicaRecord Sparse = Small with { Blocks = Small.Blocks with { Holes = new([1, 1000]) } };

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void Both_formats_are_read_and_format_2_is_written_only_when_needed()
    {
        Assert.Equal(Small, ReplicaRecordWire.Read(Convert.FromBase64String(Format1)));
        Assert.Equal(Sparse, ReplicaRecordWire.Read(Convert.FromBase64String(Format2)));
        Assert.Equal(Format1, Convert.ToBase64String(ReplicaRecordWire.Write(Small)));
        Assert.Equal(Format2, Convert.ToBase64String(ReplicaRecordWire.Write(Sparse)));
    }

    [Fact]
    public void An_earlier_release_reads_format_2_as_a_record_without_block_checksums()
    {
        var bytes = ReplicaRecordWire.Write(Sparse);
        var fields = new FieldReader(bytes.AsMemory(..^5));

        Assert.Equal(Castagnoli.Compute(bytes.AsSpan(..^5)), BitConverter.ToUInt32(bytes.AsSpan(^4)));
        Assert.Equal((5ul, 300_000ul), (fields.UInt(1), fields.UInt(4)));
        Assert.Null(fields.OptionalPart(9, BlockTable.Codec));
    }

    [Fact]
    public void A_reader_of_a_terabyte_file_loads_only_the_checksums_that_it_needs()
    {
        const int Blocks = 4 << 20;
        var table = new BlockTable(
            BlockTable.UsualBlockSize,
            [.. Enumerable.Range(0, Blocks).Select(i => (uint)i * 7)],
            []
        )
        {
            Holes = new([10, 5]),
        };
        File.WriteAllBytes(_folder.Of("rec"), ReplicaRecordWire.Write(Small with { Blocks = table }));

        var before = GC.GetAllocatedBytesForCurrentThread();
        using var record = RecordFile.Open(LocalVolume.Instance, _folder.Of("rec"))!;
        uint?[] found = [record.CrcOf(9), record.CrcOf(15), record.CrcOf(Blocks + 4), record.CrcOf(Blocks + 5)];
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 64 << 10);
        Assert.Equal([63, 70, (Blocks - 1) * 7, null], found);
        Assert.True(table == record.Whole.Blocks);
    }

    [Fact]
    public void Corruption_anywhere_in_a_long_record_is_detected()
    {
        var table = new BlockTable(BlockTable.UsualBlockSize, [.. Enumerable.Range(0, 1100).Select(i => (uint)i)], []);
        var bytes = ReplicaRecordWire.Write(Small with { Blocks = table });
        foreach (var at in Enumerable.Range(0, bytes.Length).Where(at => at < 120 || at % 500 == 0))
        {
            File.WriteAllBytes(_folder.Of("rec"), [.. bytes[..at], (byte)(bytes[at] ^ 0x10), .. bytes[(at + 1)..]]);
            using var record = RecordFile.Open(LocalVolume.Instance, _folder.Of("rec"));
            if (record is null)
                continue;
            Assert.Equal(Small with { Blocks = null }, record.Head with { Blocks = null });
            Assert.Equal(Errno.InputOutput, Assert.Throws<DiskFault>(() => record.Whole).Why);
        }
    }
}
