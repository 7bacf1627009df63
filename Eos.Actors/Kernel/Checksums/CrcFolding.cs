using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Eos.Kernel;

/// <summary>
/// Shortens bytes to 64 that have the same CRC-32C. To multiply sixteen bytes by a power of x moves them that many bits
/// ahead, where they are added; a processor with AVX-512 does that for 64 bytes at once.
/// </summary>
internal static class CrcFolding
{
    /// <summary>Four vectors are under way at a time. Only multiples of that are folded.</summary>
    public const int Stride = 4 * Width;

    private const int Width = 64;
    private const uint Polynomial = 0x82f63b78;

    private static readonly Vector512<ulong> OneAhead = Ahead(Width),
        FourAhead = Ahead(Stride);

    public static bool IsFast => Pclmulqdq.V512.IsSupported && Vector512.IsHardwareAccelerated;

    /// <returns>Bytes whose sum from 0 is that of the given ones from <paramref name="crc"/>.</returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static Vector512<ulong> Fold(uint crc, ReadOnlySpan<byte> bytes)
    {
        var all = MemoryMarshal.Cast<byte, Vector512<ulong>>(bytes);
        var (a, b, c, d) = (all[0] ^ Vector512.CreateScalar((ulong)crc), all[1], all[2], all[3]);
        var ahead = FourAhead;
        for (all = all[4..]; all.Length >= 4; all = all[4..])
        {
            a = Move(a, ahead) ^ all[0];
            b = Move(b, ahead) ^ all[1];
            c = Move(c, ahead) ^ all[2];
            d = Move(d, ahead) ^ all[3];
        }

        ahead = OneAhead;
        return Move(Move(Move(a, ahead) ^ b, ahead) ^ c, ahead) ^ d;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<ulong> Move(Vector512<ulong> bytes, Vector512<ulong> ahead) =>
        Pclmulqdq.V512.CarrylessMultiply(bytes, ahead, 0x00) ^ Pclmulqdq.V512.CarrylessMultiply(bytes, ahead, 0x11);

    /// <summary>The first eight of sixteen bytes go 64 bits further. With reversed bits, a product gains 33.</summary>
    private static Vector512<ulong> Ahead(int bytes) =>
        Vector512.Create(Vector128.Create(PowerOfX((8 * bytes) + 64 - 33), PowerOfX((8 * bytes) - 33)));

    private static ulong PowerOfX(int exponent)
    {
        var power = 1u << 31;
        for (var i = 0; i < exponent; i++)
            power = (power >> 1) ^ ((power & 1) * Polynomial);
        return power;
    }
}
