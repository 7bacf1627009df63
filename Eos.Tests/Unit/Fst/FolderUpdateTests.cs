using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests replica updates that use part files, with a byte array as the reference model.</summary>
public sealed class FolderUpdateTests : IDisposable
{
    private const int Block = BlockTable.UsualBlockSize;
    private static readonly FileId File = new(5);
    private readonly TemporaryFolder _folder = new();
    private readonly FolderDisk _disk;
    private byte[] _bytes = [];
    private uint _generation;

    public FolderUpdateTests() => _disk = new FolderDisk(_folder.Path);

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(ChecksumType.Adler32)]
    [InlineData(ChecksumType.Crc32C)]
    [InlineData(ChecksumType.Crc64)]
    [InlineData(ChecksumType.Md5)]
    public void After_random_updates_the_data_and_checksums_match_the_model(ChecksumType type)
    {
        var random = new Random((int)type);
        Upload(Bytes(random, (3 * Block) + 100), type);
        for (var round = 0; round < 12; round++)
        {
            var updated = _bytes;
            var record = Next(type);
            using (var update = Begin(record, OpenOf(_generation - 1)))
            {
                for (var change = 0; change < 4; change++)
                    updated = Change(update, updated, random);
                Assert.Equal(updated, ReadAll(update.Length, update.Read));
                var sum = update.Sum();
                Assert.Equal(ChecksumStream.Compute(type, updated), sum);
                update.Complete(record with { Size = (ulong)updated.Length, Checksum = sum });
            }

            // Before the commit, both generations are readable.
            Assert.Equal(_bytes, Stored(_generation - 1));
            Assert.Equal(updated, Stored(_generation));
            _disk.Keep(File, OpenOf(_generation));
            Assert.Equal(updated, Stored(_generation));
            Assert.Equal(updated, System.IO.File.ReadAllBytes(_disk.PathOf(File)));
            Assert.Equal(2, _folder.Files().Count(name => _folder.Of(name) != _disk.Paths.PagesPath(File)));
            _bytes = updated;
        }
    }

    [Fact]
    public void A_crash_while_merging_an_update_loses_neither_old_nor_new_blocks()
    {
        Upload(Bytes(new Random(1), 4 * Block), ChecksumType.Adler32);
        var updated = Update(update =>
        {
            update.Write(new byte[10], 5);
            update.Write(new byte[Block], 2 * Block);
            update.SetLength((3 * Block) + 7);
        });

        // Simulate a crash after some blocks were merged, but before the length was changed.
        using (var stored = System.IO.File.OpenHandle(_disk.PathOf(File), FileMode.Open, FileAccess.Write))
            RandomAccess.Write(stored, updated.AsSpan(0, Block), 0);
        Assert.Equal(updated, Stored(_generation));
        var found = Assert.Single(_disk.Survey());
        Assert.Equal(OpenOf(_generation), Assert.Single(found.Complete).Open);

        _disk.Keep(File, OpenOf(_generation));
        _disk.Keep(File, OpenOf(_generation));
        Assert.Equal(updated, Stored(_generation));
    }

    [Fact]
    public void An_abandoned_update_leaves_the_file_unchanged()
    {
        Upload(Bytes(new Random(2), 1000), ChecksumType.Adler32);
        using (var update = Begin(Next(ChecksumType.Adler32), OpenOf(0)))
            update.Write("xxx"u8, 10);
        Assert.Equal(2, _folder.Files().Length);
        Assert.Equal(_bytes, Stored(0));
        Assert.Null(_disk.OpenNewer(File, 0));

        _generation--;
        Update(update => update.Write("xxx"u8, 10));
        _disk.Discard(File, OpenOf(1));
        Assert.Equal(_bytes, Stored(0));
        Assert.Equal(2, _folder.Files().Length);
    }

    [Fact]
    public void A_rejected_write_changes_no_data_and_fails_the_rest_of_the_update()
    {
        Upload(Bytes(new Random(5), 2 * Block), ChecksumType.Adler32);
        var record = Next(ChecksumType.Adler32);
        using var update = Begin(record, OpenOf(0));
        _disk.Headroom = ulong.MaxValue;
        Assert.Equal(Errno.NoSpace, Assert.Throws<DiskFault>(() => update.Write("x"u8, Block + 5)).Why);

        _disk.Headroom = 0;
        Assert.Equal(_bytes, ReadAll(update.Length, update.Read));
        Assert.Throws<DiskFault>(() => update.Write("x"u8, Block + 5));
        Assert.Throws<DiskFault>(() => update.Complete(record));
    }

    [Fact]
    public void Space_for_merging_is_reserved_only_for_blocks_that_the_replica_does_not_store_yet()
    {
        Upload(Bytes(new Random(6), 2 * Block), ChecksumType.Adler32);
        using var update = Begin(Next(ChecksumType.Adler32), OpenOf(0));
        update.Write("x"u8, 5);
        Assert.DoesNotContain(".room", _folder.Files().Select(Path.GetExtension));

        update.Write("x"u8, 2 * Block);
        Assert.Contains(".room", _folder.Files().Select(Path.GetExtension));
        Assert.Empty(Assert.Single(_disk.Survey()).Strange);
    }

    [Theory]
    [InlineData(ChecksumType.Adler32)]
    [InlineData(ChecksumType.Crc32)]
    [InlineData(ChecksumType.Crc32C)]
    [InlineData(ChecksumType.Crc64)]
    [InlineData(ChecksumType.None)]
    public async Task A_sparse_terabyte_is_created_updated_verified_and_truncated_without_reading_holes(
        ChecksumType type
    )
    {
        const long Size = 1L << 40;
        Upload([1, 2, 3], type);
        Commit(update => update.SetLength(Size));
        Commit(update => update.Write("x"u8, Size / 2));

        Assert.InRange(new FileInfo(_disk.PathOf(File) + ".rec").Length, 1, 300);
        using (var stored = _disk.Open(File, OpenOf(2)))
        {
            var bytes = new byte[] { 9, 9, 9 };
            Assert.Equal(1, stored.Read(bytes, (Size / 2) - 1));
            Assert.Equal(2, stored.Read(bytes.AsSpan(1), Size / 2));
            Assert.Equal("\0x\0"u8.ToArray(), bytes);
            var meter = new FilesystemMeter();
            var found = await BlockSums.ReadAsync(
                stored,
                meter.Scheduler.For(IoClass.Client),
                meter,
                new Pacer(0, default),
                default
            );
            Assert.Equal((stored.Record.Checksum, stored.Record.Blocks!), found);
            Assert.Equal(2 * Block, meter.BytesRead);
        }
        var cut = Commit(update => update.SetLength(5 * Block));
        Assert.Equal(ChecksumStream.Compute(type, [1, 2, 3, .. new byte[(5 * Block) - 3]]), cut);

        Checksum Commit(Action<IUpdate> change)
        {
            var record = Next(type);
            using var update = Begin(record, OpenOf(_generation - 1));
            change(update);
            update.Complete(record with { Size = (ulong)update.Length, Checksum = update.Sum() });
            _disk.Keep(File, record.Open);
            return update.Sum();
        }
    }

    [Fact]
    public void Holes_that_must_be_hashed_are_limited_in_total_including_existing_ones()
    {
        const ChecksumType type = ChecksumType.Md5;
        const long limit = HoleLimit.Max;
        Upload([], type);
        Update(update => update.SetLength(4 * Block));
        _disk.Keep(File, OpenOf(1));
        using var update = Begin(Next(type), OpenOf(1));

        Assert.Equal(Errno.FileTooLarge, Assert.Throws<DiskFault>(() => update.SetLength(limit + Block)).Why);
        Assert.Equal(Errno.FileTooLarge, Assert.Throws<DiskFault>(() => update.Write("x"u8, 1L << 40)).Why);
        Assert.Equal(4 * Block, update.Length);
        update.SetLength(limit);
    }

    [Fact]
    public void Deleting_a_replica_also_removes_an_unmerged_update()
    {
        Upload(Bytes(new Random(7), 1000), ChecksumType.Adler32);
        Update(update => update.Write(new byte[Block], 1000));

        Assert.Equal(1, _disk.Delete([File]));
        Assert.Empty(_folder.Files());
    }

    [Fact]
    public void Reading_an_overwritten_block_of_an_old_generation_fails_with_ESTALE()
    {
        Upload(Bytes(new Random(3), 2 * Block), ChecksumType.Adler32);
        using var old = _disk.Open(File, OpenOf(0));
        var updated = Update(update => update.Write("xxx"u8, 10));
        _disk.Keep(File, OpenOf(1));
        var buffer = new byte[Block];
        Assert.Equal(Errno.Stale, Assert.Throws<DiskFault>(() => old.Read(buffer, 0)).Why);
        Assert.Equal(Block, old.Read(buffer, Block)); // Unchanged blocks are still readable.

        using var newer = _disk.OpenNewer(File, 0)!;
        Assert.Equal(updated, ReadAll(newer.Length, newer.Read));
        Assert.Null(_disk.OpenNewer(File, 1));
    }

    [Fact]
    public void Reading_a_truncated_block_of_an_old_generation_fails_with_ESTALE()
    {
        Upload(Bytes(new Random(4), 2 * Block), ChecksumType.Adler32);
        using var old = _disk.Open(File, OpenOf(0));
        Update(update => update.SetLength(Block));
        _disk.Keep(File, OpenOf(1));
        Assert.Equal(Errno.Stale, Assert.Throws<DiskFault>(() => old.Read(new byte[Block], Block)).Why);
    }

    [Fact]
    public void A_small_update_of_a_large_file_copies_only_one_block()
    {
        var record = RecordOf(0, ChecksumType.Crc32);
        using (var upload = _disk.Begin(File, record.Open, 0, ChecksumType.Crc32))
        {
            for (var at = 0; at < 64 * Block; at += Block)
                upload.Write(new byte[Block], at);
            upload.Complete(record with { Size = 64 * Block, Checksum = upload.Sum() });
        }
        _disk.Keep(File, record.Open);
        _generation = 1;
        using var update = Begin(RecordOf(1, ChecksumType.Crc32), OpenOf(0));
        update.Write(new byte[4096], 20 * Block);
        Assert.Equal([(20L * Block, Block)], update.Changes);
        var part = new FileInfo(Directory.GetFiles(_folder.Path, "*.part", SearchOption.AllDirectories).Single());
        Assert.InRange(part.Length, 1, 21 * Block);
    }

    /// <summary>Begins an update while another one has the record's journal.</summary>
    private IUpdate Begin(ReplicaRecord next, OpenId basis)
    {
        var other = _disk.PatchJournals.TryClaim(File, OpenOf(1000), basis)!;
        var update = _disk.BeginUpdate(next, basis);
        _disk.PatchJournals.Release(File, other, isComplete: false);
        return update;
    }

    private byte[] Update(Action<IUpdate> change)
    {
        var record = Next(ChecksumType.Adler32);
        using var update = Begin(record, OpenOf(_generation - 1));
        change(update);
        var bytes = ReadAll(update.Length, update.Read);
        update.Complete(record with { Size = (ulong)update.Length, Checksum = update.Sum() });
        return bytes;
    }

    private static byte[] Change(IUpdate update, byte[] bytes, Random random)
    {
        var at = random.Next(0, bytes.Length + Block);
        if (random.Next(4) == 0)
        {
            update.SetLength(at);
            Array.Resize(ref bytes, at);
            return bytes;
        }
        var piece = Bytes(random, random.Next(1, 2 * Block));
        update.Write(piece, at);
        var changed = new byte[Math.Max(bytes.Length, at + piece.Length)];
        bytes.CopyTo(changed, 0);
        piece.CopyTo(changed, at);
        return changed;
    }

    private void Upload(byte[] bytes, ChecksumType type)
    {
        var record = RecordOf(0, type);
        using var upload = _disk.Begin(File, record.Open, 0, type);
        upload.Write(bytes, 0);
        upload.Complete(record with { Size = (ulong)bytes.Length, Checksum = upload.Sum() });
        _disk.Keep(File, record.Open);
        _bytes = bytes;
    }

    private byte[] Stored(uint generation)
    {
        using var stored = _disk.Open(File, OpenOf(generation));
        return ReadAll(stored.Length, stored.Read);
    }

    private delegate int Reader(Span<byte> into, long offset);

    private static byte[] ReadAll(long length, Reader read)
    {
        var bytes = new byte[length];
        for (var at = 0; at < length; )
            at += read(bytes.AsSpan(at), at) is var some and > 0 ? some : throw new InvalidOperationException("short");
        return bytes;
    }

    private ReplicaRecord Next(ChecksumType type) => RecordOf(++_generation, type);

    private static OpenId OpenOf(uint generation) => new(new OpId(Guid.Empty, generation + 1));

    private static ReplicaRecord RecordOf(uint generation, ChecksumType type) =>
        new(
            File,
            new DirectoryId(17),
            OpenOf(generation),
            0,
            new Checksum(type, ""),
            LayoutId.Create(LayoutType.Replica, 1, type),
            new Instant(1),
            1001
        )
        {
            Generation = generation,
        };

    private static byte[] Bytes(Random random, int length)
    {
        var bytes = new byte[length];
        random.NextBytes(bytes);
        return bytes;
    }
}
