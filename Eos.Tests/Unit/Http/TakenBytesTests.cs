using Eos.Host.Http;

namespace Eos.Tests.Unit.Http;

public class TakenBytesTests
{
    [Fact]
    public void A_client_is_stalled_only_if_it_acknowledges_no_bytes_for_several_polls()
    {
        var taken = default(ClientReadProgress);
        for (var acknowledged = 1ul; acknowledged < 100; acknowledged++)
        {
            taken = taken.After(new TcpProgress(acknowledged, IsWaiting: true));
            Assert.False(taken.IsStalled);
        }

        for (var look = 1; look <= ClientReadProgress.MaxPolls; look++)
        {
            Assert.False(taken.IsStalled);
            taken = taken.After(new TcpProgress(99, IsWaiting: true));
        }

        Assert.True(taken.IsStalled);
    }

    [Fact]
    public void A_client_that_has_acknowledged_all_bytes_is_not_stalled()
    {
        var taken = new ClientReadProgress(5, 0);
        for (var look = 0; look < 100; look++)
            taken = taken.After(new TcpProgress(5, IsWaiting: false));
        Assert.False(taken.IsStalled);
    }
}
