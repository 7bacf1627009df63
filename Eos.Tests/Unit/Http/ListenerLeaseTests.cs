using Eos.Admin;
using Eos.Api;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Services;

namespace Eos.Tests.Unit.Http;

/// <summary>Tests how long the listeners of a bucket keep its change feed.</summary>
public sealed class ListenerLeaseTests
{
    private static readonly TreeTop Top = new(new(9), "/eos/dev/s3/b", default, HasProc: false);

    [Fact]
    public void A_lease_is_extended_only_in_its_second_half()
    {
        var state = Watch(InstanceState.Empty, 0);

        Assert.Equal(3600, Top.SettingsIn(Watch(state, 1000))!.WatchedUntil);
        Assert.Equal(5600, Top.SettingsIn(Watch(state, 2000))!.WatchedUntil);
    }

    [Fact]
    public void An_expired_lease_ends_the_tree_unless_it_was_extended_or_notifications_need_it()
    {
        var state = Watch(InstanceState.Empty, 0);
        var expired = Top.SettingsIn(state)!;

        Assert.True(Ends(state));
        Assert.False(Ends(Watch(state, 3700)));
        Assert.False(Ends(state.With(NotificationSettings.BucketSection, Top.Key, "b")));

        bool Ends(InstanceState now) =>
            Top.SettingsIn(Apply(now, TreeMaintainer.EndWatch(Top.Id, expired, now)))!.IsEnding;
    }

    [Fact]
    public void A_listener_leaves_the_tree_of_an_administrator_alone()
    {
        var state = Apply(InstanceState.Empty, TreeVerbs.Add(Top, InstanceState.Empty));

        Assert.Empty(TreeVerbs.Watch(Top, state, default).Values);
        Assert.Empty(TreeVerbs.Watch(Top with { Id = new(10), EnclosingTree = Top.Id }, state, default).Values);
    }

    private static InstanceState Watch(InstanceState now, long seconds) =>
        Apply(now, TreeVerbs.Watch(Top, now, new Instant(seconds * 1_000_000_000)));

    private static InstanceState Apply(InstanceState now, Revision revision) =>
        revision.Values.Values.Aggregate(now, (state, text) => state.With(TreeSettings.Section, Top.Key, text));
}
