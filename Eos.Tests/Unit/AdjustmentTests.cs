using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Scheduling;

namespace Eos.Tests.Unit;

public class AdjustmentTests
{
    private static readonly Candidate[] Nodes =
    [
        .. Enumerable
            .Range(1, 4)
            .Select(i => new Candidate(new FsId((uint)i), $"n{i}", "", "default", "default.0", true, 1000, 0)),
    ];

    private static ImmutableArray<FsId> Of(params uint[] ids) => [.. ids.Select(i => new FsId(i))];

    private static LayoutId Layout(int replicas) => LayoutId.Create(LayoutType.Replica, replicas, ChecksumType.Adler32);

    private static AdjustmentPlan Plan(
        uint[] locations,
        uint[] serving,
        int replicas,
        bool keepsAll = false,
        ulong turn = 3
    )
    {
        var (plan, refusal) = Adjustment.Plan(
            new AdjustmentRequest(Of(locations), Of(serving), Layout(replicas), 10, turn) { KeepsAll = keepsAll },
            Nodes
        );
        Assert.Null(refusal);
        return plan;
    }

    private static Errno Refused(uint[] locations, uint[] serving, Candidate[] nodes) =>
        Adjustment.Plan(new AdjustmentRequest(Of(locations), Of(serving), Layout(2), 10, 3), nodes).Refusal!.Why;

    [Fact]
    public void A_file_with_the_right_number_of_replicas_needs_no_changes()
    {
        var plan = Plan([1, 2], [2, 1], 2);
        Assert.Empty(plan.Restorations);
        Assert.Empty(plan.Drops);
    }

    [Fact]
    public void A_lost_replica_is_replaced_by_one_on_a_new_node()
    {
        for (ulong turn = 0; turn < 20; turn++)
        {
            var restoration = Assert.Single(Plan([1, 2], [1], 2, turn: turn).Restorations);
            Assert.Contains(restoration.Target, Of(3, 4));
            Assert.Equal(new FsId(2), restoration.Replaces);
        }
        Assert.Null(Assert.Single(Plan([1, 2], [1], 2, keepsAll: true).Restorations).Replaces);
        Assert.Null(Assert.Single(Plan([1], [1], 2).Restorations).Replaces);
    }

    [Fact]
    public void Excess_replicas_are_dropped_starting_with_the_lost_ones()
    {
        Assert.Equal([new FsId(2), new FsId(4)], Plan([1, 2, 3, 4], [1, 3, 4], 2).Drops.ToArray());
        Assert.Equal(new FsId(2), Assert.Single(Plan([1, 2, 3], [1, 3], 2).Drops));
        Assert.Empty(Plan([1, 2, 3], [1, 3], 2, keepsAll: true).Drops);
    }

    [Fact]
    public void Replicas_are_created_up_to_the_number_of_available_nodes()
    {
        Assert.Equal(3, Plan([1], [1], 5).Restorations.Select(r => r.Target).Distinct().Count());
        Assert.Equal(Errno.NoSpace, Refused([1], [1], [Nodes[0]]));
    }

    [Fact]
    public void Adjustment_fails_without_a_source_replica()
    {
        Assert.Equal(Errno.NetworkUnreachable, Refused([1, 2], [], Nodes));
        Assert.Equal(Errno.NoDevice, Refused([], [], Nodes));
    }
}
