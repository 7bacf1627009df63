using System.Numerics;
using System.Runtime.Intrinsics;
using Eos.Layouts;

namespace Eos.Tests.Unit.Layouts;

/// <summary>
/// Tests that each SIMD implementation matches the portable one. Those that the CPU lacks are skipped.
/// </summary>
public class StripeProductTests
{
    private const byte Untouched = 0xee;

    [VectorFact<Vector128<byte>, ShuffleVectors128>]
    public void SSSE3_or_NEON_vectors_match_the_portable_result() => AssertAgrees<Vector128<byte>, ShuffleVectors128>();

    [VectorFact<Vector256<byte>, ShuffleVectors256>]
    public void AVX2_vectors_match_the_portable_result() => AssertAgrees<Vector256<byte>, ShuffleVectors256>();

    [VectorFact<Vector512<byte>, ShuffleVectors512>]
    public void AVX_512_vectors_match_the_portable_result() => AssertAgrees<Vector512<byte>, ShuffleVectors512>();

    [VectorFact<Vector256<byte>, AffineVectors256>]
    public void GFNI_with_AVX2_matches_the_portable_result() => AssertAgrees<Vector256<byte>, AffineVectors256>();

    [VectorFact<Vector512<byte>, AffineVectors512>]
    public void GFNI_with_AVX_512_matches_the_portable_result() => AssertAgrees<Vector512<byte>, AffineVectors512>();

    /// <summary>Covers the whole GFNI code path except the instruction itself, on any processor.</summary>
    [Fact]
    public void An_emulated_affine_transform_matches_the_portable_result() =>
        AssertAgrees<Vector512<byte>, SoftwareAffineVectors>();

    private static void AssertAgrees<TVector, TField>()
        where TVector : unmanaged
        where TField : IFieldVectors<TVector>
    {
        var random = new Random(1);
        foreach (var inputs in (int[])[1, 2, 5, 12])
            for (var rows = 1; rows <= 9; rows++)
                foreach (var length in (int[])[1, 31, 32, 127, 128, 129, 1000, 8192, 8200])
                {
                    var matrix = new byte[rows][];
                    for (var row = 0; row < rows; row++)
                        random.NextBytes(matrix[row] = new byte[inputs]);
                    if (length % 2 == 0)
                        matrix[0].AsSpan().Fill(1);

                    var bytes = new byte[(inputs + rows) * (length + 1) + 1];
                    random.NextBytes(bytes);
                    var expected = Compute(new PortableProduct(matrix), bytes, inputs, rows, length);
                    var actual = Compute(new VectorProduct<TVector, TField>(matrix), bytes, inputs, rows, length);
                    Assert.True(actual.AsSpan().SequenceEqual(expected), $"{inputs} x {rows}, {length} bytes");
                }
    }

    /// <summary>Computes the product over unaligned stripes, separated by guard bytes that must not change.</summary>
    private static unsafe byte[] Compute(StripeProduct product, byte[] bytes, int inputs, int rows, int length)
    {
        var result = (byte[])bytes.Clone();
        result.AsSpan(inputs * (length + 1)).Fill(Untouched);
        fixed (byte* first = result)
        {
            var stripes = stackalloc byte*[inputs + rows];
            for (var i = 0; i < inputs + rows; i++)
                stripes[i] = first + 1 + i * (length + 1);
            product.Compute(stripes, length);
        }
        return result;
    }

    [AttributeUsage(AttributeTargets.Method)]
    private sealed class VectorFactAttribute<TVector, TField> : FactAttribute
        where TVector : unmanaged
        where TField : IFieldVectors<TVector>
    {
        public VectorFactAttribute() =>
            Skip = TField.IsSupported ? null : $"not supported here: this processor has no {typeof(TField).Name}";
    }

    /// <summary>Emulates GF2P8AFFINEQB as defined in the processor manual.</summary>
    private readonly unsafe struct SoftwareAffineVectors : IFieldVectors<Vector512<byte>>
    {
        public static bool IsSupported => true;
        public static int TableSize => AffineVectors512.TableSize;

        public static void WriteTable(byte coefficient, Span<byte> table) =>
            AffineVectors512.WriteTable(coefficient, table);

        public static Vector512<byte> LoadLowTable(byte* table) => AffineVectors512.LoadLowTable(table);

        public static Vector512<byte> LoadHighTable(byte* table) => AffineVectors512.LoadHighTable(table);

        public static Vector512<byte> LowPart(Vector512<byte> data) => AffineVectors512.LowPart(data);

        public static Vector512<byte> HighPart(Vector512<byte> data) => AffineVectors512.HighPart(data);

        public static Vector512<byte> Multiply(
            Vector512<byte> data,
            Vector512<byte> noPart,
            Vector512<byte> table,
            Vector512<byte> noTable
        )
        {
            Span<byte> result = stackalloc byte[Vector512<byte>.Count];
            for (var i = 0; i < result.Length; i++)
            for (var bit = 0; bit < 8; bit++)
            {
                var row = table[i / 8 * 8 + 7 - bit];
                var parity = BitOperations.PopCount((uint)(row & data[i])) & 1;
                result[i] |= (byte)(parity << bit);
            }
            return Vector512.Create<byte>(result);
        }

        public static Vector512<byte> Xor(Vector512<byte> a, Vector512<byte> b) => AffineVectors512.Xor(a, b);
    }
}
