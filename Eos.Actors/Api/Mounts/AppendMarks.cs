using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Tracks the appends of mounts to a file as a comma-separated list: the most recent ones as <c>OFFSET:MARK</c>, and
/// each mount's last one as <c>mMOUNT:MARK</c>. After a lost connection, a mount checks the list for its append.
/// </summary>
internal static class AppendMarks
{
    private const int MaxOffsets = 16,
        MaxMounts = 256;

    public static ulong Of(OpenId open) => BitConverter.ToUInt64(open.Op.Client.ToByteArray(), 8) + open.Op.Number;

    /// <param name="byMount">Whether the mount has a ticket, which implies that all nodes support mount marks.</param>
    public static string Add(string marks, ulong offset, OpenId open, bool byMount)
    {
        var (offsets, mounts) = Split(marks);
        if (byMount)
        {
            var key = $"m{MountIds.Of(open.Op):x}:";
            mounts = [.. mounts.Where(one => !one.StartsWith(key, StringComparison.Ordinal)), $"{key}{Of(open):x}"];
        }
        return string.Join(
            ',',
            [.. offsets.Append($"{offset:x}:{Of(open):x}").TakeLast(MaxOffsets), .. mounts.TakeLast(MaxMounts)]
        );
    }

    /// <summary>Checks whether an append was stored. Returns null if its mark may have been evicted.</summary>
    /// <param name="mount">The id of the mount, or null if the append had no ticket.</param>
    public static bool? IsStored(string marks, ulong offset, ulong mark, ulong? mount)
    {
        var (offsets, mounts) = Split(marks);
        if (offsets.Contains($"{offset:x}:{mark:x}") || mounts.Contains($"m{mount:x}:{mark:x}"))
            return true;
        var isComplete = offsets.Length < MaxOffsets || Has(offsets, $"{offset:x}:");
        return isComplete || (mount is not null && (mounts.Length < MaxMounts || Has(mounts, $"m{mount:x}:")))
            ? false
            : null;

        static bool Has(string[] marks, string key) => marks.Any(one => one.StartsWith(key, StringComparison.Ordinal));
    }

    private static (string[] Offsets, string[] Mounts) Split(string marks)
    {
        var byKind = marks.Split(',', StringSplitOptions.RemoveEmptyEntries).ToLookup(one => one[0] == 'm');
        return ([.. byKind[false]], [.. byKind[true]]);
    }
}
