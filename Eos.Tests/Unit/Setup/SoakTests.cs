using Eos.Tests.Support.Chaos;

namespace Eos.Tests.Unit.Setup;

public sealed class SoakTests
{
    [Theory]
    [InlineData("100 110 120 130 140 150 160 170 180", true)]
    [InlineData("900 900 900 100 100 100 120 120 120", true)]
    [InlineData("10 50 90 100 100 100 105 105 105", false)]
    [InlineData("100 100 100 100 100 100 100 100 900", false)]
    [InlineData("100 150 200 100 150 200 150 200 100", false)]
    [InlineData("10 10 14", false)]
    public void A_leak_counts_as_growth_but_warming_up_peaks_and_noise_do_not(string values, bool grows) =>
        Assert.Equal(grows, Soak.TrendOf([.. values.Split(' ').Select(long.Parse)], noise: 5).Grows);
}
