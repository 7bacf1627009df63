using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests how filesystems independently choose which stripe to rebuild.</summary>
public class StripeRulesTests
{
    [Fact]
    public void New_locations_and_locations_that_lost_their_stripes_rebuild_different_stripes()
    {
        // Filesystems 5 and 6 have lost their stripes, and filesystem 7 is a new location.
        StripePlace[] there = [new(new FsId(1), 0, false), new(new FsId(2), 4, false), new(new FsId(3), 1, false)];
        var onNew = StripeRules.Choose(new StripeQuestion(6, new FsId(7), [.. there, Without(5), Without(6)], null));
        StripePlace[] then = [.. there, new(new FsId(7), onNew, false)];
        var on5 = new StripeQuestion(6, new FsId(5), [.. then, Without(6)], null) { IsPlace = true };
        var on6 = new StripeQuestion(6, new FsId(6), [.. then, Without(5)], null) { IsPlace = true };
        Assert.Equal([5, 2, 3], new[] { onNew, StripeRules.Choose(on5), StripeRules.Choose(on6) });

        static StripePlace Without(uint fs) => new(new FsId(fs), null, false);
    }

    [Fact]
    public void The_stripe_index_comes_from_the_local_record_or_from_the_replaced_location()
    {
        StripePlace[] there = [new(new FsId(1), 0, false), new(new FsId(2), 2, false)];
        var question = new StripeQuestion(4, new FsId(3), [.. there], 3);
        Assert.Equal(3, StripeRules.Choose(question with { IsPlace = true }));
        Assert.Equal(2, StripeRules.Choose(question with { Own = null, Replaces = new FsId(2) }));
    }

    [Fact]
    public void The_choice_fails_if_the_missing_stripe_is_uncertain_or_no_stripe_is_missing()
    {
        var silent = new StripeQuestion(
            3,
            new FsId(3),
            [new(new FsId(1), 0, false), new(new FsId(2), null, true)],
            null
        );
        Assert.Equal(Errno.TryAgain, Why(silent));
        var away = new StripeQuestion(3, new FsId(3), [new(new FsId(1), 0, false)], null) { IsPlace = true };
        Assert.Equal(Errno.TryAgain, Why(away));
        var unread = away with { Others = [.. away.Others, new(new FsId(2), null, false)], IsOwnUnread = true };
        Assert.Equal(Errno.InputOutput, Why(unread));
        var whole = new StripeQuestion(2, new FsId(3), [new(new FsId(1), 0, false), new(new FsId(2), 1, false)], null);
        Assert.Equal(Errno.Exists, Why(whole));
    }

    [Fact]
    public void A_move_from_a_location_with_an_unreadable_stripe_rebuilds_that_stripe_or_fails()
    {
        StripePlace[] there = [new(new FsId(1), 0, false), new(new FsId(2), 1, false), new(new FsId(3), null, false)];
        var oneIsAway = new StripeQuestion(4, new FsId(5), [.. there], null) { Replaces = new FsId(3) };
        Assert.Equal(Errno.TryAgain, Why(oneIsAway));
        Assert.Equal(Errno.TryAgain, Why(oneIsAway with { Own = 3 }));
        Assert.Equal(2, StripeRules.Choose(oneIsAway with { Others = [.. there, new(new FsId(4), 3, false)] }));
    }

    private static Errno Why(StripeQuestion question) =>
        Assert.Throws<EosException>(() => StripeRules.Choose(question)).Why;
}
