namespace Eos.Layouts;

/// <summary>Multiplies byte by byte on any processor. Tests use it as the reference for the SIMD versions.</summary>
internal sealed unsafe class PortableProduct(byte[][] matrix) : StripeProduct
{
    public override void Compute(byte** stripes, int length)
    {
        var inputs = matrix[0].Length;
        for (var row = 0; row < matrix.Length; row++)
        {
            var output = new Span<byte>(stripes[inputs + row], length);
            output.Clear();
            for (var column = 0; column < inputs; column++)
            {
                var input = new ReadOnlySpan<byte>(stripes[column], length);
                var multiples = GaloisField.MultiplesOf(matrix[row][column]);
                for (var i = 0; i < output.Length; i++)
                    output[i] ^= multiples[input[i]];
            }
        }
    }
}
