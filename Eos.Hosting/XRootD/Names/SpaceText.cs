using System.Globalization;
using Eos.Api;

namespace Eos.Host.XRootD;

/// <summary>Formats the capacity and usage of a space for XRootD clients.</summary>
internal static class SpaceText
{
    /// <summary>
    /// Formats a <c>statvfs</c> response: writable filesystems, free MiB, percent used, and zeros for staging.
    /// </summary>
    public static string FormatStatVfs(SpaceView space) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"{space.Sums.Writable} {space.Sums.FreeRw >> 20} {Percent(space.Sums.Used, space.Sums.Capacity)} 0 0 0"
        );

    /// <summary>Formats a <c>query space</c> response, with sizes in bytes.</summary>
    public static string FormatSpaceQuery(SpaceView space) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"oss.cgroup={space.Name}&oss.space={space.Sums.Capacity}&oss.free={space.Sums.FreeRw}"
                + $"&oss.maxf={space.Sums.FreeRw}&oss.used={space.Sums.Used}&oss.quota=-1"
        );

    private static ulong Percent(ulong part, ulong whole) => whole == 0 ? 0 : (ulong)(100m * part / whole);
}
