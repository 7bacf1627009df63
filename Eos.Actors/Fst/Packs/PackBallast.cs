using Eos.Kernel;

namespace Eos.Fst;

/// <summary>
/// An empty file that reserves emergency space on a disk with packs. Freeing space requires writing markers and the
/// index first, even if others have used up the headroom. Not thread-safe.
/// </summary>
internal sealed class PackBallast(FolderDisk disk, string path, long bytes)
{
    private bool _isHeld;

    /// <summary>Reserves the space, unless the disk is nearly full.</summary>
    public void Reserve()
    {
        if (_isHeld || disk.Volume.GetFreeSpace(disk.Root).Free < disk.Headroom + (ulong)(64 * bytes))
            return;
        disk.CheckLabel();
        using var file = disk.Volume.Open(path, FileMode.OpenOrCreate, FileAccess.Write);
        file.Reserve(0, bytes);
        _isHeld = true;
    }

    /// <summary>Runs the work. On ENOSPC, releases the reserved space and retries once.</summary>
    public void RunOrRelease(Action work)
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
