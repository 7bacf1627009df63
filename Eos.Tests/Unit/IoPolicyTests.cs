using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Tests.Unit;

/// <summary>Tests the rate limits of transfers and the precedence of the policies that set them.</summary>
public sealed class IoPolicyTests
{
    private readonly Dictionary<string, string> _space = [],
        _directory = [];

    private IoPlan Plan(bool writes = false, string app = "", params (string, string)[] asked) =>
        IoPolicy.Decide(
            new IoQuestion(
                writes,
                _space.GetValueOrDefault,
                _directory,
                RequestOptions.Parse(asked.Select(a => KeyValuePair.Create(a.Item1, a.Item2))).Options,
                app,
                user => user == "anna",
                group => group == "it"
            )
            {
                SpaceKeys = _space.Keys,
            }
        );

    [Fact]
    public void A_more_specific_policy_overrides_a_more_general_one()
    {
        Assert.Equal(IoPlan.None, Plan());
        var before = 0u;
        foreach (
            var (where, key) in new[]
            {
                (_space, "policy.bandwidth"),
                (_space, "policy.bandwidth:r"),
                (_space, "bandwidth:r.group:it"),
                (_space, "bandwidth:r.user:anna"),
                (_space, "policy.bandwidth:r.app:fuse"),
                (_directory, "sys.forced.bandwidth"),
                (_directory, "sys.forced.bandwidth:r"),
            }
        )
        {
            where[key] = $"{++before}";
            Assert.Equal(before, Plan(app: "fuse").Bandwidth);
        }
        Assert.Equal(9u, Plan(asked: ("eos.iobw", "9")).Bandwidth);
    }

    [Fact]
    public void A_policy_for_other_callers_or_the_other_direction_does_not_apply()
    {
        (
            _space["bandwidth:r.user:otto"],
            _space["bandwidth:r.app:fuse"],
            _space["policy.bandwidth:w"],
            _directory["sys.forced.iotype:w"]
        ) = ("1", "2", "3", "dsync");
        Assert.Equal(IoPlan.None, Plan(app: "cp"));
        Assert.Equal(new IoPlan(3, "dsync"), Plan(writes: true));
        Assert.True(Plan(writes: true).SyncsEach);
    }

    [Theory]
    [InlineData("bandwidth:r", "100", true)]
    [InlineData("bandwidth", "fast", false)]
    [InlineData("iotype:w", "direct", true)]
    [InlineData("iotype", "slow", false)]
    [InlineData("iopriority:r.app:x", "be:4", true)]
    [InlineData("iopriority", "be:8", false)]
    [InlineData("iopriority", "idle", true)]
    [InlineData("schedule", "2", false)]
    [InlineData("layout", "anything", true)]
    public void Invalid_policy_values_are_rejected(string name, string value, bool isGood) =>
        Assert.Equal(isGood ? null : Errno.Invalid, IoPolicy.Check(name, value)?.Why);

    [Fact]
    public void A_token_bucket_allows_a_burst_and_then_enforces_the_rate()
    {
        var bucket = TokenBucket.Full(1000, TimeSpan.FromSeconds(1), TimeSpan.Zero);
        (bucket, var wait) = bucket.Take(1000, TimeSpan.Zero);
        Assert.Equal(TimeSpan.Zero, wait);
        (bucket, wait) = bucket.Take(500, TimeSpan.Zero);
        Assert.Equal(TimeSpan.FromSeconds(0.5), wait);
        (bucket, wait) = bucket.Take(1000, TimeSpan.FromSeconds(0.5));
        Assert.Equal(TimeSpan.FromSeconds(1), wait);
        (_, wait) = bucket.Take(1000, TimeSpan.FromSeconds(1000)); // Idle time earns no more than one burst.
        Assert.Equal(TimeSpan.Zero, wait);
        (_, wait) = bucket.Take(2000, TimeSpan.FromSeconds(1000));
        Assert.Equal(TimeSpan.FromSeconds(1), wait);
    }
}
