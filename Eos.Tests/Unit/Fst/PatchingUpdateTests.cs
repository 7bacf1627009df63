using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using static Eos.Tests.Support.UpdatedReplica;

namespace Eos.Tests.Unit.Fst;

public sealed class PatchingUpdateTests
{
    private const int Size = Block + 1000;

    private readonly UpdatedReplica _replica = new(1, Size);

    [Theory]
    [InlineData(ChecksumType.Adler32)]
    [InlineData(ChecksumType.Crc32)]
    [InlineData(ChecksumType.Crc32C)]
    [InlineData(ChecksumType.Crc64)]
    [InlineData(ChecksumType.Md5)]
    [InlineData(ChecksumType.None)]
    public void Random_updates_match_the_model_also_on_a_replica_that_gets_only_the_changes(ChecksumType type)
    {
        var random = new Random((int)type);
        var head = new UpdatedReplica(1, Size, type);
        var other = new UpdatedReplica(2, Size, type);
        for (var round = 0; round < 50; round++)
        {
            using var writer = head.Begin();
            for (var left = random.Next(4); left > 0; left--)
                writer.Apply(RandomChange(random, (int)writer.Update.Length));
            if (random.Next(8) == 0)
                head.Repair();
            var next = writer.Complete();
            other.Update([.. ChangesOf(writer.Update)]);
            Assert.Equal(next.Record, other.Committed.Record);

            head.Verify(head.Committed);
            head.Verify(next);
            head.Commit(next);
            head.VerifySettled();
            other.Verify(next);
        }
    }

    [Fact]
    public void Open_readers_keep_their_version_while_the_file_grows()
    {
        var readers = new List<(IStoredBytes Stored, byte[] Bytes)>();
        foreach (var length in (int[])[1, 5000, Block, 40, 4 * Block])
        {
            using var writer = _replica.Begin();
            readers.Add((_replica.Disk.Open(Id, _replica.Committed.Open), _replica.Committed.Bytes));
            writer.Apply(Write((int)writer.Update.Length, length));
            Assert.Equal(writer.Update.Length, _replica.Data.Length);
            _replica.Verify(_replica.Committed);
            _replica.Commit(writer.Complete());
        }

        Assert.All(readers, reader => Assert.Equal(reader.Bytes, ReadAll(reader.Stored)));
    }

