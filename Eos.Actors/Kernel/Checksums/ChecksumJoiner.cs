using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>
/// Computes the checksum of a whole from the checksums of its parts, without their bytes. Not thread-safe.
/// </summary>
/// <remarks>
/// Adler-32 is two sums. A CRC is the remainder of a division of polynomials over GF(2): that of a whole is the first
/// part's, multiplied by x for each bit that follows, plus the second part's.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ChecksumJoiner(ChecksumType type)
{
    private const ulong AdlerBase = 65_521;

    private readonly CrcField _field = type switch
    {
        ChecksumType.Crc32 => new CrcField(0xedb8_8320, 32),
        ChecksumType.Crc32C => new CrcField(0x82f6_3b78, 32),
        ChecksumType.Crc64 => new CrcField(0xc96c_5795_d787_0f42, 64),
        ChecksumStream.Crc64Nvme => new CrcField(0x9a6c_9329_ac4b_c9b5, 64),
        _ => default,
    };

    /// <summary>Parts often have one length: what it shifts by is computed once.</summary>
    private (long Length, ulong Factor) _shift;

    /// <summary>Whether checksums of this type can be joined; others need all bytes.</summary>
    public static bool Joins(ChecksumType type) =>
        type is ChecksumType.Adler32 or ChecksumType.Crc32 or ChecksumType.Crc32C or ChecksumType.Crc64;

    /// <summary>The checksum of no bytes.</summary>
    public static ulong Empty(ChecksumType type) => type == ChecksumType.Adler32 ? 1u : 0u;

    /// <summary>The checksum of a first part, which may be empty, and of a second one of that length.</summary>
    public ulong Join(ulong first, ulong second, long secondLength)
    {
        if (type == ChecksumType.Adler32)
            return JoinAdler(first, second, (ulong)secondLength % AdlerBase);
        if (_shift.Length != secondLength || _shift.Factor == 0)
            _shift = (secondLength, _field.PowerOfX(8 * (ulong)secondLength));
        return type == ChecksumType.Crc64
            ? CrcField.Reverse(_field.Multiply(_shift.Factor, CrcField.Reverse(first))) ^ second
            : _field.Multiply(_shift.Factor, first) ^ second;
    }

    /// <summary>The same where the second part is so many zeros.</summary>
    internal ulong JoinZeros(ulong first, long count)
    {
        if (type == ChecksumType.Adler32)
            return Join(first, (ulong)count % AdlerBase << 16 | 1, count);
        // Zeros only shift the remainder. CRCs of 32 bits invert it before and after.
        var inverted = type == ChecksumType.Crc64 ? 0ul : uint.MaxValue;
        return Join(first ^ inverted, inverted, count);
    }

    /// <summary>The checksum of a whole in which a part was replaced by another one of the same length.</summary>
    /// <param name="after">Bytes that follow the part.</param>
    public ulong Replace(ulong whole, ulong part, ulong by, long after)
    {
        if (type != ChecksumType.Adler32)
            return whole ^ Join(part ^ by, 0, after);
        var change = ((by & 0xffff) + AdlerBase - (part & 0xffff)) % AdlerBase;
        var a = ((whole & 0xffff) + change) % AdlerBase;
        var b = ((whole >> 16) + (by >> 16) + AdlerBase - (part >> 16)) % AdlerBase;
        return (b + ((ulong)after % AdlerBase * change)) % AdlerBase << 16 | a;
    }

    /// <summary>The same where the last part was replaced by one that is not shorter.</summary>
    public ulong ReplaceEnd(ulong whole, (ulong Sum, long Length) end, (ulong Sum, long Length) by)
    {
        if (type != ChecksumType.Adler32)
            return Join(whole ^ end.Sum, by.Sum, by.Length - end.Length);
        var (a, b) = (end.Sum & 0xffff, end.Sum >> 16);
        var firstA = ((whole & 0xffff) + AdlerBase + 1 - a) % AdlerBase;
        var moved = (ulong)end.Length % AdlerBase * (firstA + AdlerBase - 1) % AdlerBase;
        var firstB = ((whole >> 16) + (2 * AdlerBase) - b - moved) % AdlerBase;
        return Join(firstB << 16 | firstA, by.Sum, by.Length);
    }

    private static ulong JoinAdler(ulong first, ulong second, ulong length)
    {
        var (a1, b1) = (first & 0xffff, first >> 16);
        var (a2, b2) = (second & 0xffff, second >> 16);
        var a = (a1 + a2 + AdlerBase - 1) % AdlerBase;
        var b = (b1 + b2 + (length * a1) + AdlerBase - length) % AdlerBase;
        return b << 16 | a;
    }

    /// <summary>
    /// Polynomials over GF(2) modulo that of a CRC. The highest bit of a value is the factor of x^0, as in CRCs that
    /// take the lowest bit of a byte first.
    /// </summary>
    private readonly struct CrcField(ulong polynomial, int bits)
    {
        private ulong One => 1ul << (bits - 1);

        public ulong Multiply(ulong a, ulong b)
        {
            var product = 0ul;
            for (var bit = One; a != 0; bit >>= 1)
            {
                if ((a & bit) != 0)
                {
                    product ^= b;
                    a ^= bit;
                }
                b = (b & 1) != 0 ? b >> 1 ^ polynomial : b >> 1;
            }
            return product;
        }

        public ulong PowerOfX(ulong exponent)
        {
            var result = One;
            for (var square = One >> 1; exponent != 0; exponent >>= 1)
            {
                if ((exponent & 1) != 0)
                    result = Multiply(result, square);
                square = Multiply(square, square);
            }
            return result;
        }

        /// <summary>The bits of 64 in the other order.</summary>
        public static ulong Reverse(ulong value)
        {
            var reversed = 0ul;
            for (var i = 0; i < 64; i++, value >>= 1)
                reversed = reversed << 1 | (value & 1);
            return reversed;
        }
    }
}
