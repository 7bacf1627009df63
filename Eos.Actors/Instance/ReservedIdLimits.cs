using System.Globalization;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Instance;

/// <summary>The configuration keys with the highest ids that <c>ns reserve-ids</c> has reserved.</summary>
internal static class ReservedIdLimits
{
    public const string Section = "global",
        FileKey = "reserved.fid",
        DirectoryKey = "reserved.cid";

    public static ulong Read(InstanceState instance, string key) => Digits.Parse<ulong>(instance[Section, key]) ?? 0;

    /// <summary>Checks whether real ids may look like those in snapshots, which rules out snapshots.</summary>
    public static bool ReachVirtualIds(InstanceState instance) =>
        Math.Max(Read(instance, FileKey), Read(instance, DirectoryKey)) >= TreeSnapshotIds.ReservationLimit;
}
