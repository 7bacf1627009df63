using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests the order, the class and the steps of a disk's copies and sweeps.</summary>
public sealed class CopySchedulingTests
{
    [Fact]
    public void Urgent_copies_start_first_and_do_not_wait_for_running_background_copies()
    {
        var queue = new ReplicaRepairQueue(inFlight: 1);
        queue.Add(JobOf(1, IoClass.Background));
        Assert.NotNull(queue.Start());
        queue.Add(JobOf(2, IoClass.Background));
        queue.Add(JobOf(3, IoClass.Repair));
        queue.Add(JobOf(4, IoClass.UrgentRepair));
        queue.Add(JobOf(5, IoClass.UrgentRepair));

        List<ulong> started = [];
        while (queue.Start() is { } job)
        {
            started.Add(job.File.Value);
            Assert.Null(queue.Start());
            queue.End(job);
        }

        Assert.Equal([4, 5, 3], started);
    }

    [Fact]
    public void The_class_of_a_copy_travels_in_its_capability() =>
        Assert.All(Enum.GetValues<IoClass>(), kind =>
            Assert.Equal(
                kind,
                Capability.Codec.Decode(Capability.Codec.Encode(JobOf(1, kind).Grant.Capability)).IoClass
            )
        );

    [Fact]
    public async Task A_copy_that_arrives_in_small_parts_takes_few_turns_of_the_disk()
    {
        using var folder = new TemporaryFolder();
        var gate = new FakeFilesystemGate(new FolderDisk(folder.Path), 2);
        var bytes = HttpFiles.Bytes(1, (2 * Copier.StepBytes) + 1);
        var job = JobOf(1, IoClass.Repair);
        var parts = bytes.Chunk(10_000).Select(part => ((ReadOnlyMemory<byte>)part, BlockHoles.None));

        var record = await Copier.StoreAsync(
            gate,
            job,
            ((ulong)bytes.Length, ChecksumType.Adler32),
            parts.ToAsyncEnumerable(),
            (size, sum) => RecordOf(job.Grant.Capability, size, sum)
        );

        Assert.Equal(ChecksumStream.Compute(ChecksumType.Adler32, bytes), record.Checksum);
        Assert.InRange(gate.Meter.Scheduler.Activity.Calls, 3ul, 7ul);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(Capability.SmallBytes)]
    public void A_sweep_reads_a_large_folder_in_several_steps(int packUpTo)
    {
        const int Files = 2 * FolderListing.RecordsPerStep;
        using var folder = new TemporaryFolder();
        using var disk = new PackedDisk(new FolderDisk(folder.Path), packUpTo, new PackLimits(1 << 20));
        disk.Attach(new FsId(1), "uuid", labelled: false);
        for (var file = 1ul; file <= Files; file++)
        {
            var c = FilesystemCase.Capability(file);
            using var upload = disk.Begin(c.File, c.Open, 1, ChecksumType.Adler32);
            upload.Write([1], 0);
            upload.Complete(RecordOf(c, 1, upload.Sum()));
            disk.Keep(c.File, c.Open);
        }

        Assert.Equal([null, null, Files], ((IDisk)disk).SurveyInSteps().Select(step => step?.Kept.Count));
    }

    private static ReplicaRecord RecordOf(Capability c, ulong size, Checksum sum) =>
        new(c.File, c.Directory, c.Open, size, sum, c.Content.Layout, default, 0);

    private static RestoreJob JobOf(ulong file, IoClass kind)
    {
        var capability = FilesystemCase.Capability(file, CapabilityOperation.Read);
        var large = capability.Content with { Size = 1 << 30 };
        return new(RestoreTask.Attach, new(capability with { IoClass = kind, Content = large }, "", -1), null);
    }
}
