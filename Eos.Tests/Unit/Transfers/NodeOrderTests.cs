using System.Net;
using System.Net.Sockets;
using Eos.Client;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Transfers;

public sealed class NodeOrderTests
{
    private static readonly List<Uri> Nodes = [.. "abcd".Select(host => new Uri($"https://{host}"))];

    [Fact]
    public async Task Nodes_that_respond_within_the_margin_come_first_in_their_given_order()
    {
        var far = new TaskCompletionSource<bool>();
        var near = new TaskCompletionSource<bool>();

        var order = await NodeOrder.NearestFirstAsync(
            Nodes,
            [far.Task, Task.FromResult(false), near.Task, Task.FromResult(true)],
            () =>
            {
                near.SetResult(true);
                return Task.CompletedTask;
            }
        );

        Assert.Equal(["c", "d", "a", "b"], order.Select(node => node.Host));
    }

    [Fact]
    public async Task All_nodes_are_tried_if_none_responds_to_its_probe() =>
        Assert.Equal(
            Nodes,
            await NodeOrder.NearestFirstAsync(Nodes, Nodes.ConvertAll(_ => Task.FromResult(false)), () =>
                throw new InvalidOperationException()
            )
        );

    [Fact]
    public async Task The_clients_of_one_machine_try_the_nodes_in_the_same_order()
    {
        var nodes = FreePort.Take(6).Select(port => new Uri($"http://127.0.0.1:{port}")).ToList();

        Assert.Equal(
            await NodeOrder.ChooseAsync(nodes, null, "laptop"),
            await NodeOrder.ChooseAsync([.. nodes.AsEnumerable().Reverse()], null, "laptop")
        );
    }

    [Fact]
    public async Task Machines_spread_over_the_nodes_but_avoid_the_one_that_has_failed()
    {
        var listeners = Enumerable.Range(0, 3).Select(_ => new TcpListener(IPAddress.Loopback, 0)).ToList();
        listeners.ForEach(listener => listener.Start());
        var nodes = listeners.ConvertAll(one => new Uri($"http://127.0.0.1:{((IPEndPoint)one.LocalEndpoint).Port}"));
        HashSet<Uri> chosen = [];

        for (var client = 0; client < 100 && chosen.Count < 2; client++)
        {
            var order = await NodeOrder.ChooseAsync(nodes, failed: nodes[0], $"machine{client}");
            Assert.Equal(nodes[0], order[^1]);
            chosen.Add(order[0]);
        }

        listeners.ForEach(listener => listener.Dispose());
        Assert.Equal(2, chosen.Count);
    }
}
