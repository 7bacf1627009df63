using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Fst.FilesystemProtocol;
using static Eos.Fst.FstProtocol;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests races between the deletion of an old replica and a new replica of the same file.</summary>
public sealed class ReturnRulesTests
{
    private static readonly Capability Restoration = FilesystemCase.Capability(5, CapabilityOperation.Restore);
    private static readonly DropReplicas Order = new(new FsId(1), new DirectoryId(7), [new FileId(5)]);

    private readonly FilesystemCase _fs = FilesystemCase.Booted();

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    public void A_deletion_waits_for_an_incoming_replica_of_the_same_file_to_end(bool isConversion, bool bySweep)
    {
        var capability = isConversion ? FilesystemCase.Capability(5) with { IsConversion = true } : Restoration;
        var transfer = _fs.Begin(capability);
        Assert.Empty(_fs.Take(bySweep ? new Unwanted(Order, []) : Order));
        Assert.Empty(_fs.Take(new RetryTick()));

        _fs.Take(new End(transfer));
        Assert.Equal(Errno.Busy, _fs.Refused(capability).Why);
        var deletion = _fs.Only<FilesystemEffect.Delete>(Answer(Asked(new RetryTick()), Ownership.Drop));
        Assert.Equal(Restoration.File, Assert.Single(deletion.Files));
    }

    [Theory]
    [InlineData(Ownership.Keep)]
    [InlineData(Ownership.Unknown)]
    [InlineData(Ownership.Stranger)]
    public void A_late_deletion_that_the_directory_does_not_confirm_is_dropped(Ownership verdict)
    {
        Restore();
        var question = Asked(Order);
        Assert.Same(question, Asked(new RetryTick()));

        Assert.Empty(_fs.Take(Answer(question, verdict)));
        Assert.Empty(_fs.Take(new RetryTick()));
        Assert.Empty(_fs.State.Memory.Drops);
        _fs.Begin(Restoration);
    }

    [Fact]
    public void A_response_to_an_earlier_query_does_not_confirm_a_deletion()
    {
        Restore();
        var earlier = Asked(Order);
        _fs.Take(Answer(earlier, Ownership.Keep));
        Asked(Order);
        Assert.Empty(_fs.Take(Answer(earlier, Ownership.Drop)));
    }

    [Fact]
    public void Other_files_in_the_same_deletion_order_are_not_delayed()
    {
        _fs.Begin(Restoration);
        var deletion = _fs.Only<FilesystemEffect.Delete>(Order with { Files = [new FileId(5), new FileId(6)] });
        Assert.Equal(new FileId(6), Assert.Single(deletion.Files));
    }

    [Fact]
    public void A_replica_restored_long_ago_is_deleted_without_querying_the_directory()
    {
        Restore();
        _fs.Now += ReturnRules.Remembered;
        _fs.Take(new RetryTick());
        _fs.Take(Answer(Asked(Order), Ownership.Keep));

        _fs.Now += ReturnRules.Remembered;
        _fs.Take(new RetryTick());
        _fs.Only<FilesystemEffect.Delete>(Order);
    }

    private void Restore()
    {
        var transfer = _fs.Begin(Restoration);
        var sent = _fs.Only<FilesystemEffect.ToDirectory>(new Finish(transfer, FilesystemCase.Record(Restoration)));
        _fs.Take(new Committed(((AttachReplica)sent.Message).Op, Restoration.File));
        _fs.Take(new Kept(transfer, null));
    }

    private WhoOwns Asked(object input) =>
        Assert.IsType<WhoOwns>(_fs.Only<FilesystemEffect.ToDirectory>(input).Message);

    private static Owned Answer(WhoOwns question, Ownership verdict) =>
        new(question.Asked, question.Directory, [verdict]);
}
