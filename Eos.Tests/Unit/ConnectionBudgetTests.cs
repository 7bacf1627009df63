using System.Net;
using System.Net.Sockets;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Host.Resp;
using Eos.Identity;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit;

public sealed class ConnectionBudgetTests
{
    [Fact]
    public void Each_caller_gets_half_of_the_remaining_connections_until_the_node_is_full()
    {
        var budget = new ConnectionBudget(16);

        Assert.Equal([8, 4, 2, 1, 1, 0], "abcdef".Select(caller => Fill(budget, $"{caller}").Count));
        Assert.Equal("too many connections: this node accepts at most 16", budget.Admit("g")!.Rejection);
    }

    [Fact]
    public void Ports_share_the_node_budget_and_closed_connections_are_returned_to_it()
    {
        var node = new ConnectionBudget(16);
        var atPort = Fill(new ConnectionBudget(6, parent: node), "a");

        Assert.Equal((3, 5), (atPort.Count, Fill(node, "a").Count));
        atPort.ForEach(lease => lease.Dispose());
        Assert.Equal(3, Fill(node, "a").Count);
    }

    [Fact]
    public void A_user_has_one_share_across_all_hosts_and_does_not_use_up_a_host_share()
    {
        var budget = new ConnectionBudget(8);
        var ann = new ClientIdentity(Proof.Kerberos, "ann") { User = (1000, 1000) };
        var leases = new List<ConnectionBudget.Lease>();
        foreach (var machine in "aaaab")
        {
            leases.Add(budget.Admit($"{machine}")!);
            leases[^1].MoveTo(ann);
        }

        Assert.Equal([true, true, true, true, false], leases.Select(lease => lease.Rejection is null));
        Assert.Null(budget.Admit("a")!.Rejection);
    }

    [Fact]
    public void Only_a_limited_number_of_rejected_connections_stay_open()
    {
        var budget = new ConnectionBudget(0);
        var refused = Enumerable.Range(0, ConnectionBudget.MaxRejected).Select(_ => budget.Admit("a")!).ToList();

        Assert.Null(budget.Admit("a"));
        refused[0].Dispose();
        Assert.NotNull(budget.Admit("a"));
    }

    [Fact]
    public async Task An_address_over_its_share_is_rejected_on_every_port_until_it_closes_connections()
    {
        const int stat = 3017;
        var budget = new ConnectionBudget(4);
        using var folder = new TemporaryFolder();
        using var group = new LocalGroup();
        await using var port = await DataPort.StartAsync(folder.Path, DataPort.Settings with { Connections = budget });
        var settings = RespDouble.SettingsOf("") with { Connections = budget };
        await using var redis = await RespServer.StartAsync(settings, group, SystemClock.Instance, null, default);
        using var first = await RootClient.OpenedAsync(port.RootPort);
        using var second = await RootClient.OpenedAsync(port.RootPort);

        using var third = await RootClient.OpenedAsync(port.RootPort);
        var refused = await third.AskAsync(stat, "", "/eos");
        Assert.Equal(3024, refused.Number);
        Assert.StartsWith("too many connections: 127.0.0.1 has 2", refused.Message);
        using var byHttp = await port.Client.GetAsync("/health");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, byHttp.StatusCode);
        Assert.Contains(refused.Message, await byHttp.Content.ReadAsStringAsync());
        using var byRedis = await RawHttp.ConnectAsync(redis.Port);
        Assert.StartsWith("-ERR max number of clients", await byRedis.ReadAsync("\r\n"));
        Assert.True(await third.IsClosedAsync());

        second.Dispose();
        await Eventually.Is(() => port.Client.GetAsync("/health"), answer => answer.IsSuccessStatusCode, "served");
    }

    [Fact]
    public async Task A_port_resumes_accepting_after_a_too_many_open_files_error()
    {
        using var client = new Socket(SocketType.Stream, ProtocolType.Tcp);
        var warnings = new List<string>();
        var failures = 2;
        ValueTask<Socket> Accept(CancellationToken _) =>
            failures-- > 0 ? throw new SocketException((int)SocketError.TooManyOpenSockets) : new(client);

        Assert.Same(client, await AcceptRetry.AcceptAsync(Accept, warnings.Add, CancellationToken.None));
        Assert.Single(warnings);
    }

    private static List<ConnectionBudget.Lease> Fill(ConnectionBudget budget, string caller)
    {
        var leases = new List<ConnectionBudget.Lease>();
        while (budget.Admit(caller) is { Rejection: null } lease)
            leases.Add(lease);
        return leases;
    }
}
