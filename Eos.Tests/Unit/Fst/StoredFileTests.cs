using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests the whole-file and per-block checksums of stored data.</summary>
public sealed class StoredFileTests : IDisposable
{
    private static readonly FileId File = new(5);
    private static readonly OpenId First = new(new OpId(Guid.Empty, 1));
    private readonly TemporaryFolder _folder = new();
    private readonly FolderDisk _disk;

    public StoredFileTests() => _disk = new FolderDisk(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_corrupt_byte_fails_every_read_of_its_block_and_no_other()
    {
        const int Block = BlockTable.UsualBlockSize;
        var bytes = new byte[(2 * Block) + 1000];
        new Random(1).NextBytes(bytes);
        using (var upload = _disk.Begin(File, First, 0, ChecksumType.Adler32))
        {
            upload.Write(bytes, 0);
            upload.Complete(Record(bytes.Length, upload.Sum()));
        }
        _disk.Keep(File, First);
        Damage(Block + 7);

        using var stored = _disk.Open(File, First);
        var buffer = new byte[Block];
        Assert.Equal(Block, stored.Read(buffer, 0));
        Assert.Equal(bytes[..Block], buffer);
        foreach (var (offset, length) in new[] { (Block, Block), (Block + 7, 1), ((2 * Block) - 1, 1) })
            Assert.Equal(
                Errno.InputOutput,
                Assert.Throws<DiskFault>(() => stored.Read(buffer.AsSpan(0, length), offset)).Why
            );
        Assert.Equal(Block - 7, stored.Read(buffer, 7));
        Assert.Equal(bytes[7..Block], buffer[..(Block - 7)]);
        Assert.Equal(1, stored.Read(buffer, bytes.Length - 1));
        Assert.Equal(bytes[^1], buffer[0]);
        Assert.Equal(0, stored.Read(buffer, bytes.Length));
        Assert.Equal(1, stored.ReadUnchecked(buffer.AsSpan(0, 1), Block + 7));
    }

    [Theory]
    [InlineData(ChecksumType.None)]
    [InlineData(ChecksumType.Adler32)]
    [InlineData(ChecksumType.Crc32C)]
    [InlineData(ChecksumType.Crc64)]
    [InlineData(ChecksumType.Sha256)]
    public void An_upload_computes_the_checksum_of_all_its_data(ChecksumType type)
    {
        var bytes = new byte[(2 * BlockTable.UsualBlockSize) + 1];
        new Random(2).NextBytes(bytes);
        using var upload = _disk.Begin(File, First, 0, type);
        for (var at = 0; at < bytes.Length; at += 100_000)
            upload.Write(bytes.AsSpan(at, Math.Min(100_000, bytes.Length - at)), at);
        Assert.Equal(ChecksumStream.Compute(type, bytes), upload.Sum());
    }

    private void Damage(long at)
    {
        using var bytes = System.IO.File.Open(_disk.PathOf(File), FileMode.Open);
        bytes.Position = at;
        var old = bytes.ReadByte();
        bytes.Position = at;
        bytes.WriteByte((byte)~old);
    }

    private static ReplicaRecord Record(int length, Checksum sum) =>
        new(File, new DirectoryId(17), First, (ulong)length, sum, default, new Instant(1), 1001);
}
