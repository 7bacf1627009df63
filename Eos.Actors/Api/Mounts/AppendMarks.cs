using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// The ids of the appends of mounts to a file, with commas between: the most recent ones as `OFFSET:MARK`, and the last
/// one of each mount as `mMOUNT:MARK`. A mount whose connection broke finds out by them whether its append is stored.
/// </summary>
internal static class AppendMarks
{
    private const int MaxOffsets = 16,
        MaxMounts = 256;

    public static ulong Of(OpenId open) => BitConverter.ToUInt64(open.Op.Client.ToByteArray(), 8) + open.Op.Number;

    /// <param name="byMount">The mount has a ticket for the file, so all nodes know marks of mounts.</param>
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

    /// <summary>Whether the append with this mark is stored; null: too many others have followed to tell.</summary>
    /// <param name="mount">Null: the append had no ticket.</param>
    public static bool? Tell(string marks, ulong offset, ulong mark, ulong? mount)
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
