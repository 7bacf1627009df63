using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit;

public sealed class StableStorageTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Fact]
    public void A_file_gets_new_bytes_and_nothing_stays_beside_it()
    {
        StableStorage.WriteFile(_folder.Of("file"), "first"u8);
        StableStorage.WriteFile(_folder.Of("file"), "2nd"u8);
        Assert.Equal("2nd", File.ReadAllText(_folder.Of("file")));
        Assert.Equal(["file"], _folder.Files());
    }

    [Fact]
    public void A_file_that_can_not_be_replaced_keeps_its_bytes_and_nothing_stays_beside_it()
    {
        Directory.CreateDirectory(_folder.Of("taken/below"));
        Assert.ThrowsAny<Exception>(() => StableStorage.WriteFile(_folder.Of("taken"), "bytes"u8));
        Assert.Empty(_folder.Files());
    }

    [Fact]
    public void Bytes_that_are_written_again_are_the_same()
    {
        var bytes = HttpFiles.Bytes(1, 3_000_001);
        File.WriteAllBytes(_folder.Of("file"), bytes);
        StableStorage.WriteAgain(_folder.Of("file"));
        Assert.Equal(bytes, File.ReadAllBytes(_folder.Of("file")));
    }

    [ThinDiskFact]
    public void After_a_failed_sync_what_was_synced_is_read_and_what_was_lost_is_zero()
    {
        using var disk = new ThinDisk(40);
        var path = Path.Combine(disk.Path, "file");
        var bytes = HttpFiles.Bytes(1, 16384);
        StableStorage.WriteFile(path, bytes);
        disk.Starve();
        using (var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write))
        {
            RandomAccess.Write(file, bytes, bytes.Length);
            Assert.Throws<IOException>(() => StableStorage.FlushFile(file, path));
        }
        disk.Feed();
        StableStorage.Forget(path);
        Assert.Equal([.. bytes, .. new byte[bytes.Length]], File.ReadAllBytes(path));
    }

    [Fact]
    public void Bytes_that_wait_for_their_first_sync_are_not_taken_for_lost()
    {
        var bytes = HttpFiles.Bytes(1, 100_000);
        using var file = File.OpenHandle(_folder.Of("file"), FileMode.CreateNew, FileAccess.Write, FileShare.ReadWrite);
        RandomAccess.Write(file, bytes, 0);
        LostBlocks.Clear(_folder.Of("file"));
        Assert.Equal(bytes, File.ReadAllBytes(_folder.Of("file")));
    }

    [Fact]
    public void A_folder_is_made_with_those_above_it_and_may_be_there()
    {
        for (var i = 0; i < 2; i++)
            StableStorage.CreateFolder(_folder.Of("a/b/c/"));
        Assert.True(Directory.Exists(_folder.Of("a/b/c")));
        StableStorage.CreateFolder("/");
    }

    [LinuxFact]
    public void A_folder_that_is_not_there_can_not_be_synced()
    {
        Assert.Equal(
            (int)Errno.NoEntry,
            Assert.ThrowsAny<IOException>(() => StableStorage.FlushFolder(_folder.Of("none"))).HResult
        );
    }
}
