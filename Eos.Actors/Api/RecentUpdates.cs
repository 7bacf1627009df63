using System.Buffers.Binary;
using System.IO.Hashing;
using Eos.Kernel;

namespace Eos.Api;

/// <summary>
/// Tracks the last in-place updates of a file, oldest first, each as a 32-bit hash of its open in hexadecimal. A
/// writer that has lost a response learns from them whether its update was committed.
/// </summary>
internal static class RecentUpdates
{
    public const int Max = 32;

    private const int Digits = 8;

    public static string Add(string updates, OpenId open) =>
        updates[(Count(updates) < Max ? 0 : Digits)..] + HashOf(open);

    public static int Count(string updates) => updates.Length / Digits;

    public static bool Contains(string updates, OpenId open)
    {
        var wanted = HashOf(open);
        return Enumerable.Range(0, Count(updates)).Any(i => updates.AsSpan(i * Digits, Digits).SequenceEqual(wanted));
    }

    private static string HashOf(OpenId open)
    {
        Span<byte> id = stackalloc byte[24];
        open.Op.Client.TryWriteBytes(id);
        BinaryPrimitives.WriteUInt64LittleEndian(id[16..], open.Op.Number);
        return $"{XxHash32.HashToUInt32(id):x8}";
    }
}
