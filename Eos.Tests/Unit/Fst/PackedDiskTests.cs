using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests packs in a real folder with the real index.</summary>
public sealed class PackedDiskTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();
    private readonly PackLimits _limits = new(1 << 20);
    private PackedDisk _disk;

    public PackedDiskTests() => _disk = Start(_limits);

    private IDisk Disk => _disk;

    private string Index => _folder.Of($"{PackFiles.FolderName}/index");

    public void Dispose()
    {
        _disk.Dispose();
        _folder.Dispose();
    }

    [Fact]
    public async Task A_hundred_thousand_small_files_use_only_a_few_inodes()
    {
        Restart(PackLimits.Default);
        foreach (var some in Enumerable.Range(1, 100_000).Chunk(1000))
        {
            await Task.WhenAll(some.Select(number => Task.Run(() => StoreAsync(number, 100))));
            Disk.RunMaintenance();
        }
        Restart(PackLimits.Default);

        Assert.InRange(
            Directory.EnumerateFileSystemEntries(_folder.Path, "*", SearchOption.AllDirectories).Count(),
            4,
            20
        );
        Assert.Equal(100_000, Disk.ListRecords(default).Count());
        Assert.Equal(HttpFiles.Bytes(77_777, 100), Read(77_777));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(64 << 10, true)]
    [InlineData((64 << 10) + 1, false)]
    public async Task Only_small_files_are_packed_even_if_the_size_is_not_announced(int size, bool isItem)
    {
        await StoreAsync(1, size);

        Assert.Equal(HttpFiles.Bytes(1, size), Read(1));
        Assert.Equal(isItem, _disk.Locate(new FileId(1)) is not null);
        Assert.Equal(!isItem, File.Exists(_disk.Folder.PathOf(new FileId(1))));
    }

    [Fact]
    public async Task A_second_upload_for_the_same_open_is_rejected()
    {
        using (Disk.Begin(new FileId(1), OpenOf(1), 5, ChecksumType.Adler32))
            Assert.Equal(Errno.Busy, await RefusalAsync());
        await StoreAsync(1, 5, keeps: false);
        Assert.Equal(Errno.Busy, await RefusalAsync());
        Disk.Keep(new FileId(1), OpenOf(1));
        Assert.Equal(Errno.Stale, await RefusalAsync());

        async Task<Errno> RefusalAsync() => (await Assert.ThrowsAsync<DiskFault>(() => StoreAsync(1, 5))).Why;
    }

    [Fact]
    public async Task Writes_into_the_headroom_are_rejected_but_deletions_still_work()
    {
        await StoreAsync(1, 5);
        Restart(_limits);
        Disk.Headroom = ulong.MaxValue / 2;

        Assert.Equal(Errno.NoSpace, (await Assert.ThrowsAsync<DiskFault>(() => StoreAsync(2, 5))).Why);
        Assert.Equal(1, Disk.Delete([new FileId(1)]));
        Assert.Empty(DiskInspector.Of(_folder.Path).Survey());
    }

    [Theory]
    [InlineData("deleted")]
    [InlineData("overwritten")]
    [InlineData("cut")]
    public async Task A_lost_or_corrupt_index_is_rebuilt_with_the_same_contents(string how)
    {
        await StoreManyAsync(600);
        Disk.Delete([.. Enumerable.Range(1, 600).Where(number => number % 3 > 0 && number < 450).Select(IdOf)]);
        await StoreAsync(601, 10, keeps: false);
        Settle();
        var before = Describe();
        _disk.Dispose();
        if (how == "deleted")
            File.Delete(Index);
        else
            await File.WriteAllBytesAsync(Index, how == "cut" ? File.ReadAllBytes(Index)[..5000] : new byte[9000]);
        _disk = Start(_limits);

        Assert.Equal(301, before.Count);
        Assert.Equal(before, Describe());
    }

    [Fact]
    public async Task An_index_that_is_corrupted_at_runtime_is_rebuilt_on_the_next_boot()
    {
        await StoreManyAsync(100);
        Disk.Delete([IdOf(1)]);
        Settle();
        var before = Describe();
        Settle();
        await File.WriteAllBytesAsync(Index, new byte[9000]);

        Assert.Equal(Errno.TryAgain, Assert.Throws<DiskFault>(() => Read(2)).Why); // Must not be ENOENT.
        Assert.Equal(Errno.TryAgain, (await Assert.ThrowsAsync<DiskFault>(() => StoreAsync(101, 5))).Why);
        Assert.Equal(Errno.InputOutput, Assert.Throws<DiskFault>(Disk.CheckLabel).Why);
        Disk.Attach(new FsId(1), "uuid", labelled: true);

        Disk.CheckLabel();
        Assert.Equal(before, Describe());
        Assert.Equal(HttpFiles.Bytes(2, 4000), Read(2));
    }

    [Fact]
    public async Task A_failed_compaction_is_retried_after_twenty_ticks_and_does_not_block_others()
    {
        await StoreManyAsync(600);
        var first = _disk.Locate(IdOf(1))!.Value.Path;
        var other = _disk.Locate(IdOf(400))!.Value.Path;
        _disk.Dispose();
        var volume = new Unremovable(first);
        _disk = Start(_limits, volume);
        Disk.Delete([.. Enumerable.Range(2, 599).Select(IdOf)]);

        var failed = Enumerable.Range(0, 70).Where(_ => TendFails()).ToList();
        Assert.Equal([0, 21, 42], failed.Take(3).Select(turn => turn - failed[0]));
        Assert.False(File.Exists(other));
        volume.IsHealed = true;
        Assert.DoesNotContain(Enumerable.Range(0, 25), _ => TendFails());
        Assert.False(File.Exists(first));
        Assert.Equal(HttpFiles.Bytes(1, 4000), Read(1));

        bool TendFails()
        {
            Read(1); // An idle disk skips maintenance.
            return Record.Exception(Disk.RunMaintenance) is DiskFault;
        }
    }

    [Fact]
    public async Task Queued_deletions_are_batched_into_one_job_with_a_result_per_directory()
    {
        await StoreManyAsync(4);
        var round = new DeletionBatch(new(new DirectoryId(7), [IdOf(1)]));
        Assert.True(round.TryAdd(new(new DirectoryId(8), [IdOf(2)])));
        Assert.True(round.TryAdd(new(new DirectoryId(7), [IdOf(3)])));
        Assert.False(
            round.TryAdd(new(new DirectoryId(7), [.. Enumerable.Range(4, DropRules.FilesPerJob).Select(IdOf)]))
        );

        var results = round.Run(Disk);
        Assert.Equal([(7ul, 2), (8ul, 1)], results.Select(one => (one.Directory.Value, one.Files.Length)));
        Assert.Equal(3, results.Sum(one => one.Replicas));
        Assert.Equal(IdOf(4), Assert.Single(Disk.ListRecords(default)).File);
    }

    [Fact]
    public async Task Mostly_deleted_packs_are_compacted_without_disturbing_open_readers()
    {
        await StoreManyAsync(1000);
        using var reader = Disk.Open(IdOf(2), OpenOf(2));
        Assert.Equal(900, Disk.Delete([.. Enumerable.Range(1, 1000).Where(number => number % 10 > 0).Select(IdOf)]));
        Settle();

        Assert.InRange(PackBytes(), 100 * 4000, 2 * 100 * 4300);
        Assert.All(Enumerable.Range(1, 100), tenth =>
            Assert.Equal(HttpFiles.Bytes(10 * tenth, 4000), Read(10 * tenth))
        );
        Assert.Equal(4000, reader.Read(new byte[4000], 0));
        Disk.Delete([.. Enumerable.Range(1, 1000).Select(IdOf)]);
        Settle();
        Assert.InRange(PackBytes(), 0, 8192);
    }

    [Fact]
    public async Task Item_corruption_is_still_detected_after_compaction_and_does_not_affect_other_items()
    {
        await StoreManyAsync(300);
        DiskInspector.Damage(_disk, IdOf(10), 3999);
        DiskInspector.Damage(_disk, IdOf(20), -1);
        Disk.Delete([.. Enumerable.Range(1, 300).Where(number => number % 10 > 0).Select(IdOf)]);
        Settle();
        _disk.Dispose();
        File.Delete(Index);
        _disk = Start(_limits);

        Assert.Equal(Errno.InputOutput, Assert.Throws<DiskFault>(() => Read(10)).Why);
        Assert.Equal(Errno.NoEntry, Assert.Throws<DiskFault>(() => Read(20)).Why);
        Assert.All(Enumerable.Range(3, 28), tenth => Assert.Equal(HttpFiles.Bytes(10 * tenth, 4000), Read(10 * tenth)));
        using var bare = Disk.OpenBare(IdOf(20))!.Value.Bytes;
        var bytes = new byte[4000];
        bare.Read(bytes, 0);
        Assert.Equal(HttpFiles.Bytes(20, 4000), bytes);
    }

    [Fact]
    public async Task Losing_any_page_of_compaction_markers_in_a_power_failure_loses_no_item()
    {
        Restart(PackLimits.Default);
        await StoreManyAsync(1200);
        Disk.Delete([.. Enumerable.Range(1, 1200).Where(number => number % 4 > 0).Select(IdOf)]);
        Restart(PackLimits.Default);
        var old = Packs().Single().FullName;
        var before = await File.ReadAllBytesAsync(old);
        Disk.RunMaintenance();
        _disk.Dispose();
        await File.WriteAllBytesAsync(old, before);
        var copies = Packs().Single(pack => pack.FullName != old).FullName;
        var whole = await File.ReadAllBytesAsync(copies);

        for (var page = 1; page <= 300 * 56 / 4096 + 1; page++)
        {
            var torn = whole.ToArray();
            torn.AsSpan(torn.Length - (page * 4096), 4096).Clear();
            await File.WriteAllBytesAsync(copies, torn);
            Assert.Equal(300, DiskInspector.Of(_folder.Path).Survey().Single().Kept.Count);
        }
    }

    [Fact]
    public async Task An_unreadable_page_affects_only_the_items_in_it()
    {
        await StoreManyAsync(100);
        var place = _disk.Locate(IdOf(50))!.Value.Place;
        _disk.Dispose();
        File.Delete(Index);
        _disk = Start(_limits, new BadSector(place.Offset + 2000));

        Assert.Throws<DiskFault>(() => Read(50));
        Assert.InRange(Enumerable.Range(1, 100).Count(IsReadable), 98, 99);

        bool IsReadable(int number) => Record.Exception(() => Read(number)) is null;
    }

    [Fact]
    public async Task Deleted_items_count_as_dead_space_before_compaction()
    {
        await StoreManyAsync(100);
        var before = Disk.Space().Dead;
        Disk.Delete([.. Enumerable.Range(1, 10).Select(IdOf)]);

        Assert.InRange(Disk.Space().Dead - before, 10 * 4000ul, 13 * 4400ul);
    }

    [Fact]
    public async Task A_pack_stored_as_file_content_is_not_parsed_as_frames()
    {
        await StoreAsync(1, 10);
        Disk.Delete([IdOf(1)]);
        await StoreAsync(2, File.ReadAllBytes(Packs().Single().FullName), keeps: true);
        DiskInspector.Damage(_disk, IdOf(2), -1);
        Disk.RunMaintenance();

        Assert.Empty(DiskInspector.Of(_folder.Path).Survey());
    }

    [Fact]
    public async Task An_idle_disk_has_no_open_files()
    {
        await StoreAsync(1, 10);
        Read(1);
        Assert.NotEmpty(OpenFiles());
        Settle();
        Assert.Empty(OpenFiles());

        await StoreAsync(2, 10);
        Assert.Equal(HttpFiles.Bytes(1, 10), Read(1));
        Assert.Single(Packs());

        IEnumerable<string?> OpenFiles() =>
            new DirectoryInfo("/proc/self/fd")
                .EnumerateFileSystemInfos()
                .Select(TargetOf)
                .Where(path => path?.StartsWith(_folder.Path, StringComparison.Ordinal) == true);
    }

    private static string? TargetOf(FileSystemInfo link)
    {
        try
        {
            return link.LinkTarget;
        }
        catch (IOException)
        {
            return null; // Another test has closed the descriptor.
        }
    }

    private static FileId IdOf(int number) => new((ulong)number);

    private static OpenId OpenOf(int number) => new(new OpId(default, (ulong)number));

    [Fact]
    public async Task A_failed_compaction_is_retried_even_on_an_idle_disk()
    {
        var volume = new SmallVolume();
        _disk.Dispose();
        _disk = Start(_limits, volume);
        await StoreManyAsync(300);
        Disk.RunMaintenance();
        Disk.Delete([.. Enumerable.Range(11, 280).Select(IdOf)]);
        var sparse = Packs().Select(pack => pack.Name).ToList();

        volume.IsFull = true;
        Assert.Throws<DiskFault>(Disk.RunMaintenance);
        volume.IsFull = false;
        Settle();

        Assert.Empty(Packs().Select(pack => pack.Name).Intersect(sparse));
        Assert.Equal(HttpFiles.Bytes(5, 4000), Read(5));
    }

    private PackedDisk Start(PackLimits limits, IVolume? volume = null)
    {
        var disk = new PackedDisk(
            new FolderDisk(_folder.Path) { Volume = volume ?? LocalVolume.Instance },
            64 << 10,
            limits
        );
        disk.Attach(new FsId(1), "uuid", labelled: false);
        return disk;
    }

    private void Restart(PackLimits limits)
    {
        _disk.Dispose();
        _disk = Start(limits);
    }

    private void Settle()
    {
        for (var turn = 0; turn < 30; turn++)
            Disk.RunMaintenance();
    }

    private IEnumerable<FileInfo> Packs() =>
        new DirectoryInfo(_folder.Of(PackFiles.FolderName))
            .GetFiles()
            .Where(file => PackName.Parse(file.Name) is not null);

    private long PackBytes() => Packs().Sum(pack => pack.Length);

    private List<string> Describe() =>
        [
            .. Disk.Survey()
                .SelectMany(folder => folder.Kept.Concat(folder.Complete))
                .Select(record => $"{record.File} {record.Checksum} {_disk.Locate(record.File)}"),
        ];

    private async Task StoreManyAsync(int count)
    {
        foreach (var some in Enumerable.Range(1, count).Chunk(50))
            await Task.WhenAll(some.Select(number => Task.Run(() => StoreAsync(number, 4000))));
    }

    private Task StoreAsync(int number, int size, bool keeps = true) =>
        StoreAsync(number, HttpFiles.Bytes(number, size), keeps);

    private async Task StoreAsync(int number, byte[] bytes, bool keeps)
    {
        var (file, open) = (IdOf(number), OpenOf(number));
        using (var upload = Disk.Begin(file, open, 0, ChecksumType.Adler32))
        {
            upload.Write(bytes.AsSpan(0, bytes.Length / 2), 0);
            upload.Write(bytes.AsSpan(bytes.Length / 2), bytes.Length / 2);
            await new FilesystemMeter()
                .Scheduler.For(IoClass.Client)
                .CompleteAsync(
                    upload,
                    new(file, default, open, (ulong)bytes.Length, upload.Sum(), default, default, 0)
                );
        }
        if (keeps)
            Disk.Keep(file, open);
    }

    private byte[] Read(int number)
    {
        using var stored = Disk.Open(IdOf(number), OpenOf(number));
        var bytes = new byte[stored.Length];
        stored.Read(bytes, 0);
        return bytes;
    }
}
