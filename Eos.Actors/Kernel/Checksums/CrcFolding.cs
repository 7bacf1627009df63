using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Eos.Kernel;

/// <summary>
/// Folds data into 64 bytes that have the same CRC-32C. Multiplying 16 bytes by a power of x moves them that many bits
/// ahead, where they are added. AVX-512 does this for 64 bytes at once.
/// </summary>
internal static class CrcFolding
{
    /// <summary>The bytes folded per iteration: four vectors. The input length must be a multiple of this.</summary>
    public const int Stride = 4 * Width;

    private const int Width = 64;
    private const uint Polynomial = 0x82f63b78;

    private static readonly Vector512<ulong> FoldByOne = FoldConstants(Width),
        FoldByFour = FoldConstants(Stride);

    public static bool IsFast => Pclmulqdq.V512.IsSupported && Vector512.IsHardwareAccelerated;

    /// <returns>64 bytes whose CRC from 0 equals the input's CRC from <paramref name="crc"/>.</returns>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public static Vector512<ulong> Fold(uint crc, ReadOnlySpan<byte> bytes)
    {
        var all = MemoryMarshal.Cast<byte, Vector512<ulong>>(bytes);
        var (a, b, c, d) = (all[0] ^ Vector512.CreateScalar((ulong)crc), all[1], all[2], all[3]);
        var ahead = FoldByFour;
        for (all = all[4..]; all.Length >= 4; all = all[4..])
        {
            a = Move(a, ahead) ^ all[0];
            b = Move(b, ahead) ^ all[1];
            c = Move(c, ahead) ^ all[2];
            d = Move(d, ahead) ^ all[3];
        }

        ahead = FoldByOne;
        return Move(Move(Move(a, ahead) ^ b, ahead) ^ c, ahead) ^ d;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static Vector512<ulong> Move(Vector512<ulong> bytes, Vector512<ulong> ahead) =>
        Pclmulqdq.V512.CarrylessMultiply(bytes, ahead, 0x00) ^ Pclmulqdq.V512.CarrylessMultiply(bytes, ahead, 0x11);

    /// <summary>
    /// Returns the constants that fold 16-byte blocks forward by <c>bytes</c>. The first half of a block moves 64 bits
    /// further. Multiplying reflected values adds 33 to the exponent.
    /// </summary>
    private static Vector512<ulong> FoldConstants(int bytes) =>
        Vector512.Create(Vector128.Create(PowerOfX((8 * bytes) + 64 - 33), PowerOfX((8 * bytes) - 33)));

    private static ulong PowerOfX(int exponent)
    {
        var power = 1u << 31;
        for (var i = 0; i < exponent; i++)
            power = (power >> 1) ^ ((power & 1) * Polynomial);
        return power;
    }
}
