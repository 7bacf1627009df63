namespace Eos.Layouts;

/// <summary>
/// Arithmetic in GF(2^8) with the polynomial x^8 + x^4 + x^3 + x^2 + 1, as in RAID 6 and ISA-L. Addition is XOR.
/// </summary>
internal static class GaloisField
{
    private const int Polynomial = 0x11d;
    private const int Size = 256;

    private static readonly byte[] Products = CreateProducts();

    public static byte Multiply(byte a, byte b) => Products[a * Size + b];

    /// <summary>Returns the products of the factor with 0 through 255.</summary>
    public static ReadOnlySpan<byte> MultiplesOf(byte factor) => Products.AsSpan(factor * Size, Size);

    /// <exception cref="DivideByZeroException">The value is zero.</exception>
    public static byte Inverse(byte value) =>
        value == 0 ? throw new DivideByZeroException() : (byte)MultiplesOf(value).IndexOf((byte)1);

    private static byte[] CreateProducts()
    {
        var products = new byte[Size * Size];
        for (var a = 0; a < Size; a++)
        for (var b = 0; b < Size; b++)
            products[a * Size + b] = MultiplyBits(a, b);
        return products;
    }

    private static byte MultiplyBits(int a, int b)
    {
        var product = 0;
        for (; b > 0; b >>= 1)
        {
            if ((b & 1) != 0)
                product ^= a;
            a <<= 1;
            if (a >= Size)
                a ^= Polynomial;
        }
        return (byte)product;
    }
}
