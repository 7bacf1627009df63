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
        StripeLocation[] there = [new(new FsId(1), 0, false), new(new FsId(2), 4, false), new(new FsId(3), 1, false)];
        var onNew = StripeRules.Choose(new StripeChoiceInput(6, new FsId(7), [.. there, Without(5), Without(6)], null));
        StripeLocation[] then = [.. there, new(new FsId(7), onNew, false)];
        var on5 = new StripeChoiceInput(6, new FsId(5), [.. then, Without(6)], null) { IsExistingLocation = true };
        var on6 = new StripeChoiceInput(6, new FsId(6), [.. then, Without(5)], null) { IsExistingLocation = true };
        Assert.Equal([5, 2, 3], new[] { onNew, StripeRules.Choose(on5), StripeRules.Choose(on6) });

        static StripeLocation Without(uint fs) => new(new FsId(fs), null, false);
    }

    [Fact]
    public void The_stripe_index_comes_from_the_local_record_or_from_the_replaced_location()
    {
        StripeLocation[] there = [new(new FsId(1), 0, false), new(new FsId(2), 2, false)];
        var question = new StripeChoiceInput(4, new FsId(3), [.. there], 3);
        Assert.Equal(3, StripeRules.Choose(question with { IsExistingLocation = true }));
        Assert.Equal(2, StripeRules.Choose(question with { OwnIndex = null, Replaces = new FsId(2) }));
    }

    [Fact]
    public void The_choice_fails_if_the_missing_stripe_is_uncertain_or_no_stripe_is_missing()
    {
        var silent = new StripeChoiceInput(
            3,
            new FsId(3),
            [new(new FsId(1), 0, false), new(new FsId(2), null, true)],
            null
        );
        Assert.Equal(Errno.TryAgain, ErrnoOf(silent));
        var away = new StripeChoiceInput(3, new FsId(3), [new(new FsId(1), 0, false)], null)
        {
            IsExistingLocation = true,
        };
        Assert.Equal(Errno.TryAgain, ErrnoOf(away));
        var unread = away with { Others = [.. away.Others, new(new FsId(2), null, false)], IsOwnUnreadable = true };
        Assert.Equal(Errno.InputOutput, ErrnoOf(unread));
        var whole = new StripeChoiceInput(
            2,
            new FsId(3),
            [new(new FsId(1), 0, false), new(new FsId(2), 1, false)],
            null
        );
        Assert.Equal(Errno.Exists, ErrnoOf(whole));
    }

    [Fact]
    public void A_move_from_a_location_with_an_unreadable_stripe_rebuilds_that_stripe_or_fails()
    {
        StripeLocation[] there =
        [
            new(new FsId(1), 0, false),
            new(new FsId(2), 1, false),
            new(new FsId(3), null, false),
        ];
        var oneIsAway = new StripeChoiceInput(4, new FsId(5), [.. there], null) { Replaces = new FsId(3) };
        Assert.Equal(Errno.TryAgain, ErrnoOf(oneIsAway));
        Assert.Equal(Errno.TryAgain, ErrnoOf(oneIsAway with { OwnIndex = 3 }));
        Assert.Equal(2, StripeRules.Choose(oneIsAway with { Others = [.. there, new(new FsId(4), 3, false)] }));
    }

    private static Errno ErrnoOf(StripeChoiceInput question) =>
        Assert.Throws<EosException>(() => StripeRules.Choose(question)).Why;
}
