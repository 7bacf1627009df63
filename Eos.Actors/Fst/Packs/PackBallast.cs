using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// Space that a disk with packs holds in an empty file. To free any space it must first write marks and the index, also
/// when others have taken its headroom. Not thread-safe.
/// </summary>
internal sealed class PackBallast(FolderDisk disk, string path, long bytes)
{
    private bool _isHeld;

    /// <summary>Takes the space, unless the disk has little room.</summary>
    public void Hold()
    {
        if (_isHeld || disk.Volume.FindRoom(disk.Root).Free < disk.Headroom + (ulong)(64 * bytes))
            return;
        disk.CheckLabel();
        using var file = disk.Volume.Open(path, FileMode.OpenOrCreate, FileAccess.Write);
        file.Reserve(0, bytes);
        _isHeld = true;
    }

    /// <summary>Does the work, and if there is no room for it, once more with the ballast's.</summary>
    public void Spend(Action work)
    {
        try
        {
            work();
        }
        catch (IOException failure) when (DiskFault.From(failure).Why == Errno.NoSpace && disk.Volume.Exists(path))
        {
            _isHeld = false;
            disk.Volume.Remove(path);
            work();
        }
    }
}
