using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Tests.Unit.Fst;

public class ReplicaRepairRulesTests
{
    private static Capability Wanted(ulong file) => FilesystemCase.Capability(file, CapabilityOperation.Restore);

    [Fact]
    public void An_update_is_rejected_until_the_directory_accepts_the_repaired_replica()
    {
        var fs = FilesystemCase.Booted();
        var repair = FilesystemCase.Capability(1, CapabilityOperation.Restore);
        var update = FilesystemCase.Capability(2) with { File = repair.File, Updates = repair.Open };
        var transfer = fs.Begin(repair);
        fs.Take(new Finish(transfer, FilesystemCase.Record(repair)));
        Assert.Equal(Errno.TryAgain, fs.Refused(update).Why);

        fs.Take(new Kept(transfer, null));
        fs.Begin(update);
    }

    [Fact]
    public void A_listing_counts_the_replicas_that_are_being_written()
    {
        var fs = FilesystemCase.Booted();
        fs.Begin(FilesystemCase.Capability(1));
        fs.Begin(FilesystemCase.Capability(2, CapabilityOperation.Read));
        var order = new ReplicaOrder(FilesystemCase.Identity.Id, default, OrderKind.List, default, "");
        Assert.Equal(1ul, fs.Only<FilesystemEffect.List>(order).Replicas);
    }

    [Fact]
    public void A_bad_replica_is_counted_once_until_it_is_repaired_or_deleted()
    {
        var c = FilesystemCase.Booted();
        var bad = new FoundBad(
            new ChainGrant(FilesystemCase.Capability(5, CapabilityOperation.Read), "", 0),
            ReplicaFault.Missing
        );
        Assert.Contains(c.Take(bad), e => e is FilesystemEffect.ToRestorer);
        Assert.IsType<FilesystemEffect.ToRestorer>(Assert.Single(c.Take(bad)));
        Assert.Equal(new FstProtocol.FsFaults(1, 0, 0), c.State.Faults);
        Assert.Single(c.Take(new MadeGood(new FileId(5))));
        Assert.Empty(c.Take(new MadeGood(new FileId(5))));
        Assert.Equal((new FstProtocol.FsFaults(1, 0, 1), 0ul), (c.State.Faults, c.State.Faults.Open));
        c.Take(bad with { Fault = ReplicaFault.Broken });
        Assert.Equal(1ul, c.State.Faults.Open);
        c.Take(new Deleted(new DirectoryId(7), [new FileId(4), new FileId(5)], 2, null));
        Assert.Equal(new FstProtocol.FsFaults(1, 1, 2), c.State.Faults);
    }

    [Fact]
    public void A_bad_replica_counts_as_good_after_a_clean_read_of_all_its_data_but_not_of_its_record_alone()
    {
        Assert.True(EndOf(RestoreTask.Verify, CopyFault.None).LeavesGoodReplica);
        Assert.False(EndOf(RestoreTask.Verify, CopyFault.BlockChecksum).LeavesGoodReplica);
        Assert.False(EndOf(RestoreTask.Look, CopyFault.None).LeavesGoodReplica);

        static ReplicaRepairResult EndOf(RestoreTask task, CopyFault fault) =>
            new(new RestoreJob(task, new ChainGrant(Wanted(5), "", 0), null), ReplicaRepairOutcome.Checked)
            {
                Verdict = new CopyCheckResult(fault, null),
            };
    }

    [Fact]
    public void A_restored_replica_is_attached_at_the_directory_and_kept_if_accepted()
    {
        var c = FilesystemCase.Booted();
        var transfer = c.Begin(Wanted(5));
        var message = (FstProtocol.AttachReplica)
            c.Only<FilesystemEffect.ToDirectory>(
                new Finish(transfer, FilesystemCase.Record(Wanted(5))) { Replaces = new FsId(9) }
            ).Message;
        Assert.Equal(
            (new FsId(1), new FsId(9), "x", new FileId(5)),
            (message.Fs, message.Replaces, message.Name, message.Replica.File)
        );
        c.Now += TimeSpan.FromSeconds(1);
        Assert.Equal(message, c.Only<FilesystemEffect.ToDirectory>(new RetryTick()).Message);
        c.Only<FilesystemEffect.Keep>(new FstProtocol.Committed(message.Op, message.Replica.File));
        c.Take(new Kept(transfer, null));
        Assert.Equal(0ul, c.State.Replicas); // It was already counted before it was lost.

        var elsewhere = Wanted(6) with { Places = [new ReplicaPlace(new FsId(2), "n2", 1)] };
        transfer = c.Begin(elsewhere);
        message = (FstProtocol.AttachReplica)
            c.Only<FilesystemEffect.ToDirectory>(new Finish(transfer, FilesystemCase.Record(elsewhere))).Message;
        c.Take(new FstProtocol.Committed(message.Op, message.Replica.File));
        c.Take(new Kept(transfer, null));
        Assert.Equal(1ul, c.State.Replicas);
    }

    [Fact]
    public void An_attach_is_retried_with_the_drop_count_only_while_it_is_unanswered()
    {
        var c = FilesystemCase.Booted();
        var finish = new Finish(c.Begin(Wanted(5)), FilesystemCase.Record(Wanted(5)));
        var first = (FstProtocol.AttachReplica)c.Only<FilesystemEffect.ToDirectory>(finish).Message;
        Assert.Equal(0ul, first.Drops);

        var fenced = new FstProtocol.CommitUnknown(first.Op) { Drops = 2 };
        Assert.Equal(first with { Drops = 2 }, c.Only<FilesystemEffect.ToDirectory>(fenced).Message);
        Assert.Empty(c.Take(fenced));
        c.Now += FilesystemCase.Settings.RetryInterval;
        Assert.Equal(first with { Drops = 2 }, c.Only<FilesystemEffect.ToDirectory>(new RetryTick()).Message);

        c.Only<FilesystemEffect.Keep>(new FstProtocol.Committed(first.Op, first.Replica.File));
        Assert.Empty(c.Take(fenced with { Drops = 3 }));
    }

    [Fact]
    public void A_restored_replica_that_the_directory_rejects_is_discarded()
    {
        var c = FilesystemCase.Booted();
        var transfer = c.Begin(Wanted(5));
        var message = (FstProtocol.AttachReplica)
            c.Only<FilesystemEffect.ToDirectory>(new Finish(transfer, FilesystemCase.Record(Wanted(5)))).Message;
        Assert.IsType<FilesystemEffect.Discard>(
            c.Take(new FstProtocol.CommitRefused(message.Op, Errno.NoEntry, "gone"))[0]
        );
    }

    [Fact]
    public void A_failed_restore_abandons_no_open_and_a_pending_deletion_blocks_a_restore()
    {
        var c = FilesystemCase.Booted();
        Assert.Empty(c.Take(new End(c.Begin(Wanted(5)))));
        c.Take(new FstProtocol.DropReplicas(new FsId(1), new DirectoryId(7), [new FileId(5)]));
        Assert.Equal(Errno.Busy, c.Refused(Wanted(5)).Why);
    }
}
