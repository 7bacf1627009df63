using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.Arm;
using System.Runtime.Intrinsics.X86;

namespace Eos.Layouts;

/// <summary>Builds a coefficient's 16-entry shuffle tables: the products with the low and the high nibble.</summary>
internal static class ShuffleTable
{
    public const int HalfSize = 16;
    public const int Size = 2 * HalfSize;
    public const byte LowerBits = 0x0f;

    public static void Write(byte coefficient, Span<byte> table)
    {
        var multiples = GaloisField.MultiplesOf(coefficient);
        for (var i = 0; i < HalfSize; i++)
        {
            table[i] = multiples[i];
            table[HalfSize + i] = multiples[i << 4];
        }
    }
}

/// <summary>Multiplies vectors using SSSE3 shuffles, or NEON on Arm.</summary>
internal readonly unsafe struct ShuffleVectors128 : IFieldVectors<Vector128<byte>>
{
    public static bool IsSupported => Ssse3.IsSupported || AdvSimd.Arm64.IsSupported;
    public static int TableSize => ShuffleTable.Size;

    public static void WriteTable(byte coefficient, Span<byte> table) => ShuffleTable.Write(coefficient, table);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> LoadLowTable(byte* table) => Vector128.Load(table);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> LoadHighTable(byte* table) => Vector128.Load(table + ShuffleTable.HalfSize);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> LowPart(Vector128<byte> data) => data & Vector128.Create(ShuffleTable.LowerBits);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> HighPart(Vector128<byte> data) => LowPart((data.AsUInt16() >>> 4).AsByte());

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> Multiply(
        Vector128<byte> lowPart,
        Vector128<byte> highPart,
        Vector128<byte> lowTable,
        Vector128<byte> highTable
    ) => Vector128.ShuffleNative(lowTable, lowPart) ^ Vector128.ShuffleNative(highTable, highPart);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector128<byte> Xor(Vector128<byte> a, Vector128<byte> b) => a ^ b;
}

/// <summary>Multiplies vectors using AVX2 shuffles.</summary>
internal readonly unsafe struct ShuffleVectors256 : IFieldVectors<Vector256<byte>>
{
    public static bool IsSupported => Avx2.IsSupported;
    public static int TableSize => ShuffleTable.Size;

    public static void WriteTable(byte coefficient, Span<byte> table) => ShuffleTable.Write(coefficient, table);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> LoadLowTable(byte* table) => Avx2.BroadcastVector128ToVector256(table);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> LoadHighTable(byte* table) =>
        Avx2.BroadcastVector128ToVector256(table + ShuffleTable.HalfSize);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> LowPart(Vector256<byte> data) => data & Vector256.Create(ShuffleTable.LowerBits);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> HighPart(Vector256<byte> data) => LowPart((data.AsUInt16() >>> 4).AsByte());

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> Multiply(
        Vector256<byte> lowPart,
        Vector256<byte> highPart,
        Vector256<byte> lowTable,
        Vector256<byte> highTable
    ) => Avx2.Shuffle(lowTable, lowPart) ^ Avx2.Shuffle(highTable, highPart);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> Xor(Vector256<byte> a, Vector256<byte> b) => a ^ b;
}

/// <summary>Multiplies vectors using AVX-512 shuffles.</summary>
internal readonly unsafe struct ShuffleVectors512 : IFieldVectors<Vector512<byte>>
{
    public static bool IsSupported => Avx512BW.IsSupported;
    public static int TableSize => ShuffleTable.Size;

    public static void WriteTable(byte coefficient, Span<byte> table) => ShuffleTable.Write(coefficient, table);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> LoadLowTable(byte* table) =>
        Avx512F.BroadcastVector128ToVector512((uint*)table).AsByte();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> LoadHighTable(byte* table) => LoadLowTable(table + ShuffleTable.HalfSize);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> LowPart(Vector512<byte> data) => data & Vector512.Create(ShuffleTable.LowerBits);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> HighPart(Vector512<byte> data) => LowPart((data.AsUInt16() >>> 4).AsByte());

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> Multiply(
        Vector512<byte> lowPart,
        Vector512<byte> highPart,
        Vector512<byte> lowTable,
        Vector512<byte> highTable
    ) => Avx512BW.Shuffle(lowTable, lowPart) ^ Avx512BW.Shuffle(highTable, highPart);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> Xor(Vector512<byte> a, Vector512<byte> b) => a ^ b;
}
