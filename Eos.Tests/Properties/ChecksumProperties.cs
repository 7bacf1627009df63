using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Properties;

public class ChecksumProperties
{
    private static readonly int[] Lengths =
    [
        0,
        1,
        15,
        16,
        31,
        32,
        33,
        63,
        64,
        65,
        5535,
        5536,
        5537,
        5600,
        20_000,
        70_001,
    ];

    [Fact]
    public void A_checksum_does_not_depend_on_how_the_stream_is_split()
    {
        Seeds.ForAll(1, random =>
        {
            foreach (var type in Enum.GetValues<ChecksumType>().Where(ChecksumStream.Knows))
            {
                foreach (var length in Lengths)
                {
                    var bytes = Bytes(random, length);
                    using var sum = ChecksumStream.Create(type);
                    for (var at = 0; at < length; )
                    {
                        var piece = Math.Min(length - at, random.Next(1, 3000));
                        sum.Append(bytes.AsSpan(at, piece));
                        at += piece;
                    }

                    Assert.Equal(Hex(type, bytes), sum.FinishValue().Hex);
                }
            }
        });
    }

    [Fact]
    public void Checksums_of_parts_combine_to_the_checksum_of_the_whole()
    {
        Seeds.ForAll(1, first: 3, random =>
        {
            foreach (var type in Enum.GetValues<ChecksumType>().Where(ChecksumJoiner.Joins))
            {
                var joiner = new ChecksumJoiner(type);
                foreach (var length in Lengths)
                {
                    var bytes = Bytes(random, length);
                    var joined = ChecksumJoiner.Empty(type);
                    for (var at = 0; at < length; )
                    {
                        var piece = Math.Min(length - at, random.Next(1, 3000));
                        using var sum = ChecksumStream.Create(type);
                        sum.Append(bytes.AsSpan(at, piece));
                        joined = joiner.Join(joined, sum.FinishNumber(), piece);
                        at += piece;
                    }

                    Assert.Equal(ChecksumStream.Compute(type, bytes), ChecksumStream.FromNumber(type, joined));
                }
            }
        });
    }

    [Fact]
    public void Adler32_matches_its_definition_even_for_worst_case_input()
    {
        Seeds.ForAll(1, first: 2, random =>
        {
            foreach (var length in Lengths)
            {
                var worst = new byte[length];
                Array.Fill(worst, byte.MaxValue);
                foreach (var bytes in new[] { Bytes(random, length), worst })
                {
                    ulong a = 1,
                        b = 0;
                    foreach (var x in bytes)
                        (a, b) = ((a + x) % 65521, (b + (a + x) % 65521) % 65521);
                    Assert.Equal((b << 16 | a).ToString("x8"), Hex(ChecksumType.Adler32, bytes));
                }
            }
        });
    }

    [Fact]
    public void CRCs_match_their_bit_by_bit_definitions()
    {
        Seeds.ForAll(1, first: 4, random =>
        {
            foreach (var length in Lengths)
            {
                var bytes = Bytes(random, length);
                Assert.Equal(Reflected(bytes, 0xedb88320).ToString("x8"), Hex(ChecksumType.Crc32, bytes));
                Assert.Equal(Reflected(bytes, 0x82f63b78).ToString("x8"), Hex(ChecksumType.Crc32C, bytes));
                Assert.Equal(Forward(bytes, 0x42f0e1eba9ea3693).ToString("x16"), Hex(ChecksumType.Crc64, bytes));
            }
        });
    }

    private static string Hex(ChecksumType type, byte[] bytes) => ChecksumStream.Compute(type, bytes).Hex;

    private static byte[] Bytes(Random random, int length)
    {
        var bytes = new byte[length];
        random.NextBytes(bytes);
        return bytes;
    }

    private static uint Reflected(byte[] bytes, uint polynomial)
    {
        var crc = uint.MaxValue;
        foreach (var x in bytes)
        {
            crc ^= x;
            for (var bit = 0; bit < 8; bit++)
                crc = (crc & 1) != 0 ? crc >> 1 ^ polynomial : crc >> 1;
        }

        return ~crc;
    }

    private static ulong Forward(byte[] bytes, ulong polynomial)
    {
        var crc = 0ul;
        foreach (var x in bytes)
        {
            crc ^= (ulong)x << 56;
            for (var bit = 0; bit < 8; bit++)
                crc = crc >> 63 != 0 ? crc << 1 ^ polynomial : crc << 1;
        }

        return crc;
    }
}
