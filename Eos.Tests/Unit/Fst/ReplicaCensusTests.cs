using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests that a disk's replica count stays correct while replicas change during counting.</summary>
public sealed class ReplicaCensusTests : IDisposable
{
    private const int ItemBytes = 100;
    private const int Folders = 40;

    private readonly TemporaryFolder _folder = new();
    private readonly HashSet<FileId> _there = [];
    private PackedDisk _disk;
    private ulong _opens;

    public ReplicaCensusTests() => _disk = Start();

    private IDisk Disk => _disk;

    public void Dispose()
    {
        _disk.Dispose();
        _folder.Dispose();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_count_is_correct_while_replicas_are_added_deleted_and_lost(int seed)
    {
        var random = new Random(seed);
        for (var turn = 1; turn <= 300; turn++)
        {
            var file = new FileId((ulong)(random.Next(Folders) * 10_000 + random.Next(1, 3)));
            var size = random.Next(3) == 0 ? ItemBytes : ItemBytes + 1;
            switch (random.Next(12))
            {
                case < 5:
                    Store(file, size, isRestored: false);
                    break;
                case 5:
                    Delete(file);
                    break;
                case 6:
                    Lose(file);
                    Store(file, size, isRestored: true);
                    break;
                case 7:
                    Lose(file);
                    Delete(file);
                    break;
                case 8 when Disk.FindRecord(file) is { } record:
                    Disk.Rewrite(record); // Turns a pack item into an ordinary file.
                    break;
                default:
                    Disk.RunMaintenance();
                    Disk.CountReplicas();
                    break;
            }

            if (turn % 10 == 0)
                Assert.Equal((ulong)_there.Count, Count());
            if (turn % 50 != 0)
                continue;
            _disk.Dispose();
            _disk = Start();
        }
    }

    [Fact]
    public void Counting_reads_few_folders_per_step_and_finishes_despite_constant_changes()
    {
        for (var folder = 0ul; folder < Folders; folder++)
            Store(new FileId(folder * 10_000 + 1), ItemBytes + 1, isRestored: false);

        var counts = new List<ulong?>();
        for (var step = 0; step < 4; step++)
        {
            Disk.RunMaintenance();
            Disk.Delete([new FileId(2)]);
            counts.Add(Disk.CountReplicas());
        }
        Assert.Equal([null, null, null, Folders], counts);
    }

    [Fact]
    public void A_full_count_corrects_the_running_replica_count_only_after_the_sweep()
    {
        var fs = FilesystemCase.Booted();
        fs.Take(new Measured(fs.State.Space, null) { Replicas = 5 });
        fs.Take(new Swept(new SweepCounts(4, 0, 0, 0, 0, 0)));
        fs.Take(new Measured(fs.State.Space, null));
        Assert.Equal(4ul, fs.State.Replicas);

        fs.Take(new Measured(fs.State.Space, null) { Replicas = 5 });
        Assert.Equal(5ul, fs.State.Replicas);
    }

    private PackedDisk Start()
    {
        var disk = new PackedDisk(new FolderDisk(_folder.Path), ItemBytes, PackLimits.Default);
        disk.Attach(new FsId(1), "uuid", labelled: false);
        return disk;
    }

    /// <summary>Returns the count after the current counting pass and a possible next one have finished.</summary>
    private ulong? Count()
    {
        for (var step = 0; step < 12; step++)
        {
            Disk.CountReplicas();
            Disk.RunMaintenance();
        }
        return Disk.CountReplicas();
    }

    private void Store(FileId file, int size, bool isRestored)
    {
        var open = new OpenId(new OpId(default, ++_opens));
        using (
            var upload = isRestored
                ? Disk.BeginAnew(file, open, (ulong)size, ChecksumType.Adler32)
                : Disk.Begin(file, open, (ulong)size, ChecksumType.Adler32)
        )
        {
            upload.Write(new byte[size], 0);
            upload.Complete(new(file, default, open, (ulong)size, upload.Sum(), default, default, 0));
        }
        Disk.Keep(file, open);
        _there.Add(file);
    }

    private void Delete(FileId file)
    {
        Disk.Delete([file]);
        _there.Remove(file);
    }

    private void Lose(FileId file)
    {
        if (File.Exists(_disk.Folder.PathOf(file)))
            File.Delete(_disk.Folder.PathOf(file));
    }
}
