using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Tests.Unit;

public class PlacementTests
{
    private static Candidate Fs(
        uint id,
        string group = "default.0",
        string node = "n1",
        bool writable = true,
        ulong free = 1000,
        ulong headroom = 100,
        string geotag = ""
    ) => new(new FsId(id), node, geotag, "default", group, writable, free, headroom);

    private static PlacementRequest ReplicaRequest(int replicas, ulong size = 10, ulong turn = 0) =>
        new("default", replicas, size, turn);

    private static PlacementRequest Stripes(int stripes, int parities, ulong turn = 0) =>
        ReplicaRequest(stripes, turn: turn) with
        {
            Parities = parities,
        };

    [Fact]
    public void Stripes_are_spread_evenly_over_nodes_and_then_over_geotags()
    {
        Candidate[] all =
        [
            .. Enumerable.Range(0, 12).Select(i => Fs((uint)i + 1, node: $"n{i / 3}", geotag: $"site{i / 3 % 2}")),
        ];
        for (ulong turn = 0; turn < 100; turn++)
        {
            var (chosen, refusal) = Placement.Choose(Stripes(6, 2, turn), all);
            Assert.Null(refusal);
            Assert.Equal(6, chosen.Distinct().Count());
            var taken = all.Where(c => chosen.Contains(c.Fs)).ToList();
            Assert.Equal([2, 2, 1, 1], taken.CountBy(c => c.Node).Select(n => n.Value).OrderDescending());
            Assert.Equal([3, 3], taken.CountBy(c => c.Geotag).Select(n => n.Value));
            Assert.Equal("", Placement.Weakness(Stripes(6, 2), chosen, all));
        }
    }

    [Fact]
    public void Each_stripe_needs_its_own_filesystem_and_too_many_on_one_node_cause_a_warning()
    {
        Candidate[] five = [.. Enumerable.Range(1, 5).Select(i => Fs((uint)i, node: $"n{i}"))];
        Assert.Equal(Errno.NoSpace, Placement.Choose(Stripes(6, 2), five).Refusal!.Why);

        Candidate[] all = [.. five, Fs(6, node: "n5"), .. Enumerable.Range(7, 6).Select(i => Fs((uint)i, "default.1"))];
        for (ulong turn = 0; turn < 10; turn++)
            Assert.DoesNotContain(new FsId(7), Placement.Choose(Stripes(6, 2, turn), all).Chosen);

        var (alone, _) = Placement.Choose(Stripes(6, 2), all[6..]);
        Assert.Equal(
            "files can't be read without node n1: it has 6 of 6 stripes, and only 2 may be lost",
            Placement.Weakness(Stripes(6, 2), alone, all)
        );
    }

    [Fact]
    public void Replicas_are_placed_in_one_group_on_different_nodes()
    {
        var all = new[]
        {
            Fs(1, node: "n1"),
            Fs(2, node: "n1"),
            Fs(3, node: "n2"),
            Fs(4, "default.1", "n3"),
            Fs(5, "default.1", "n4"),
        };
        for (ulong turn = 0; turn < 100; turn++)
        {
            var (chosen, refusal) = Placement.Choose(ReplicaRequest(2, turn: turn), all);
            Assert.Null(refusal);
            var taken = chosen.Select(c => all.Single(f => f.Fs == c)).ToList();
            Assert.Single(taken.Select(t => t.Group).Distinct());
            Assert.Equal(2, taken.Select(t => t.Node).Distinct().Count());
        }
    }

    [Fact]
    public void Headroom_is_never_used_and_a_full_group_is_skipped()
    {
        Assert.Equal(Errno.NoSpace, Placement.Choose(ReplicaRequest(1, size: 900), [Fs(1)]).Refusal!.Why);
        Assert.Equal(Errno.NoSpace, Placement.Choose(ReplicaRequest(1), [Fs(1, free: 50)]).Refusal!.Why);
        var (chosen, _) = Placement.Choose(ReplicaRequest(1, size: 500), [Fs(1, free: 200), Fs(2, "default.1")]);
        Assert.Equal(new FsId(2), Assert.Single(chosen));
    }

    [Fact]
    public void No_writable_filesystem_and_too_few_filesystems_fail_with_different_errors()
    {
        Assert.Equal(Errno.NoNetwork, Placement.Choose(ReplicaRequest(1), [Fs(1, writable: false)]).Refusal!.Why);
        Assert.Equal(Errno.NoSpace, Placement.Choose(ReplicaRequest(1), []).Refusal!.Why);
        Assert.Equal(Errno.NoSpace, Placement.Choose(ReplicaRequest(2), [Fs(1)]).Refusal!.Why);
    }

