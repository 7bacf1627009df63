using System.Numerics;
using Eos.Kernel;

namespace Eos.Tests.Unit;

public sealed class CastagnoliTests
{
    [Fact]
    public void Each_implementation_matches_the_bytewise_CRC_for_any_length_offset_and_seed()
    {
        var random = new Random(1);
        var all = new byte[100_000];
        random.NextBytes(all);
        foreach (var length in Enumerable.Range(0, 1100).Concat([4080, 4096, 4097, 65_536, 99_000]))
        {
            var bytes = all.AsSpan(random.Next(64), length);
            var start = (uint)random.NextInt64();
            var expected = bytes.ToArray().Aggregate(start, BitOperations.Crc32C);

            Assert.Equal(expected, Castagnoli.Update(start, bytes));
            Assert.Equal(expected, Castagnoli.UpdateByUInt64(start, bytes));
        }
    }
}
