using System.Collections.Immutable;
using Eos.Admin;
using Eos.Instance;
using Eos.Kernel;
using Eos.Services;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Services;

/// <summary>Tests when a clock is considered wrong and when it is trusted again.</summary>
public sealed class ClockRulesTests
{
    private const long Day = 86_400,
        Start = 1_700_000_000;

    private static readonly ClockLimits Limits = new(TimeSpan.FromSeconds(30), TimeSpan.FromDays(30));
    private static readonly ClockRecord Trusted = new("node1", "boot", Start, Start);

    [Fact]
    public void Small_corrections_do_not_add_up_to_a_jump()
    {
        var record = Trusted;
        for (var hours = 1; hours <= 100; hours++)
            record = Next(record, "boot", Start + (hours * 20), Start + (hours * 3600));

        Assert.Equal(0, record.Jump);
    }

    [Theory]
    [InlineData(Day, 0)]
    [InlineData(-Day, -Day)]
    public void Only_a_forward_jump_is_cleared_when_the_clock_is_corrected(long jump, long afterwards)
    {
        var jumped = Next(Trusted, "boot", Start + jump, Start + jump);

        Assert.Equal(jump, jumped.Jump);
        Assert.Equal(afterwards, Next(jumped, "boot", Start, Start + 60).Jump);
    }

    [Theory]
    [InlineData(3 * Day, 0, 0)]
    [InlineData(-Day, 0, -Day)]
    [InlineData(40 * Day, 0, 40 * Day)]
    [InlineData(40 * Day, 39 * Day, 0)]
    public void After_a_reboot_an_earlier_time_or_a_long_downtime_of_all_nodes_counts_as_a_jump(
        long now,
        long others,
        long jump
    ) => Assert.Equal(jump, Next(Trusted, "other", Start + now, Start + now, Start + others).Jump);

    [Fact]
    public void A_reboot_does_not_clear_a_jump() =>
        Assert.Equal(Day, Next(Trusted with { Jump = Day }, "other", Start + Day, Start + Day).Jump);

    [Theory]
    [InlineData(10, 0, "")]
    [InlineData(-3600, 0, "node2:8001")]
    [InlineData(3600, 0, "node2:8001")]
    [InlineData(3600, 61, "")]
    public void A_clock_difference_is_reported_only_for_online_nodes(int ahead, int silence, string found)
    {
        var eos = new NamespaceInMemory();
        var report = eos.View.Filesystems[new FsId(1)].Report;
        var other = report with
        {
            Identity = report.Identity with { Id = new FsId(2), Host = "node2" },
            At = eos.Now + TimeSpan.FromSeconds(ahead),
        };
        var (view, now) = (eos.View.Apply(other, eos.Now), eos.Now + TimeSpan.FromSeconds(silence));

        Assert.Equal(found, DeletionWatch.FindDifferentClock(view, now, TimeSpan.FromMinutes(1), Limits.MaxError));
    }

    [Fact]
    public void Releasing_the_pause_clears_a_restore_and_clock_jumps_but_not_a_clock_disagreement()
    {
        var rows = ImmutableSortedDictionary<string, string>
            .Empty.Add(DeletionRows.ClockKey("a", ""), DeletionRows.Encode(Trusted with { Jump = Day }))
            .Add(
                DeletionRows.ClockKey("b", ""),
                DeletionRows.Encode(Trusted with { DiffersFrom = "node3", Address = "b:1" })
            );
        Assert.Equal(3, DeletionVerbs.Problems(DeletionRows.PauseOf(rows, 1, ["b:1"])).Count());

        foreach (var (key, value) in DeletionRows.Release(rows, 1).Rows)
            rows = value is null ? rows.Remove(key) : rows.SetItem(key, value);

        var left = Assert.Single(DeletionVerbs.Problems(DeletionRows.PauseOf(rows, 1, ["b:1"])));
        Assert.Equal("nothing expires, because the clocks of node1 and node3 disagree", left.Text);
        Assert.True(DeletionRows.PauseOf(rows, 1, []).Allows(DeletionKind.Expiry));
        Assert.False(DeletionRows.PauseOf(rows, 2, []).Allows(DeletionKind.Cleanup));
    }

    private static ClockRecord Next(ClockRecord last, string boot, long bootTime, long now, long lastUptime = Start) =>
        ClockRules.Next("node1", last, new ClockReading(boot, bootTime, now), lastUptime, Limits);
}
