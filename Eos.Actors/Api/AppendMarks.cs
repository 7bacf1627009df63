using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// The last appends of mounts to a file, as `OFFSET:MARK` with commas between. By them a mount whose connection broke
/// tells its own append from an equal one of another mount.
/// </summary>
internal static class AppendMarks
{
    private const int Max = 16;

    public static ulong Of(OpenId open) => BitConverter.ToUInt64(open.Op.Client.ToByteArray(), 8) + open.Op.Number;

    public static string Add(string marks, ulong offset, OpenId open) =>
        string.Join(
            ',',
            marks.Split(',', StringSplitOptions.RemoveEmptyEntries).Append($"{offset:x}:{Of(open):x}").TakeLast(Max)
        );

    /// <summary>Whether the append at that offset is the one with this mark; null: none is remembered there.</summary>
    public static bool? Tell(string marks, ulong offset, ulong mark)
    {
        var there = Array.FindAll(marks.Split(','), one => one.StartsWith($"{offset:x}:", StringComparison.Ordinal));
        return there.Length == 0 ? null : there.Contains($"{offset:x}:{mark:x}");
    }
}
