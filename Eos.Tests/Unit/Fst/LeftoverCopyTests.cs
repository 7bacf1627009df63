using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

/// <summary>Tests a complete copy that a crash has left next to a file's committed replica.</summary>
public sealed class LeftoverCopyTests : IDisposable
{
    private static readonly OpenId Kept = new(new OpId(default, 1));
    private static readonly OpenId Copy = new(new OpId(default, 2));

    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(5, false)]
    [InlineData(5, true)]
    [InlineData(100_000, false)]
    [InlineData(100_000, true)]
    public async Task A_leftover_copy_is_deleted_with_its_file_both_before_and_after_a_survey(int size, bool isSurveyed)
    {
        var (gone, staying) = (new FileId(1), new FileId(2));
        using (var earlier = Start())
            foreach (var file in new[] { gone, staying })
            {
                await CompleteAsync(earlier, file, Kept, size);
                earlier.Keep(file, Kept);
                await CompleteAsync(earlier.Folder, file, Copy, size);
            }
        using var disk = Start();
        if (isSurveyed)
            Assert.Equal(2, disk.Survey().Sum(folder => folder.Complete.Count));

        Assert.Equal(1, disk.Delete([gone]));

        Assert.Empty(Directory.GetFiles(Path.GetDirectoryName(disk.Folder.PathOf(gone))!, $"{gone}*"));
        Assert.True(disk.IsUnsettled(staying, Copy));
    }

    private static async Task CompleteAsync(IDisk disk, FileId file, OpenId open, int size)
    {
        using var upload = disk.Begin(file, open, 0, ChecksumType.Adler32);
        upload.Write(new byte[size], 0);
        await new FilesystemMeter()
            .Scheduler.For(IoClass.Client)
            .CompleteAsync(upload, new(file, default, open, (ulong)size, upload.Sum(), default, default, 0));
    }

    private PackedDisk Start()
    {
        var disk = new PackedDisk(new FolderDisk(_folder.Path), 64 << 10, PackLimits.Default);
        disk.Attach(new FsId(1), "uuid", labelled: false);
        return disk;
    }
}
