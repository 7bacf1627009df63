using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The space of a mount's device, which other mounts may share.</summary>
internal sealed class FreeSpace(FolderDisk disk)
{
    private static readonly ConcurrentDictionary<ulong, Lock> Locks = new();

    /// <summary>Held while space of the device is reserved.</summary>
    public Lock Lock => Locks.GetOrAdd(disk.Volume.FindRoom(disk.Root).Device, _ => new Lock());

    /// <summary>
    /// Takes space of the disk, and gives it back with ENOSPC if less than the headroom is free then. Who looks has
    /// taken his bytes already: so nobody is overlooked, in whatever process and folder of the same disk. In this
    /// process one does it at a time, lest two who don't both fit refuse each other.
    /// </summary>
    /// <param name="take">Gives the bytes that it could not take.</param>
    public void Reserve(Func<ulong> take, Action giveBack) =>
        DiskFault.Guard(() =>
        {
            lock (Lock)
            {
                try
                {
                    var missing = take();
                    var (free, headroom) = (disk.Volume.FindRoom(disk.Root).Free, disk.Headroom);
                    if (free < headroom || free - headroom < missing)
                        throw new DiskFault(
                            Errno.NoSpace,
                            $"no room for the file: {disk.Root} keeps {headroom} bytes free"
                        );
                }
                catch
                {
                    giveBack();
                    throw;
                }
            }
        });
}
