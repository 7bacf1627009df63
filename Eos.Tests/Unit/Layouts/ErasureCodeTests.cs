using System.Text;
using Eos.Layouts;

namespace Eos.Tests.Unit.Layouts;

public class ErasureCodeTests
{
    /// <summary>Covers every pattern that loses as many stripes as there are parities, up to ten stripes.</summary>
    [Fact]
    public void Every_loss_pattern_is_rebuilt_at_every_width()
    {
        for (var total = 2; total <= 10; total++)
        for (var pattern = 1; pattern < (1 << total) - 1; pattern++)
        {
            int[] missing = [.. Enumerable.Range(0, total).Where(i => (pattern >> i & 1) != 0)];
            AssertRebuilt(total - missing.Length, missing.Length, missing, length: 70);
        }
    }

    [Fact]
    public void Any_four_of_the_twelve_stripes_of_qrain_are_rebuilt()
    {
        foreach (var pattern in Enumerable.Range(0, 1 << 12).Where(pattern => int.PopCount(pattern) == 4))
            AssertRebuilt(8, 4, [.. Enumerable.Range(0, 12).Where(i => (pattern >> i & 1) != 0)], length: 70);
    }

    /// <summary>
    /// Diagonal parity, as in EOS's raiddp, can't rebuild some pairs unless the number of data stripes plus one is
    /// prime.
    /// </summary>
    [Fact]
    public void Any_two_lost_stripes_are_rebuilt_at_every_raiddp_width()
    {
        for (var total = 5; total <= 16; total++)
        for (var first = 0; first < total; first++)
        for (var second = first + 1; second < total; second++)
            AssertRebuilt(total - 2, 2, [first, second], length: 70);
    }

    [Theory]
    [InlineData(12, 4)]
    [InlineData(20, 10)]
    [InlineData(128, 127)]
    [InlineData(254, 1)]
    [InlineData(1, 254)]
    public void Wide_codes_rebuild_random_losses(int data, int parity)
    {
        var random = new Random(data);
        for (var round = 0; round < 10; round++)
        {
            var order = Enumerable.Range(0, data + parity).ToArray();
            random.Shuffle(order);
            AssertRebuilt(data, parity, order[..parity], length: 130);
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(63)]
    [InlineData(64)]
    [InlineData(65)]
    [InlineData(100_003)]
    public void Stripes_of_any_length_are_rebuilt(int length) => AssertRebuilt(8, 3, [0, 5, 9], length);

    [Fact]
    public void The_caller_chooses_which_stripes_are_read()
    {
        var code = ErasureCode.Create(4, 3);
        var stripes = CreateStripes(code, 100);
        code.Encode(stripes);
        var expected = stripes[1].ToArray();

        // Stripes that are neither present nor missing may be empty.
        stripes[1] = new byte[100];
        stripes[2] = default;
        stripes[5] = default;
        code.Rebuild(stripes, present: [6, 0, 4, 3], missing: [1]);

        Assert.Equal(expected, stripes[1].ToArray());
    }

    [Fact]
    public void The_first_parity_is_the_xor_of_the_data()
    {
        var code = ErasureCode.Create(5, 1);
        var stripes = CreateStripes(code, 1);
        code.Encode(stripes);
        Assert.Equal(0, stripes.Aggregate(0, (sum, stripe) => sum ^ stripe.Span[0]));
    }

    /// <summary>
    /// Stored files depend on these bytes, so neither the coefficients nor the parity may ever change.
    /// </summary>
    [Fact]
    public void The_coefficients_and_parity_match_those_of_stored_files()
    {
        string[] rows = [.. CodeMatrix.ForParity(12, 4).Select(Convert.ToHexStringLower)];
        Assert.Equal(
            [
                "010101010101010101010101",
                "ab3c975c9cac99dca646bb7b",
                "bb307b48a62c4626f5688f52",
                "a6e6e246b47bbbebd28ff5c8",
            ],
            rows
        );

        var text = Encoding.ASCII.GetBytes("Bytes on disks outlive the code!");
        Memory<byte>[] stripes = [.. text.Chunk(8), new byte[8], new byte[8], new byte[8]];
        ErasureCode.Create(4, 3).Encode(stripes);
        Assert.Equal(
            ["7f0c511c01520a54", "09f70cc1582cab8a", "3d640120070457cd"],
            stripes[4..].Select(stripe => Convert.ToHexStringLower(stripe.Span))
        );
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    [InlineData(-1, 2)]
    [InlineData(255, 1)]
    [InlineData(128, 128)]
    [InlineData(int.MaxValue, int.MaxValue)]
    public void A_code_needs_data_and_parity_stripes_and_at_most_255_in_total(int data, int parity) =>
        Assert.Throws<ArgumentOutOfRangeException>(() => ErasureCode.Create(data, parity));

    [Fact]
    public void Invalid_stripe_arguments_are_rejected_before_anything_is_written()
    {
        var code = ErasureCode.Create(2, 2);
        var stripes = CreateStripes(code, 8);
        var before = stripes.Select(stripe => stripe.ToArray()).ToList();

        Assert.Throws<ArgumentException>(() => code.Encode(stripes.AsSpan(1)));
        Assert.Throws<ArgumentException>(() => code.Encode([.. stripes[..3], new byte[7]]));
        Assert.Throws<ArgumentException>(() => code.Rebuild(stripes, [0], [1]));
        Assert.Throws<ArgumentException>(() => code.Rebuild(stripes, [0, 1, 2], [3]));
        Assert.Throws<ArgumentException>(() => code.Rebuild(stripes, [0, 0], [1]));
        Assert.Throws<ArgumentException>(() => code.Rebuild(stripes, [0, 1], [1]));
        Assert.Throws<ArgumentException>(() => code.Rebuild(stripes, [0, 1], [4]));
        Assert.Throws<ArgumentException>(() => code.Rebuild(stripes, [-1, 1], [2]));

        Assert.Equal(before, stripes.Select(stripe => stripe.ToArray()));
    }

    private static void AssertRebuilt(int data, int parity, int[] missing, int length)
    {
        var code = ErasureCode.Create(data, parity);
        var stripes = CreateStripes(code, length);
        code.Encode(stripes);
        var expected = stripes.Select(stripe => stripe.ToArray()).ToList();

        foreach (var index in missing)
            stripes[index].Span.Fill(0xee);
        int[] present = [.. Enumerable.Range(0, code.Total).Except(missing)];
        code.Rebuild(stripes, present, missing);

        for (var i = 0; i < code.Total; i++)
            Assert.True(
                stripes[i].Span.SequenceEqual(expected[i]),
                $"{data}+{parity} without {string.Join(',', missing)}: stripe {i}"
            );
    }

    /// <summary>Returns stripes of random bytes, including parity stripes that encoding must overwrite.</summary>
    private static Memory<byte>[] CreateStripes(ErasureCode code, int length)
    {
        var random = new Random(length);
        var stripes = new Memory<byte>[code.Total];
        for (var i = 0; i < stripes.Length; i++)
        {
            stripes[i] = new byte[length];
            random.NextBytes(stripes[i].Span);
        }
        return stripes;
    }
}