    [Fact]
    public void The_filesystem_with_more_free_space_is_chosen_more_often()
    {
        var all = new[] { Fs(1, free: 1100), Fs(2, free: 4100) };
        var first = Enumerable
            .Range(0, 5000)
            .Count(t => Placement.Choose(ReplicaRequest(1, turn: (ulong)t), all).Chosen[0] == new FsId(1));
        Assert.InRange(first, 800, 1200);
    }

    [Fact]
    public void Placement_fails_with_ENOSPC_rather_than_put_two_replicas_on_one_node()
    {
        var (_, refusal) = Placement.Choose(
            ReplicaRequest(2),
            [Fs(1, node: "n1"), Fs(2, node: "n1"), Fs(3, "default.1", "n2")]
        );
        Assert.Equal(Errno.NoSpace, refusal!.Why);
        Assert.Contains("2 filesystem(s) on different nodes", refusal.Text);
    }

    [Fact]
    public void Replicas_are_placed_as_far_apart_as_the_geotags_allow()
    {
        var all = new[]
        {
            Fs(1, node: "n1", geotag: "ch::b1"),
            Fs(2, node: "n2", geotag: "ch::b1"),
            Fs(3, node: "n3", geotag: "ch::b2"),
            Fs(4, node: "n4", geotag: "hu::b1"),
        };
        for (ulong turn = 0; turn < 50; turn++)
        {
            var two = Placement.Choose(ReplicaRequest(2, turn: turn), all).Chosen;
            Assert.Contains(new FsId(4), two);
            var three = Placement.Choose(ReplicaRequest(3, turn: turn), all).Chosen;
            Assert.Contains(new FsId(3), three);
        }
    }

    [Fact]
    public void Excluded_filesystems_are_not_chosen()
    {
        var all = new[] { Fs(1, node: "n1"), Fs(2, node: "n2"), Fs(3, node: "n3") };
        for (ulong turn = 0; turn < 20; turn++)
            Assert.DoesNotContain(
                new FsId(2),
                Placement.Choose(ReplicaRequest(2, turn: turn) with { Excluded = [new FsId(2)] }, all).Chosen
            );
        Assert.Equal(
            Errno.NoSpace,
            Placement.Choose(ReplicaRequest(3) with { Excluded = [new FsId(2)] }, all).Refusal!.Why
        );
    }

    [Fact]
    public void An_additional_replica_is_placed_in_the_same_group_on_another_node()
    {
        var all = new[] { Fs(1, node: "n1"), Fs(2, node: "n1"), Fs(3, node: "n2"), Fs(4, "default.1", "n3") };
        for (ulong turn = 0; turn < 20; turn++)
            Assert.Equal(
                new FsId(3),
                Assert.Single(
                    Placement.Choose(ReplicaRequest(1, turn: turn) with { Beside = [new FsId(1)] }, all).Chosen
                )
            );
        Assert.Equal(
            Errno.NoSpace,
            Placement.Choose(ReplicaRequest(1) with { Beside = [new FsId(1), new FsId(3)] }, all).Refusal!.Why
        );
    }

    [Fact]
    public void Reads_prefer_the_nearest_replica_then_the_least_busy_and_alternate_on_a_tie()
    {
        var holders = new[]
        {
            new Holder(new FsId(1), "ch::b1", 0.9, 0),
            new Holder(new FsId(2), "ch::b2", 0, 0),
            new Holder(new FsId(3), "hu", 0, 0),
        };
        Assert.Equal([1u, 2u, 3u], Access.Order(holders, "ch::b1::r5", 0).Select(f => f.Value));
        Assert.Equal(1u, Access.Order(holders, "", 0)[2].Value);
        var first = Enumerable.Range(0, 100).Select(t => Access.Order(holders, "", (ulong)t)[0].Value).ToList();
        Assert.InRange(first.Count(f => f == 2), 30, 70);
        Assert.DoesNotContain(1u, first);
    }

    [Fact]
    public void Groups_are_ordered_by_their_number() =>
        Assert.Equal(
            ["default.2", "default.10", "spare.1"],
            new[] { "spare.1", "default.10", "default.2" }.Order(GroupOrder.Instance)
        );
}
