using System.Runtime.Intrinsics;

namespace Eos.Layouts;

/// <summary>
/// Multiplies stripes by a matrix: each output is the sum of the inputs multiplied by its row's coefficients. Immutable
/// and thread-safe.
/// </summary>
internal abstract unsafe class StripeProduct
{
    /// <summary>Creates the fastest implementation that this processor supports.</summary>
    public static StripeProduct Create(byte[][] matrix)
    {
        if (AffineVectors512.IsSupported)
            return new VectorProduct<Vector512<byte>, AffineVectors512>(matrix);
        if (AffineVectors256.IsSupported)
            return new VectorProduct<Vector256<byte>, AffineVectors256>(matrix);
        if (ShuffleVectors512.IsSupported)
            return new VectorProduct<Vector512<byte>, ShuffleVectors512>(matrix);
        if (ShuffleVectors256.IsSupported)
            return new VectorProduct<Vector256<byte>, ShuffleVectors256>(matrix);
        if (ShuffleVectors128.IsSupported)
            return new VectorProduct<Vector128<byte>, ShuffleVectors128>(matrix);
        return new PortableProduct(matrix);
    }

    /// <param name="stripes">The addresses of the inputs, then of the outputs, which must not overlap.</param>
    public abstract void Compute(byte** stripes, int length);
}
