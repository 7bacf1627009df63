using System.Collections.Concurrent;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Reserves space on a mount's device, which other mounts may share.</summary>
internal sealed class FreeSpace(FolderDisk disk)
{
    private static readonly ConcurrentDictionary<ulong, Device> Devices = new();

    /// <summary>The device's lock, held while space is reserved.</summary>
    public Lock Lock => DeviceOf(disk.Volume.GetFreeSpace(disk.Root).Device).Lock;

    /// <summary>Returns the free bytes of a mount, without those that merges are about to write.</summary>
    public static ulong Measure(IVolume volume, string root)
    {
        var (free, device) = volume.GetFreeSpace(root);
        return free - Math.Min(free, (ulong)Volatile.Read(ref DeviceOf(device).HeldBytes));
    }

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
                    if (!Fits(missing) && !(disk.Volume.TryRefreshFreeSpace(disk.Root) && Fits(missing)))
                        throw new DiskFault(
                            Errno.NoSpace,
                            $"not enough space for the file: {disk.Root} must keep {disk.Headroom} bytes free"
                        );
                }
                catch
                {
                    giveBack();
                    throw;
                }
            }
        });

    /// <summary>Extends a file by reserved space, or leaves it with the length <paramref name="at"/>.</summary>
    public void Extend(IVolumeFile file, long at, long length) =>
        Reserve(
            () =>
            {
                file.SetLength(at + length);
                return file.Reserve(at, length) ? 0 : (ulong)length;
            },
            () => file.SetLength(at)
        );

    /// <summary>
    /// Keeps other writers from free space until the result is disposed. A merge needs that between releasing its
    /// reservation and writing, because no space can be preallocated for a block that is copied on write.
    /// </summary>
    public IDisposable? Hold(long bytes) =>
        bytes > 0 ? new HeldSpace(DeviceOf(disk.Volume.GetFreeSpace(disk.Root).Device), bytes) : null;

    private static Device DeviceOf(ulong id) => Devices.GetOrAdd(id, _ => new Device());

    private bool Fits(ulong missing)
    {
        var (free, headroom) = (Measure(disk.Volume, disk.Root), disk.Headroom);
        return free >= headroom && free - headroom >= missing;
    }

    private sealed class Device
    {
        public long HeldBytes;

        public Lock Lock { get; } = new();
    }

    private sealed class HeldSpace : IDisposable
    {
        private readonly Device _device;
        private readonly long _bytes;

        public HeldSpace(Device device, long bytes)
        {
            _device = device;
            _bytes = bytes;
            Interlocked.Add(ref device.HeldBytes, bytes);
        }

        public void Dispose() => Interlocked.Add(ref _device.HeldBytes, -_bytes);
    }
}
