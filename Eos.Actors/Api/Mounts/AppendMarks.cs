using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Tracks the appends of mounts to a file as a comma-separated list: the most recent ones as <c>OFFSET:MARK</c>, and
/// each mount's last one as <c>mMOUNT:MARK</c>. From format 8 on, that is its last update of any kind. After a lost
/// connection, a mount checks the list for its update.
/// </summary>
internal static class AppendMarks
{
    private const int MaxOffsets = 16,
        MaxMounts = 256;

    public static ulong Of(OpenId open) => BitConverter.ToUInt64(open.Op.Client.ToByteArray(), 8) + open.Op.Number;

    /// <param name="byMount">Whether the mount has a ticket, which implies that all nodes support mount marks.</param>
    public static string Add(string marks, ulong offset, OpenId open, bool byMount)
    {
        var (offsets, mounts) = Split(byMount ? AddMount(marks, open) : marks);
        return string.Join(',', [.. offsets.Append($"{offset:x}:{Of(open):x}").TakeLast(MaxOffsets), .. mounts]);
    }

    /// <summary>Records the open as the last update of its mount.</summary>
    public static string AddMount(string marks, OpenId open)
    {
        var (offsets, mounts) = Split(marks);
        var key = $"m{MountIds.Of(open.Op):x}:";
        var others = mounts.Where(one => !one.StartsWith(key, StringComparison.Ordinal));
        return string.Join(',', [.. offsets, .. others.Append($"{key}{Of(open):x}").TakeLast(MaxMounts)]);
    }

    /// <summary>Returns the list without the offsets.</summary>
    public static string OfMounts(string marks) => string.Join(',', Split(marks).Mounts);

    public static bool Contains(string marks, ulong mark) =>
        $"{marks},".Contains($":{mark:x},", StringComparison.Ordinal);

    /// <summary>Checks whether the list has the mount's last marked update, if it has made any.</summary>
    public static bool Covers(string marks, ulong mount) =>
        Split(marks).Mounts is var mounts && (mounts.Length < MaxMounts || Has(mounts, $"m{mount:x}:"));

    /// <summary>Checks whether an append was stored. Returns null if its mark may have been evicted.</summary>
    /// <param name="mount">The id of the mount, or null if the append had no ticket.</param>
    public static bool? IsStored(string marks, ulong offset, ulong mark, ulong? mount)
    {
        if (Contains(marks, mark))
            return true;
        var offsets = Split(marks).Offsets;
        var isComplete = offsets.Length < MaxOffsets || Has(offsets, $"{offset:x}:");
        return isComplete || (mount is { } id && Covers(marks, id)) ? false : null;
    }

    private static bool Has(string[] marks, string key) =>
        marks.Any(one => one.StartsWith(key, StringComparison.Ordinal));

    private static (string[] Offsets, string[] Mounts) Split(string marks)
    {
        var byKind = marks.Split(',', StringSplitOptions.RemoveEmptyEntries).ToLookup(one => one[0] == 'm');
        return ([.. byKind[false]], [.. byKind[true]]);
    }
}
