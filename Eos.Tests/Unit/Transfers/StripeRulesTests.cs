using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests how filesystems independently choose which stripe to rebuild.</summary>
public class StripeRulesTests
{
    [Fact]
    public void New_places_and_those_that_lost_their_stripes_share_the_missing_ones()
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
    public void The_record_of_a_damaged_stripe_and_the_place_that_is_taken_over_say_which_it_is()
    {
        StripePlace[] there = [new(new FsId(1), 0, false), new(new FsId(2), 2, false)];
        var question = new StripeQuestion(4, new FsId(3), [.. there], 3);
        Assert.Equal(3, StripeRules.Choose(question with { IsPlace = true }));
        Assert.Equal(2, StripeRules.Choose(question with { Own = null, Replaces = new FsId(2) }));
    }

    [Fact]
    public void What_is_not_known_is_not_guessed()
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
    public void A_move_from_a_place_that_cannot_read_its_stripe_makes_that_stripe_or_none()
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
