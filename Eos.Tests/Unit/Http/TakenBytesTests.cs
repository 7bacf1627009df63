using Eos.Host.Http;

namespace Eos.Tests.Unit.Http;

public class TakenBytesTests
{
    [Fact]
    public void Who_takes_a_byte_between_two_looks_stays_and_who_takes_none_goes()
    {
        var taken = default(TakenBytes);
        for (var acknowledged = 1ul; acknowledged < 100; acknowledged++)
        {
            taken = taken.After(new TcpProgress(acknowledged, IsWaiting: true));
            Assert.False(taken.IsStalled);
        }

        for (var look = 1; look <= TakenBytes.MaxPolls; look++)
        {
            Assert.False(taken.IsStalled);
            taken = taken.After(new TcpProgress(99, IsWaiting: true));
        }

        Assert.True(taken.IsStalled);
    }

    [Fact]
    public void Who_has_taken_everything_may_wait()
    {
        var taken = new TakenBytes(5, 0);
        for (var look = 0; look < 100; look++)
            taken = taken.After(new TcpProgress(5, IsWaiting: false));
        Assert.False(taken.IsStalled);
    }
}
