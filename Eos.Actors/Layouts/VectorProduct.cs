namespace Eos.Layouts;

/// <summary>Multiplies with SIMD instructions, computing several matrix rows in each pass over the inputs.</summary>
internal sealed unsafe class VectorProduct<TVector, TField> : StripeProduct
    where TVector : unmanaged
    where TField : IFieldVectors<TVector>
{
    /// <summary>The bytes per stripe that all passes process together, so that the inputs stay cached.</summary>
    private const int PieceSize = 8 << 10;

    private readonly VectorRows<TVector, TField>[] _passes;
    private readonly PortableProduct _portable;

    public VectorProduct(byte[][] matrix)
    {
        _portable = new PortableProduct(matrix);
        var count = (matrix.Length - 1) / VectorRows<TVector, TField>.MaxRows + 1;
        _passes = new VectorRows<TVector, TField>[count];
        for (var i = 0; i < count; i++)
        {
            var first = matrix.Length * i / count;
            var end = matrix.Length * (i + 1) / count;
            _passes[i] = new VectorRows<TVector, TField>(first, matrix[first..end]);
        }
    }

    public override void Compute(byte** stripes, int length)
    {
        if (length < VectorRows<TVector, TField>.Step)
        {
            _portable.Compute(stripes, length);
            return;
        }

        nint pieceSize = _passes.Length == 1 ? length : PieceSize;
        for (nint start = 0; start < length; start += pieceSize)
            foreach (var pass in _passes)
                pass.Compute(stripes, start, Math.Min(start + pieceSize, length), length);
    }
}
