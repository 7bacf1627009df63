using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Transfers;

namespace Eos.Tests.Unit.Transfers;

/// <summary>Tests that a replica order runs once, for the newest master, and only while it is renewed.</summary>
public sealed class ReplicaOrderTableTests : ActorTest
{
    private static readonly Capability File = (Capability)Samples.Of(typeof(Capability), new Random(1));
    private static readonly Instant Start = Instant.Epoch;

    private readonly ReplicaOrderTable _table = new();
    private readonly ReplicaOrder _order = new(new FsId(1), OpSource.Fresh().Next(), OrderKind.Copy, File.File, "")
    {
        Token = 7,
        Lease = TimeSpan.FromSeconds(5),
    };

    [Fact]
    public void A_repeated_order_waits_for_the_first_and_gets_its_result()
    {
        Take(_order);
        Assert.True(_table.TryReply(_order, File, TestActor, Start));
        Assert.True(ExpectMsg<OrderResult>().IsPending);

        _table.End(File, _order, OrderResult.Of(_order, Errno.NoSpace, "full"));
        Assert.True(_table.TryReply(_order, File, TestActor, Start));
        Assert.Equal([Errno.NoSpace, Errno.NoSpace], [ExpectMsg<OrderResult>().Why, ExpectMsg<OrderResult>().Why]);
        Assert.False(_table.TryReply(_order, File with { Generation = File.Generation + 1 }, TestActor, Start));
    }

    [Fact]
    public void An_order_that_is_not_renewed_is_canceled_and_stores_no_result()
    {
        var work = Take(_order);
        _table.TryReply(_order, File, ActorRefs.Nobody, Start + TimeSpan.FromSeconds(4));
        _table.Expire(Start + TimeSpan.FromSeconds(8));
        Assert.False(work.IsCancellationRequested);

        _table.Expire(Start + TimeSpan.FromSeconds(10));
        Assert.True(work.IsCancellationRequested);
        _table.End(File, _order, null);
        Assert.False(_table.TryReply(_order, File, TestActor, Start));
    }

    [Fact]
    public void A_new_master_cancels_the_orders_of_the_old_master_but_not_those_of_user_commands()
    {
        var old = Take(_order);
        var command = Take(_order with { Id = OpSource.Fresh().Next(), Token = 0, Lease = TimeSpan.Zero });
        Take(_order with { Id = OpSource.Fresh().Next(), Token = 8 });
        _table.Expire(Start);

        Assert.Equal((true, false), (old.IsCancellationRequested, command.IsCancellationRequested));
        Assert.True(_table.TryReply(_order, File, TestActor, Start));
        Assert.Equal(Errno.Stale, ExpectMsg<OrderResult>().Why);
    }

    private CancellationToken Take(ReplicaOrder order)
    {
        Assert.False(_table.TryReply(order, File, TestActor, Start));
        return _table.Add(order, File, TestActor, Start);
    }
}
