using System.Runtime.CompilerServices;
using System.Runtime.Intrinsics;
using System.Runtime.Intrinsics.X86;

namespace Eos.Layouts;

/// <summary>Builds the 8 x 8 bit matrices with which GFNI multiplies by a coefficient of any GF(2^8).</summary>
internal static class AffineTable
{
    public const int Size = 8;

    /// <summary>Writes a coefficient's matrix. Bit i of a product is the parity of (data AND table[7 - i]).</summary>
    public static void Write(byte coefficient, Span<byte> table)
    {
        table[..Size].Clear();
        for (var input = 0; input < 8; input++)
        {
            var column = GaloisField.Multiply(coefficient, (byte)(1 << input));
            for (var output = 0; output < 8; output++)
                table[7 - output] |= (byte)((column >> output & 1) << input);
        }
    }
}

/// <summary>Multiplies vectors using GFNI with AVX2.</summary>
internal readonly unsafe struct AffineVectors256 : IFieldVectors<Vector256<byte>>
{
    public static bool IsSupported => Gfni.V256.IsSupported && Avx2.IsSupported;
    public static int TableSize => AffineTable.Size;

    public static void WriteTable(byte coefficient, Span<byte> table) => AffineTable.Write(coefficient, table);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> LoadLowTable(byte* table) => Vector256.Create(*(ulong*)table).AsByte();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> LoadHighTable(byte* table) => default;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> LowPart(Vector256<byte> data) => data;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> HighPart(Vector256<byte> data) => default;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> Multiply(
        Vector256<byte> data,
        Vector256<byte> noPart,
        Vector256<byte> table,
        Vector256<byte> noTable
    ) => Gfni.V256.GaloisFieldAffineTransform(data, table, 0);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector256<byte> Xor(Vector256<byte> a, Vector256<byte> b) => a ^ b;
}

/// <summary>Multiplies vectors using GFNI with AVX-512.</summary>
internal readonly unsafe struct AffineVectors512 : IFieldVectors<Vector512<byte>>
{
    public static bool IsSupported => Gfni.V512.IsSupported;
    public static int TableSize => AffineTable.Size;

    public static void WriteTable(byte coefficient, Span<byte> table) => AffineTable.Write(coefficient, table);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> LoadLowTable(byte* table) => Vector512.Create(*(ulong*)table).AsByte();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> LoadHighTable(byte* table) => default;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> LowPart(Vector512<byte> data) => data;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> HighPart(Vector512<byte> data) => default;

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> Multiply(
        Vector512<byte> data,
        Vector512<byte> noPart,
        Vector512<byte> table,
        Vector512<byte> noTable
    ) => Gfni.V512.GaloisFieldAffineTransform(data, table, 0);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Vector512<byte> Xor(Vector512<byte> a, Vector512<byte> b) => a ^ b;
}
