using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests that a filesystem skips its startup sweep only if the last run left nothing to clean up.</summary>
public sealed class CleanStopTests : IDisposable
{
    private const int Small = 10,
        Large = 100_000;

    private static readonly FileId One = new(1);
    private static readonly OpenId Open = new(new OpId(default, 1));
    private static readonly DiskSpace Space = new(1_000_000, 500_000, 1000, 900, TimeSpan.Zero);

    private readonly TemporaryFolder _folder = new();
    private PackedDisk _disk;

    public CleanStopTests()
    {
        _disk = Start();
        Assert.Null(Disk.TakeCleanStop());
        Assert.Empty(Disk.Survey());
    }

    private IDisk Disk => _disk;

    public void Dispose()
    {
        _disk.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(Small)]
    [InlineData(Large)]
    public void The_clean_stop_marker_is_valid_for_only_one_start(int size)
    {
        Write(size, completes: true).Dispose();
        Disk.Keep(One, Open);

        Assert.Equal(1ul, StopAndStart());
        Assert.Equal(1ul, StopAndStart());
        Assert.NotNull(Disk.FindRecord(One));
        _disk.Dispose();
        _disk = Start();
        Assert.Null(Disk.TakeCleanStop());
    }

    [Theory]
    [InlineData(Small, true)]
    [InlineData(Large, true)]
    [InlineData(Large, false)]
    public void No_clean_stop_marker_is_written_until_upload_leftovers_are_resolved(int size, bool completes)
    {
        using var upload = Write(size, completes);

        Assert.Null(StopAndStart());
        Assert.Null(StopAndStart()); // The disk has not been scanned yet.
        Assert.Single(Disk.Survey());
        Assert.Null(StopAndStart()); // The leftover is still unresolved.
        Assert.Single(Disk.Survey());
        Disk.Discard(One, Open);
        Assert.Equal(1ul, StopAndStart());
    }

    [Theory]
    [InlineData("")]
    [InlineData("replicas=12")]
    [InlineData("replicas=-1\n")]
    public void A_malformed_clean_stop_marker_is_ignored(string mark)
    {
        _disk.Dispose();
        File.WriteAllText(_folder.Of(".eosclean"), mark);
        _disk = Start();

        Assert.Null(Disk.TakeCleanStop());
    }

    [Fact]
    public void After_a_clean_stop_the_replica_count_is_known_and_only_an_explicit_boot_sweeps()
    {
        var fs = Marked();

        Assert.Equal(7ul, fs.State.Replicas);
        Assert.Empty(fs.Take(new FstProtocol.OrderSweep(new FsId(1), 1)));
        Assert.Contains(
            new FilesystemEffect.Sweep(),
            fs.Take(new FstProtocol.OrderBoot(new FsId(1)) { Sweeps = true })
        );
    }

    [Fact]
    public void The_clean_stop_marker_of_a_disk_that_was_unmounted_is_ignored()
    {
        var fs = FilesystemCase.Recovered([new Labelled(new FsId(1), "uuid-1")]);
        fs.Take(new Attached(default, new Refusal(Errno.NoDevice, "it is not mounted")));
        fs.Take(new Attached(Space, null) { Replicas = 7 });

        Assert.Contains(new FilesystemEffect.Sweep(), fs.Take(new FstProtocol.OrderSweep(new FsId(1), 1)));
    }

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("a read", true)]
    [InlineData("an upload", false)]
    [InlineData("a deletion", false)]
    [InlineData("a failure", false)]
    public void A_stop_is_clean_unless_an_upload_deletion_or_failure_is_unresolved(string what, bool isClean)
    {
        var fs = Marked();
        fs.Take(
            what switch
            {
                "a read" => new Begin(FilesystemCase.Capability(1, CapabilityOperation.Read)),
                "an upload" => new Begin(FilesystemCase.Capability(1)),
                "a deletion" => new FstProtocol.DropReplicas(new FsId(1), new DirectoryId(7), [One]),
                "a failure" => new Discarded(new Refusal(Errno.TryAgain, "too many open files")),
                _ => new RetryTick(),
            }
        );

        Assert.False(MountRules.IsCleanShutdown(fs.State));
        fs.Take(new Leave());
        Assert.Equal(isClean, MountRules.IsCleanShutdown(fs.State));
    }

    private static FilesystemCase Marked()
    {
        var fs = FilesystemCase.Recovered([new Labelled(new FsId(1), "uuid-1")]);
        fs.Take(new Attached(Space, null) { Replicas = 7 });
        return fs;
    }

    private PackedDisk Start()
    {
        var disk = new PackedDisk(new FolderDisk(_folder.Path), 64 << 10, PackLimits.Default);
        disk.Attach(new FsId(1), "uuid", labelled: false);
        return disk;
    }

    private ulong? StopAndStart()
    {
        Disk.NoteCleanStop(1);
        _disk.Dispose();
        _disk = Start();
        return Disk.TakeCleanStop();
    }

    private IResumableUpload Write(int size, bool completes)
    {
        var upload = Disk.Begin(One, Open, 0, ChecksumType.Adler32);
        upload.Write(new byte[size], 0);
        if (completes)
            upload.Complete(new(One, default, Open, (ulong)size, upload.Sum(), default, default, 0));
        return upload;
    }
}