    [Fact]
    public void A_reader_of_a_pending_version_is_not_affected_when_the_next_update_reuses_the_journal()
    {
        var next = _replica.Prepare(Write(10, 100));
        using var stored = _replica.Disk.Open(Id, next.Open);
        _replica.Commit(next);
        var later = _replica.Prepare(Write(500, 100));

        Assert.Equal(next.Bytes, ReadAll(stored));
        _replica.Commit(later);
        Assert.Equal(Errno.Stale, Assert.Throws<DiskFault>(() => ReadAll(stored)).Why);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Either_of_two_complete_appends_can_be_committed(bool isFirst)
    {
        var first = _replica.Prepare(Write(Size, 9000));
        var second = _replica.Prepare(Write(Size, 5000));

        _replica.Commit(isFirst ? first : second);
        _replica.Disk.Discard(Id, (isFirst ? second : first).Open);

        _replica.VerifySettled();
    }

    [Fact]
    public void An_overtaken_appender_can_neither_overwrite_nor_cut_the_winner()
    {
        using (var loser = _replica.Begin())
        {
            loser.Apply(Write(Size, 100));
            _replica.Update(Write(Size, 5000));
            Assert.Equal(Errno.Busy, Assert.Throws<DiskFault>(() => loser.Apply(Write(Size + 100, 100))).Why);
        }

        _replica.VerifySettled();
    }

    [Fact]
    public void A_tail_that_restored_metadata_does_not_know_survives_other_writers_until_it_is_adopted()
    {
        var acknowledged = _replica.Prepare(Write(Size, 5000));
        _replica.Restart(cutsPower: true);

        _replica.Disk.Discard(Id, _replica.Prepare(Write(Size, 100)).Open);
        Assert.Equal(Errno.Busy, Assert.Throws<DiskFault>(() => _replica.Disk.Rewrite(_replica.Committed.Record)).Why);
        var found = _replica.Disk.Survey().Single();
        Assert.Empty(found.Partial);
        Assert.NotNull(Assert.Single(found.Complete).Update);

        _replica.Commit(acknowledged);
        _replica.VerifySettled();
    }

    [Fact]
    public void A_finalized_append_is_listed_for_salvage_and_refuses_updates_of_the_earlier_version()
    {
        var restored = _replica.Committed;
        var acknowledged = _replica.Prepare(Write(Size, 5000));
        _replica.Commit(acknowledged);
        _replica.Restart(cutsPower: true);
        _replica.Committed = restored;

        _replica.Sweep();
        Assert.Equal(Errno.NoEntry, Assert.Throws<DiskFault>(_replica.Begin).Why);

        Assert.Equal([acknowledged.Record], _replica.Disk.Listing.ListRecords(default));
        _replica.Verify(acknowledged);
    }

    [Theory]
    [InlineData(4096 + 3)]
    [InlineData(8192 + 3)]
    public void A_damaged_journal_neither_shows_an_earlier_version_nor_cuts_the_data(int at)
    {
        _replica.Update(Write(Size, 5000));
        _replica.RecordFile.Flip(at);

        _replica.Disk.Discard(Id, default);

        Assert.Null(_replica.Disk.Reader.FindRecord(Id));
        Assert.Equal(Size + 5000, _replica.Data.Length);
    }

    [Fact]
    public void An_append_to_a_damaged_last_block_succeeds_only_after_a_repair()
    {
        _replica.Data.Flip(Size - 1);
        using var writer = _replica.Begin();
        writer.Apply(Write(Size, 5000));

        Assert.Equal(ReplicaFault.Broken, Assert.Throws<DiskFault>(writer.Complete).BasisFault);
        _replica.Repair();
        _replica.Commit(writer.Complete());

        _replica.VerifySettled();
    }

    [Theory]
    [InlineData(ChecksumType.Adler32)]
    [InlineData(ChecksumType.Md5)]
    [InlineData(ChecksumType.None)]
    public void A_bit_that_flips_in_a_running_append_is_neither_checksummed_nor_read(ChecksumType type)
    {
        var replica = new UpdatedReplica(1, Size, type);
        using (var writer = replica.Begin())
        {
            writer.Apply(Write(Size, 3 * Block));
            replica.Data.Flip((2 * Block) + 7);

            AssertMismatch(() => writer.Update.Read(new byte[1], 2 * Block));
            AssertMismatch(() => writer.Complete());
        }

        replica.VerifySettled();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Overwriting_or_cutting_beside_a_flipped_bit_does_not_hide_it(bool cuts)
    {
        using var writer = _replica.Begin();
        writer.Apply(Write(Size, 9000));
        _replica.Data.Flip(Size + 10);

        AssertMismatch(() => writer.Apply(cuts ? Resize(Size + 5000) : Write(Size + 5000, 10)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_bit_that_flips_in_a_patch_fails_the_update(bool isInSeries)
    {
        _replica.IsInSeries = isInSeries;
        using var writer = _replica.Begin();
        writer.Apply(Write(isInSeries ? Size : 10, 5000));
        _replica.RecordFile.Flip(_replica.RecordFile.Length - 1);

        AssertMismatch(() => writer.Complete());
    }

    [Fact]
    public void A_bit_that_flips_in_the_part_file_of_a_second_update_fails_it()
    {
        using var first = _replica.Begin();
        using var second = _replica.Begin();
        second.Apply(Write(10, 100));
        var part = _replica.Device.Names.Single(name => name.Key.EndsWith(".part", StringComparison.Ordinal));
        part.Value!.Flip(5000);

        AssertMismatch(() => second.Complete());
    }

    [Fact]
    public void A_bit_that_flips_in_a_gap_of_an_append_does_not_enter_the_checksum()
    {
        using var writer = _replica.Begin();
        writer.Apply(Write(Size + 9000, 100));
        _replica.Data.Flip(Size + 8000);

        var next = writer.Complete();

        Assert.Equal(ChecksumStream.Compute(ChecksumType.Adler32, next.Bytes), next.Record.Checksum);
    }

    [Fact]
    public void A_complete_update_is_finalized_on_a_full_disk_even_in_a_hole()
    {
        _replica.Update(Resize(4 * Block));
        var next = _replica.Prepare(Write(Size + 9000, 100), Write(3 * Block, 100), Write(4 * Block, 100));
        _replica.Device.LimitFreeSpace(0);

        _replica.Commit(next);

        _replica.VerifySettled();
    }

    [Fact]
    public void A_dropped_rewrite_frees_the_space_that_it_reserved()
    {
        var before = _replica.Data.Space;
        var rewrite = _replica.Prepare(Resize(0), Write(0, 4 * Block));
        Assert.Equal(4 * Block, _replica.Data.Space);

        _replica.Disk.Discard(Id, rewrite.Open);

        Assert.Equal(before, _replica.Data.Space);
        _replica.VerifySettled();
    }

    [Fact]
    public void A_dropped_rewrite_with_few_bytes_frees_its_blocks_even_after_a_restart()
    {
        var before = _replica.Data.Space;
        _replica.Prepare(Resize(0), Write((4 * Block) - 1, 1));
        Assert.Equal(before + Block, _replica.Data.Space);

        _replica.Restart();
        _replica.Sweep();

        Assert.Equal(before, _replica.Data.Space);
        _replica.VerifySettled();
    }

    [Fact]
    public void Scattered_bytes_make_a_bounded_number_of_patches_whose_space_is_freed()
    {
        using var writer = _replica.Begin();
        writer.Apply([.. Enumerable.Range(0, Size / 100).Select(i => Write(Size - 1 - (i * 100), 1))]);

        Assert.InRange(writer.Update.Changes.Count(), 1024, 1200);
        _replica.Commit(writer.Complete());
        _replica.VerifySettled();
        Assert.InRange(_replica.RecordFile.Space, 0, 16 << 10);
    }

    private static void AssertMismatch(Action action) =>
        Assert.StartsWith("checksum mismatch in the newly written bytes", Assert.Throws<DiskFault>(action).Message);

    private static FileChange RandomChange(Random random, int length)
    {
        var at = random.Next(4) switch
        {
            0 => length,
            1 => random.Next(7) * Block,
            _ => random.Next(6 * Block),
        };
        return random.Next(4) == 0 ? Resize(at) : Write(at, random.Next(6) == 0 ? Block : random.Next(1, 9000));
    }

    private static IEnumerable<FileChange> ChangesOf(IUpdate update)
    {
        yield return Resize((int)update.BasisEnd);
        foreach (var (start, length) in update.Changes)
        {
            var bytes = new byte[length];
            for (var at = 0; at < length; )
                at += update.Read(bytes.AsSpan(at), start + at);
            yield return new FileChange((int)start, bytes);
        }
        yield return Resize((int)update.Length);
    }
}
