using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Tests.Unit.Fst;

public class FoldRulesTests
{
    [Fact]
    public void A_failed_merge_of_an_update_is_retried_until_it_succeeds()
    {
        var c = FilesystemCase.Booted();
        var update = FilesystemCase.Capability(5) with { Updates = new OpenId(new OpId(Guid.Empty, 99)) };
        var transfer = c.Begin(update);
        var failed = new Kept(transfer, new Refusal(Errno.NoSpace, "full"));
        c.Take(failed);
        c.Take(new Attached(default, null));
        Assert.Empty(c.Take(new RetryTick()));

        foreach (var outcome in new[] { failed, new Kept(transfer, null) })
        {
            c.Now += TimeSpan.FromHours(1);
            Assert.Equal(update.Open, c.Only<FilesystemEffect.Keep>(new RetryTick()).Open);
            Assert.Empty(c.Take(new RetryTick())); // The retry is still running.
            c.Take(outcome);
            Assert.True(c.State.Booted);
        }

        c.Now += TimeSpan.FromHours(1);
        Assert.Empty(c.Take(new RetryTick()));
        Assert.Equal(0ul, c.State.Replicas);
    }
}
