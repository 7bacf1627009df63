using System.IO.Hashing;
using System.Runtime.Versioning;
using System.Text;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>Finds out which folders of a Linux machine share their space or their hardware.</summary>
[SupportedOSPlatform("linux")]
internal static class DeviceProbe
{
    /// <summary>
    /// Returns <see cref="FstProtocol.FsUsage.Volume"/> and <see cref="FstProtocol.FsUsage.Device"/> for a folder.
    /// </summary>
    /// <param name="boot">The kernel's boot id, which distinguishes machines.</param>
    public static (ulong Volume, ulong Device) Identify(string folder, Guid boot)
    {
        try
        {
            // Each subvolume of Btrfs has a device number of its own.
            var number = Posix.StatStorage(folder).Device;
            var btrfs = number.Major == 0 ? BtrfsSpace.FindSysfsFolder(folder) : null;
            var volume = btrfs ?? $"{number.Major}:{number.Minor}";
            var disks = btrfs is null
                ? BlockDevice.Of(number).FindDisks()
                : BlockDevice.FindDisksOfAll($"{btrfs}/devices");
            return (Hash(volume), Hash(string.Join(' ', disks.DefaultIfEmpty(volume))));
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            return default;
        }

        ulong Hash(string name) => XxHash64.HashToUInt64(Encoding.UTF8.GetBytes($"{boot} {name}"));
    }
}
