using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Reserves space on a mount's device, which other mounts may share.</summary>
internal sealed class FreeSpace(FolderDisk disk)
{
    private static readonly ConcurrentDictionary<ulong, Lock> Locks = new();

    /// <summary>The device's lock, held while space is reserved.</summary>
    public Lock Lock => Locks.GetOrAdd(disk.Volume.GetFreeSpace(disk.Root).Device, _ => new Lock());

    /// <summary>
    /// Reserves space, and releases it with ENOSPC if less than the headroom remains. Reserving before checking
    /// accounts for concurrent reservations by any process or folder on the device. Within this process they are
    /// serialized, so that two that do not fit together are not both rejected.
    /// </summary>
    /// <param name="take">Reserves the space, and returns the number of bytes that it could not reserve.</param>
    public void Reserve(Func<ulong> take, Action giveBack) =>
        DiskFault.Guard(() =>
        {
            lock (Lock)
            {
                try
                {
                    var missing = take();
                    var (free, headroom) = (disk.Volume.GetFreeSpace(disk.Root).Free, disk.Headroom);
                    if (free < headroom || free - headroom < missing)
                        throw new DiskFault(
                            Errno.NoSpace,
                            $"not enough space for the file: {disk.Root} must keep {headroom} bytes free"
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
