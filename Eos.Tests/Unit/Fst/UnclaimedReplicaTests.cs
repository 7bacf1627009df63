using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Fst.FstProtocol;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests what a sweep logs for a replica that its directory has no record of.</summary>
public sealed class UnclaimedReplicaTests
{
    [Theory]
    [InlineData(Ownership.Stranger, false, "Is it the right journal?")]
    [InlineData(Ownership.Unknown, false, "fsck lists them as orphans.")]
    [InlineData(Ownership.Stranger, true, null)]
    [InlineData(Ownership.Unknown, true, null)]
    public void An_unclaimed_replica_is_logged_unless_it_was_deleted_in_the_meantime(
        Ownership verdict,
        bool isDeleted,
        string? advice
    )
    {
        using var folder = new TemporaryFolder();
        var disk = new FolderDisk(folder.Path);
        var (fs, settings) = (new FsId(1), FilesystemCase.Settings.Sweep);
        var record = FilesystemCase.Record(FilesystemCase.Capability(5));
        disk.Writer.Complete(record, new byte[record.Size]);
        disk.Keep(record.File, record.Open);

        var (state, _) = SweepRules.OnFolder(SweepState.Empty, disk.Survey().Single(), new HashSet<FileId>(), settings);
        (state, _) = SweepRules.GoOn(state, fs, Guid.Empty, Instant.Epoch, settings);
        if (isDeleted)
            disk.Delete([record.File]);
        var answer = new Owned(state.Asked.Keys.Single(), record.Directory, [verdict]);
        (state, _) = SweepRules.OnOwned(state, answer, fs, Guid.Empty, new Dictionary<FileId, DirectoryId>());

        Assert.Equal(advice, SweepJob.DescribeUnclaimed(state, disk)?.Split("and are kept. ")[1]);
    }
}
