using System.ComponentModel;

namespace Eos.Kernel;

/// <summary>
/// Combines the checksums of parts into that of the whole, without reading the data. Not thread-safe.
/// </summary>
/// <remarks>
/// Adler-32 consists of two sums. A CRC is a polynomial remainder over GF(2): the combined CRC is the first CRC,
/// multiplied by x for each bit that follows, plus the second CRC.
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

    /// <summary>The cached shift factor for the most recent length, since parts often have equal lengths.</summary>
    private (long Length, ulong Factor) _shift;

    /// <summary>Checks whether checksums of this type can be combined without reading the data.</summary>
    public static bool Joins(ChecksumType type) =>
        type is ChecksumType.Adler32 or ChecksumType.Crc32 or ChecksumType.Crc32C or ChecksumType.Crc64;

    /// <summary>Returns the checksum of empty input.</summary>
    public static ulong Empty(ChecksumType type) => type == ChecksumType.Adler32 ? 1u : 0u;

    /// <summary>Returns the checksum of two concatenated parts. The first may be empty.</summary>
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

    /// <summary>Returns the checksum after <c>count</c> zero bytes are appended.</summary>
    internal ulong JoinZeros(ulong first, long count)
    {
        if (type == ChecksumType.Adler32)
            return Join(first, (ulong)count % AdlerBase << 16 | 1, count);
        // Zeros only shift the remainder. 32-bit CRCs invert it before and after.
        var inverted = type == ChecksumType.Crc64 ? 0ul : uint.MaxValue;
        return Join(first ^ inverted, inverted, count);
    }

    /// <summary>Returns the checksum after a part is replaced by another of the same length.</summary>
    /// <param name="after">The number of bytes after the part.</param>
    public ulong Replace(ulong whole, ulong part, ulong by, long after)
    {
        if (type != ChecksumType.Adler32)
            return whole ^ Join(part ^ by, 0, after);
        var change = ((by & 0xffff) + AdlerBase - (part & 0xffff)) % AdlerBase;
        var a = ((whole & 0xffff) + change) % AdlerBase;
        var b = ((whole >> 16) + (by >> 16) + AdlerBase - (part >> 16)) % AdlerBase;
        return (b + ((ulong)after % AdlerBase * change)) % AdlerBase << 16 | a;
    }

    /// <summary>Returns the checksum after the last part is replaced by one that is at least as long.</summary>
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
    /// Arithmetic on polynomials over GF(2), modulo a CRC polynomial. The highest bit is the coefficient of x^0, as in
    /// reflected CRCs.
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

        /// <summary>Reverses the order of the 64 bits.</summary>
        public static ulong Reverse(ulong value)
        {
            var reversed = 0ul;
            for (var i = 0; i < 64; i++, value >>= 1)
                reversed = reversed << 1 | (value & 1);
            return reversed;
        }
    }
}
