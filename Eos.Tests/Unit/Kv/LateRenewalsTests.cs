using Eos.Journal;
using Eos.Kernel;

namespace Eos.Tests.Unit.Kv;

public sealed class LateRenewalsTests
{
    private readonly LateRenewals _renewals = new(TimeSpan.FromSeconds(3));

    public LateRenewalsTests() => Assert.False(Grant(sent: 0, received: 0));

    [Fact]
    public void One_outage_counts_once_however_many_renewals_it_delayed()
    {
        Assert.True(Grant(sent: 1, received: 10));
        for (var sent = 2; sent <= 10; sent++)
            Assert.False(Grant(sent, received: 10));

        Assert.False(_renewals.IsStarved);
    }

    [Fact]
    public void A_node_is_starved_while_three_renewals_in_two_minutes_were_late()
    {
        for (var second = 4; second <= 12; second += 4)
            Assert.True(Grant(second - 4, second));

        for (var second = 13; second <= 125; second++)
        {
            Assert.True(_renewals.IsStarved);
            Assert.False(Grant(second, second));
        }
        Assert.False(_renewals.IsStarved);
    }

    private bool Grant(int sent, int received) =>
        _renewals.Record(Instant.Epoch + TimeSpan.FromSeconds(sent), Instant.Epoch + TimeSpan.FromSeconds(received));
}
