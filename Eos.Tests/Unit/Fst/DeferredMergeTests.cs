using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Files;
using static Eos.Tests.Support.UpdatedReplica;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests a replica whose updates form a series, so that their patches stay in the journal.</summary>
public sealed class DeferredMergeTests
{
    private const int Size = Block + 1000;

    private readonly UpdatedReplica _replica = new(1, Size) { IsInSeries = true };

    [Fact]
    public void Random_updates_match_the_model_through_merges_repairs_rivals_and_power_cuts() =>
        Seeds.ForAll(40, random =>
        {
            var replica = new UpdatedReplica((ulong)random.Next(), 30_000);
            for (var round = 0; round < 40; round++)
            {
                replica.IsInSeries = random.Next(8) > 0;
                using (var rival = random.Next(12) == 0 ? replica.Begin() : null)
                using (var writer = replica.Begin())
                {
                    for (var left = random.Next(3); left >= 0; left--)
                        writer.Apply(RandomChange(random, (int)writer.Update.Length));
                    Disturb(replica, random);
                    var next = writer.Complete();
                    Disturb(replica, random);
                    replica.Verify(replica.Committed);
                    replica.Verify(next);
                    if (random.Next(8) == 0)
                        replica.Disk.Discard(Id, next.Open);
                    else
                        replica.Commit(next);
                }

                if (random.Next(6) == 0)
                    replica.Restart(cutsPower: true);
                replica.Verify(replica.Committed);
                replica.Commit(replica.Committed);
                // A power cut can bring back the part file of a merged update, which blocks repairs until the sweep.
                if (replica.Volume.Exists(replica.Disk.Paths.PartPath(Id, replica.Committed.Open)))
                    replica.Disk.Discard(Id, replica.Committed.Open);
            }
            replica.Sweep();
            replica.VerifySettled();
        });

    [Fact]
    public void The_changes_of_an_update_name_each_appended_byte_once()
    {
        using var writer = _replica.Begin();
        writer.Apply(Write(Size - 10, 110));

        Assert.Equal([(Size - 10, 110)], writer.Update.Changes);
    }

    [Fact]
    public void Open_readers_keep_their_version_through_appends_and_merges()
    {
        var readers = new List<(IStoredBytes Stored, byte[] Bytes)>();
        for (var round = 0; round < 9; round++)
        {
            _replica.Update(Write(_replica.Committed.Bytes.Length, 1000 + round));
            readers.Add((_replica.Disk.Open(Id, _replica.Committed.Open), _replica.Committed.Bytes));
            if (round % 4 == 3)
                _replica.Idle();
        }

        Assert.All(readers, reader => Assert.Equal(reader.Bytes, ReadAll(reader.Stored)));
    }

    [Fact]
    public void A_reader_whose_patch_is_overwritten_learns_that_the_file_has_changed()
    {
        _replica.Update(Write(10, 100));
        using var stored = _replica.Disk.Open(Id, _replica.Committed.Open);
        _replica.Update(Write(10, 101));

        Assert.Equal(Errno.Stale, Assert.Throws<DiskFault>(() => ReadAll(stored)).Why);
    }

    [Fact]
    public void A_series_is_merged_when_it_has_ended_also_after_a_restart()
    {
        _replica.Update(Write(10, 100));
        Assert.NotEqual(_replica.Committed.Bytes, RawData());

        _replica.Restart();
        _replica.Sweep();
        _replica.Idle();

        Assert.Equal(_replica.Committed.Bytes, RawData());
    }

    [Fact]
    public void A_clone_gets_the_unmerged_patches_and_still_shares_the_blocks()
    {
        _replica.Device.Sharing = SimSharing.Clones;
        _replica.Update(Write(10, 100));
        var (record, bytes) = (_replica.Committed.Record with { File = new FileId(6) }, _replica.Committed.Bytes);

        using (var source = _replica.Disk.Open(Id, record.Open))
        using (var copy = _replica.Disk.Begin(record.File, record.Open, 0, ChecksumType.Adler32))
        {
            copy.Share(source);
            copy.Write(bytes, 0);
            copy.Complete(record);
        }

        using var stored = _replica.Disk.Open(record.File, record.Open);
        Assert.Equal(bytes, ReadAll(stored));
        Assert.True(_replica.Device.SharedBytes >= Size);
    }

    [Fact]
    public void An_overwrite_of_a_shared_block_is_merged_at_once()
    {
        _replica.Device.Sharing = SimSharing.All;
        _replica.Repair();

        _replica.Update(Write(10, 100));

        Assert.Equal(_replica.Committed.Bytes, RawData());
    }

    [Fact]
    public void A_deferred_merge_needs_no_further_space()
    {
        _replica.Update(Resize(4 * Block));
        _replica.Update(Write(3 * Block, 100));
        _replica.Update(Write(4 * Block, 9000));
        _replica.Device.LimitFreeSpace(0);

        _replica.VerifySettled();
    }

    [Fact]
    public void A_repair_beside_a_running_update_replaces_a_damaged_patch()
    {
        _replica.Update(Write(10, 100));
        _replica.RecordFile.Flip(_replica.RecordFile.Length - 1);
        using var writer = _replica.Begin();
        writer.Apply(Write(500, 100));

        Assert.Equal(ReplicaFault.Broken, Assert.Throws<DiskFault>(writer.Complete).BasisFault);
        _replica.Repair();
        _replica.Commit(writer.Complete());

        _replica.VerifySettled();
    }

    [Fact]
    public void A_salvage_can_use_a_pending_update_only_if_its_run_has_ended_and_its_patches_are_intact()
    {
        var next = _replica.Prepare(Write(10, 100));
        Assert.False(_replica.Disk.Listing.FindPendingUpdate(Id)!.IsUsable);

        _replica.Restart(cutsPower: true);
        var pending = _replica.Disk.Listing.FindPendingUpdate(Id)!;
        Assert.Equal((next.Record, true), (pending.Record, pending.IsUsable));

        _replica.RecordFile.Flip(_replica.RecordFile.Length - 1);
        Assert.False(_replica.Disk.Listing.FindPendingUpdate(Id)!.IsUsable);
    }

    [Fact]
    public void A_salvage_ignores_a_pending_update_outside_a_series()
    {
        _replica.IsInSeries = false;
        _replica.Prepare(Write(10, 100));
        _replica.Restart(cutsPower: true);

        Assert.Null(_replica.Disk.Listing.FindPendingUpdate(Id));
    }

    private static void Disturb(UpdatedReplica replica, Random random)
    {
        var choice = random.Next(20);
        if (choice == 0)
            replica.Repair();
        if (choice == 1)
            replica.Idle();
    }

    private static FileChange RandomChange(Random random, int length) =>
        random.Next(12) switch
        {
            0 => Resize(random.Next(length + 20_000)),
            1 => Write(length + random.Next(9000), random.Next(1, 9000)),
            < 7 => Write(length, random.Next(1, 9000)),
            _ => Write(random.Next(length + 1), random.Next(1, 9000)),
        };

    private byte[] RawData()
    {
        var bytes = new byte[_replica.Data.Length];
        _replica.Data.Read(bytes, 0);
        return bytes;
    }
}
