namespace Eos.Tests.Support;

/// <summary>A test that needs its own block device. Skipped where none is available, as in most containers.</summary>
public sealed class ThinDiskFactAttribute : FactAttribute
{
    private static readonly Lazy<string?> Reason = new(() =>
        TinyMount.CanCreate(() => new ThinDisk(8))
            ? null
            : "needs root with the right to mount, loop devices, mkfs.ext4 and a writable /sys"
    );

    public ThinDiskFactAttribute() => Skip = Reason.Value;
}

/// <summary>
/// A thin-provisioned disk: ext4 on a loop device, in a sparse file on a small tmpfs. When the tmpfs is full, the disk
/// accepts writes that it can't store. They are lost after <see cref="Remount"/>, as after a power cut.
/// </summary>
public sealed class ThinDisk : IDisposable
{
    private const int Block = 4096;

    private readonly TinyMount _backing;
    private readonly TemporaryFolder _folder = new();
    private string? _filler;

    /// <param name="megabytes">The real capacity. The disk reports ten times as much.</param>
    public ThinDisk(int megabytes)
    {
        try
        {
            _backing = new TinyMount(megabytes);
            Format(megabytes * 10);
            Mount();
        }
        catch
        {
            _ = Run("umount", "-l", Path); // This fails if the disk was not mounted yet.
            _folder.Dispose();
            _backing?.Dispose();
            throw;
        }
    }

    public string Path => _folder.Path;

    private string Image => System.IO.Path.Combine(_backing.Path, "disk");

    /// <summary>Fills the backing store, so that writes to unallocated blocks are lost from now on.</summary>
    public void FillBackingStore()
    {
        _ = Run("sync", "-f", Path); // The result is ignored because it includes earlier write failures.
        _filler = _backing.Fill();
    }

    /// <summary>Frees the backing store, so that writes are stored again.</summary>
    public void FreeBackingStore() => File.Delete(_filler!);

    /// <summary>Remounts the disk, which drops its cached data.</summary>
    public void Remount()
    {
        Must(Run("umount", Path));
        Mount();
    }

    public void Dispose()
    {
        Must(Run("umount", "-l", Path));
        _folder.Dispose();
        _backing.Dispose();
    }

    private static string Run(string program, params string[] args) => TinyMount.Run(program, args);

    private void Format(int megabytes)
    {
        using (var image = File.Create(Image))
            image.SetLength((long)megabytes << 20);

        // A journal without free space would make the whole filesystem fail.
        string[] options = ["-O", "^has_journal", "-E", "lazy_itable_init=0,nodiscard", "-N", "2000"];
        Must(Run("mkfs.ext4", ["-q", "-m", "0", "-b", $"{Block}", .. options, Image]));
    }

    private void Mount()
    {
        Must(Run("mount", "-o", "loop", Image, Path));
        // A loop device reports a request as done even if its backing file took only part of it, so limit requests to
        // one block.
        var device = File.ReadLines("/proc/mounts").Select(line => line.Split(' ')).Last(mount => mount[1] == Path)[0];
        File.WriteAllText($"/sys/block/{System.IO.Path.GetFileName(device)}/queue/max_sectors_kb", $"{Block >> 10}");
    }

    private static void Must(string failure) => TinyMount.Must(failure);
}
