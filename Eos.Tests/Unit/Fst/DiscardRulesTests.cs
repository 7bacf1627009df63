using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Fst.FilesystemProtocol;
using static Eos.Fst.FstProtocol;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests new writes for a file and open whose discard is still pending on a slow disk.</summary>
public sealed class DiscardRulesTests
{
    private static readonly Capability Copy = FilesystemCase.Capability(5, CapabilityOperation.Restore);
    private static readonly Leftovers Found = new([new Held(Copy.File, Copy.Open)]);

    private readonly FilesystemCase _fs = FilesystemCase.Booted();

    [Fact]
    public void A_new_copy_can_begin_only_after_the_rejected_one_is_discarded()
    {
        var sent = _fs.Only<FilesystemEffect.ToDirectory>(new Finish(_fs.Begin(Copy), FilesystemCase.Record(Copy)));
        var effects = _fs.Take(new CommitRefused(((AttachReplica)sent.Message).Op, Errno.Busy, "being written"));

        Assert.Equal(Errno.Busy, _fs.Refused(Copy).Why);
        _fs.Begin(Copy with { Operation = CapabilityOperation.Read });
        _fs.Begin(FilesystemCase.Capability(6, CapabilityOperation.Restore));
        _fs.Take(new Discarded(null) { Order = effects.OfType<FilesystemEffect.Discard>().Single() });
        _fs.Begin(Copy);
    }

    [Fact]
    public void An_upload_begun_by_an_earlier_actor_can_be_retried_after_all_its_discards_finish()
    {
        var upload = FilesystemCase.Capability(5);
        var record = FilesystemCase.Record(upload);
        object[] late = [new Finish(new TransferId(8), record), new Hold(new TransferId(9), record)];
        var discards = late.SelectMany(input => _fs.Take(input)).OfType<FilesystemEffect.Discard>().ToList();

        Assert.Equal(2, discards.Count);
        foreach (var discard in discards)
        {
            Assert.Equal(Errno.Busy, _fs.Refused(upload).Why);
            _fs.Take(new Discarded(null) { Order = discard });
        }
        _fs.Begin(upload);
    }

    [Fact]
    public void The_sweep_does_not_discard_a_leftover_that_a_new_copy_is_using()
    {
        var transfer = _fs.Begin(Copy);
        Assert.Empty(_fs.Take(Found));

        _fs.Take(new End(transfer));
        _fs.Only<FilesystemEffect.Discard>(Found);
        Assert.Equal(Errno.Busy, _fs.Refused(Copy).Why);
    }

    [Fact]
    public void A_leftover_that_cannot_be_deleted_neither_fails_the_disk_nor_blocks_copies()
    {
        var discard = _fs.Only<FilesystemEffect.Discard>(Found);
        _fs.Take(new Discarded(new Refusal(Errno.AccessDenied, "immutable")) { Order = discard });
        _fs.Begin(Copy);
    }
}
