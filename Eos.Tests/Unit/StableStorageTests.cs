using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit;

public sealed class StableStorageTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void WriteFile_replaces_the_contents_and_leaves_no_temporary_file()
    {
        StableStorage.WriteFile(_folder.Of("file"), "first"u8);
        StableStorage.WriteFile(_folder.Of("file"), "2nd"u8);
        Assert.Equal("2nd", File.ReadAllText(_folder.Of("file")));
        Assert.Equal(["file"], _folder.Files());
    }

    [Fact]
    public void A_failed_WriteFile_leaves_no_temporary_file()
    {
        Directory.CreateDirectory(_folder.Of("taken/below"));
        Assert.ThrowsAny<Exception>(() => StableStorage.WriteFile(_folder.Of("taken"), "bytes"u8));
        Assert.Empty(_folder.Files());
    }

    [Fact]
    public void WriteAgain_does_not_change_the_contents()
    {
        var bytes = HttpFiles.Bytes(1, 3_000_001);
        File.WriteAllBytes(_folder.Of("file"), bytes);
        StableStorage.WriteAgain(_folder.Of("file"));
        Assert.Equal(bytes, File.ReadAllBytes(_folder.Of("file")));
    }

    [ThinDiskFact]
    public void After_a_failed_sync_synced_data_is_intact_and_lost_data_reads_as_zeros()
    {
        using var disk = new ThinDisk(40);
        var path = Path.Combine(disk.Path, "file");
        var bytes = HttpFiles.Bytes(1, 16384);
        StableStorage.WriteFile(path, bytes);
        disk.FillBackingStore();
        using (var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write))
        {
            RandomAccess.Write(file, bytes, bytes.Length);
            Assert.Throws<IOException>(() => StableStorage.FlushFile(file, path));
        }
        disk.FreeBackingStore();
        StableStorage.Forget(path);
        Assert.Equal([.. bytes, .. new byte[bytes.Length]], File.ReadAllBytes(path));
    }

    [Fact]
    public void Data_that_has_not_been_synced_yet_is_not_treated_as_lost()
    {
        var bytes = HttpFiles.Bytes(1, 100_000);
        using var file = File.OpenHandle(_folder.Of("file"), FileMode.CreateNew, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, bytes, 0);
        LostBlocks.Clear(_folder.Of("file"));
        Assert.Equal(bytes, File.ReadAllBytes(_folder.Of("file")));
    }

    [Fact]
    public void CreateFolder_creates_missing_parents_and_accepts_an_existing_folder()
    {
        for (var i = 0; i < 2; i++)
            StableStorage.CreateFolder(_folder.Of("a/b/c/"));
        Assert.True(Directory.Exists(_folder.Of("a/b/c")));
        StableStorage.CreateFolder("/");
    }

    [LinuxFact]
    public void Syncing_a_missing_folder_fails_with_ENOENT()
    {
        Assert.Equal(
            (int)Errno.NoEntry,
            Assert.ThrowsAny<IOException>(() => StableStorage.FlushFolder(_folder.Of("none"))).HResult
        );
    }
}
