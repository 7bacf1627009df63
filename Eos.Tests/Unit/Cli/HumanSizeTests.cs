using Eos.Cli.Render;

namespace Eos.Tests.Unit.Cli;

public class HumanSizeTests
{
    [Theory]
    [InlineData(0, "0")]
    [InlineData(9_999, "9999")]
    [InlineData(10_000, "10.00k")]
    [InlineData(12_345, "12.35k")]
    [InlineData(999_994, "999.99k")]
    [InlineData(999_996, "1.00M")]
    [InlineData(1_073_741_824, "1.07G")]
    [InlineData(long.MaxValue, "9.22E")]
    public void A_size_is_a_plain_integer_below_ten_thousand_and_has_two_decimals_above(long bytes, string text) =>
        Assert.Equal(text, HumanSize.Format(bytes));

    [Theory]
    [InlineData(512, "512 B", "512 B")]
    [InlineData(10_100, "10.10 kB", "10100 B")]
    [InlineData(12_345, "12.35 kB", "12.06 kiB")]
    [InlineData(1_073_741_824, "1.07 GB", "1.00 GiB")]
    public void Sizes_with_a_unit_use_decimal_or_binary_prefixes(long bytes, string decimals, string binary) =>
        Assert.Equal(
            (decimals, binary),
            (HumanSize.WithUnit(bytes, isBinary: false), HumanSize.WithUnit(bytes, isBinary: true))
        );

    [Fact]
    public void The_rate_for_a_zero_duration_is_zero() => Assert.Equal("0.00 MB/s", HumanSize.Rate(10, TimeSpan.Zero));
}
