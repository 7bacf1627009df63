using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Tracks the last in-place updates of a file, oldest first, each as the low 32 bits of its mark in hexadecimal. A
/// writer that has lost a response learns from them whether its update was committed.
/// </summary>
internal static class RecentUpdates
{
    public const int Max = 32;

    private const int Digits = 8;

    public static string Add(string updates, OpenId open) =>
        updates[(Count(updates) < Max ? 0 : Digits)..] + TextOf(AppendMarks.Of(open));

    public static int Count(string updates) => updates.Length / Digits;

    public static bool Contains(string updates, ulong mark)
    {
        var wanted = TextOf(mark);
        return Enumerable.Range(0, Count(updates)).Any(i => updates.AsSpan(i * Digits, Digits).SequenceEqual(wanted));
    }

    private static string TextOf(ulong mark) => $"{mark & uint.MaxValue:x8}";
}
