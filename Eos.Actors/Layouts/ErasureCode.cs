using System.ComponentModel;

namespace Eos.Layouts;

/// <summary>
/// A systematic Reed-Solomon code over GF(2^8), in which any <see cref="Data"/> of the data and parity stripes can
/// rebuild all others. Immutable and thread-safe.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ErasureCode
{
    private const int MaxStripes = 255;
    private const int CachedCodes = 64;

    /// <summary>The cache size for rebuild coefficients, in bytes. A loss pattern needs up to data x parity.</summary>
    private const int CachedCoefficients = 64 << 10;

    private static readonly BoundedCache<(int Data, int Parity), ErasureCode> Codes = new(CachedCodes);

    private readonly byte[][] _parityMatrix;
    private readonly StripeProduct _encoder;
    private readonly int[] _allStripes;
    private readonly BoundedCache<string, StripeProduct> _rebuilders;

    private ErasureCode(int data, int parity)
    {
        Data = data;
        Parity = parity;
        _parityMatrix = CodeMatrix.ForParity(data, parity);
        _encoder = StripeProduct.Create(_parityMatrix);
        _allStripes = [.. Enumerable.Range(0, Total)];
        _rebuilders = new(1 + CachedCoefficients / (data * parity));
    }

    public int Data { get; }
    public int Parity { get; }
    public int Total => Data + Parity;

    /// <exception cref="ArgumentOutOfRangeException">A count is below 1, or their sum exceeds 255.</exception>
    public static ErasureCode Create(int data, int parity)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(data, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(data, MaxStripes - 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(parity, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(parity, MaxStripes - data);
        return Codes.GetOrAdd((data, parity), code => new ErasureCode(code.Data, code.Parity));
    }

    /// <summary>Computes the parity stripes from the data stripes.</summary>
    /// <param name="stripes">The data stripes followed by the parity stripes, all of the same length.</param>
    public void Encode(ReadOnlySpan<Memory<byte>> stripes)
    {
        CheckCount(stripes);
        Compute(_encoder, stripes, _allStripes);
    }

    /// <summary>Rebuilds the missing data or parity stripes from the present ones.</summary>
    /// <param name="stripes">All stripes. Those neither present nor missing are not accessed and may be empty.</param>
    /// <param name="present">
    /// The indexes of exactly <see cref="Data"/> stripes to read, in any order. A single data stripe is rebuilt fastest
    /// from the other data stripes and the first parity stripe.
    /// </param>
    /// <param name="missing">The indexes of the stripes to write.</param>
    public void Rebuild(ReadOnlySpan<Memory<byte>> stripes, ReadOnlySpan<int> present, ReadOnlySpan<int> missing)
    {
        CheckCount(stripes);
        if (present.Length != Data)
            throw new ArgumentException($"{Data} stripes are needed, not {present.Length}", nameof(present));
        if (missing.IsEmpty)
            return;

        int[] order = [.. present, .. missing];
        CheckIndexes(order);
        var pattern = string.Create(order.Length, order, (text, indexes) =>
        {
            for (var i = 0; i < text.Length; i++)
                text[i] = (char)indexes[i];
        });
        Compute(_rebuilders.GetOrAdd(pattern, CreateRebuilder), stripes, order);
    }

    private StripeProduct CreateRebuilder(string pattern)
    {
        int[] order = [.. pattern.Select(index => (int)index)];
        return StripeProduct.Create(CodeMatrix.ForRebuild(_parityMatrix, order.AsSpan(0, Data), order.AsSpan(Data)));
    }

    private void CheckCount(ReadOnlySpan<Memory<byte>> stripes)
    {
        if (stripes.Length != Total)
            throw new ArgumentException($"{Total} stripes are needed, not {stripes.Length}", nameof(stripes));
    }

    private void CheckIndexes(int[] indexes)
    {
        var seen = new bool[Total];
        foreach (var index in indexes)
        {
            if (index < 0 || index >= Total)
                throw new ArgumentException($"stripe index {index} is out of range for {Total} stripes");
            if (seen[index])
                throw new ArgumentException($"stripe {index} is listed twice");
            seen[index] = true;
        }
    }

    /// <param name="order">The indexes of the input stripes, followed by those of the outputs.</param>
    private static unsafe void Compute(StripeProduct product, ReadOnlySpan<Memory<byte>> stripes, int[] order)
    {
        var length = stripes[order[0]].Length;
        foreach (var index in order)
            if (stripes[index].Length != length)
                throw new ArgumentException($"stripe {index} has {stripes[index].Length} bytes, not {length}");

        var addresses = stackalloc byte*[order.Length];
        PinAndCompute(product, stripes, order, 0, addresses);
    }

    /// <summary>Pins one stripe per recursion level, which is cheaper than a handle for each.</summary>
    private static unsafe void PinAndCompute(
        StripeProduct product,
        ReadOnlySpan<Memory<byte>> stripes,
        int[] order,
        int level,
        byte** addresses
    )
    {
        if (level == order.Length)
        {
            product.Compute(addresses, stripes[order[0]].Length);
            return;
        }
        fixed (byte* address = stripes[order[level]].Span)
        {
            addresses[level] = address;
            PinAndCompute(product, stripes, order, level + 1, addresses);
        }
    }
}
