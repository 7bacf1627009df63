using Eos.Fst;

namespace Eos.Tests.Unit.Fst;

public sealed class ProcessGaugeTests
{
    [Fact]
    public void The_memory_is_reported_in_bytes_and_the_threads_are_counted()
    {
        var (virtualBytes, residentBytes, threads, _, _, _, _, _, _) = ProcessGauge.Measure("", "");
        Assert.InRange(residentBytes, 1ul << 24, virtualBytes);
        Assert.InRange(threads, 2u, 100_000u);
    }
}
