using Eos.Host;

namespace Eos.Tests.Unit.Setup;

public sealed class ServerCollectorTests
{
    [Theory]
    [InlineData(15, null, false)]
    [InlineData(16, null, true)]
    [InlineData(64, "0", false)]
    [InlineData(64, "1", false)]
    public void A_large_machine_restarts_the_process_unless_the_collector_is_set(int cores, string? set, bool wanted) =>
        Assert.Equal(wanted, ServerCollector.IsWanted(cores, set));
}
