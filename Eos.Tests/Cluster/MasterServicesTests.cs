using System.Globalization;
using Akka.Actor;
using Eos.Master;
using Eos.Services;
using Eos.Tests.Support;
using static Eos.Master.MasterProtocol;

namespace Eos.Tests.Cluster;

/// <summary>Checks, with in-process nodes, that the master's services run only on the current master.</summary>
public sealed class MasterServicesTests
{
    private static readonly string Master = $"/user/{MasterProtocol.Name}";
    private static readonly TimeSpan IdentifyTimeout = TimeSpan.FromSeconds(1);

    // Long timeouts, so that a busy machine does not cause a change of master.
    private static readonly string[] LongTimeouts =
    [
        .. RelaxedRaftTimeouts.Settings,
        "eos.journal.session.duration=60s",
        "eos.formation.isolation=120s",
        "eos.master.lease=60s",
        "eos.master.move-timeout=60s",
    ];

    [Fact]
    public async Task The_sweep_service_stops_on_the_old_master_before_it_starts_on_the_new_one()
    {
        await using var nodes = await HostedNodes.StartedAsync(2, "qdb,mgm", LongTimeouts);
        var (at, orders) = await OrdersAsync(nodes);
        for (var round = 0; round < 3; round++)
        {
            var before = orders;
            var to = (at + 1) % nodes.Count;
            var asked = nodes.System(at).ActorSelection(Master);
            await Eventually.Is(
                () => asked.Ask<IReply>(new Move($"node{to + 1}"), Eventually.Timeout),
                reply => reply is Moved,
                "the role moves, once that node may have it"
            );
            (at, orders) = await OrdersAsync(nodes, notThis: before);
            Assert.Equal(to, at);
            Assert.True(((ActorRefWithCell)before).Underlying.IsTerminated, "the orders of two masters");
            Assert.True(TokenOf(orders) > TokenOf(before), $"{orders.Path} after {before.Path}");
        }
    }

    /// <summary>Waits until one node runs the sweep service, and returns that node and the service's actor.</summary>
    private static Task<(int Node, IActorRef Orders)> OrdersAsync(HostedNodes nodes, IActorRef? notThis = null) =>
        Eventually.Is(
            async () =>
            {
                var found = await Task.WhenAll(
                    Enumerable
                        .Range(0, nodes.Count)
                        .Select(async i => (Node: i, Orders: await FindAsync(nodes.System(i))))
                );
                return found.Single(f => f.Orders is not null && !f.Orders.Equals(notThis))!;
            },
            _ => true,
            "one node has the service"
        )!;

    private static async Task<IActorRef?> FindAsync(ActorSystem system)
    {
        try
        {
            return (
                await system
                    .ActorSelection($"{Master}/services-*/{SweepOrders.Name}")
                    .Ask<ActorIdentity>(new Identify("orders"), IdentifyTimeout)
            ).Subject;
        }
        catch (AskTimeoutException)
        {
            return null;
        }
    }

    /// <summary>Returns the fencing token of the master under which the service runs.</summary>
    private static ulong TokenOf(IActorRef orders) =>
        ulong.Parse(orders.Path.Parent.Name["services-".Length..], CultureInfo.InvariantCulture);
}
