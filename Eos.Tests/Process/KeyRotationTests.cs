using System.Net;
using Eos.Client;
using Eos.Kernel;
using Eos.Tests.Support;
using Eos.Tests.Support.Chaos;

namespace Eos.Tests.Processes;

/// <summary>Tests <c>eos key</c> under user load, on three nodes that transfer file contents over TLS.</summary>
public sealed class KeyRotationTests
{
    [Fact]
    public async Task Keys_are_rotated_and_retired_without_a_failed_request_while_a_node_is_offline()
    {
        await using var nodes = await EosNodes.StartedOnFixedPortsAsync(3, "--set", "eos.http.encrypt-contents=on");
        await using var bySocket = new CommandLineInProcess(SocketLink.To(Path.Combine(nodes[0].Data, "socket")));
        var oldCopy = nodes[0].Scratch("old.keytab");
        File.Copy(nodes[0].Keytab, oldCopy);
        await using var stays = new CommandLineInProcess([nodes.AddressOf(0)], oldCopy);
        await using var users = await SteadyUsers.StartAsync(nodes, alsoByHttp: false);
        var oldToken = await IssueTokenAsync(bySocket);

        var open = await users.Client.OpenAsync("/eos/dev/open", OpenIntent.Create);
        await open.SyncAsync();

        users.Phase = "rotate";
        await nodes[2].StopAsync();
        (await bySocket.RunAsync(["key", "rotate"])).MustBe(Errno.None, "node3 is offline and will get the new keys");
        (await stays.RunAsync(["whoami"])).MustBe(Errno.None, "uid=0");
        (await bySocket.RunAsync(["health"])).MustBe(Errno.None, "Run 'eos key retire'");
        (await bySocket.RunAsync(["key", "rotate"])).MustBe(Errno.Busy, "run 'eos key retire' first");
        (await bySocket.RunAsync(["key", "retire"])).MustBe(Errno.Busy, "unable to rejoin: node3");
        Assert.Equal(HttpStatusCode.OK, await ListAsync(nodes[1], oldToken));
        var newToken = await IssueTokenAsync(bySocket);
        var newCopy = nodes[0].Scratch("new.keytab");
        File.Copy(nodes[0].Keytab, newCopy);

        users.Phase = "node3 gets the keys, and is away again when the old ones end";
        await nodes.StartAsync(2);
        await users.WaitForProgressAsync();
        await open.WriteAsync("opened before the rotation"u8.ToArray(), 0);
        await open.SyncAsync();
        await open.DisposeAsync();
        await nodes[2].StopAsync();
        await using (var administrator = new CommandLineInProcess([nodes.AddressOf(1)], newCopy))
            (await administrator.RunAsync(["key", "retire"])).MustBe(Errno.None, "only the new keys are valid");
        (await bySocket.RunAsync(["whoami"])).MustBe(Errno.None, "uid=0");
        Assert.Equal(HttpStatusCode.Forbidden, await ListAsync(nodes[1], oldToken));
        Assert.Equal(HttpStatusCode.OK, await ListAsync(nodes[1], newToken));
        await using (var late = new CommandLineInProcess([nodes.AddressOf(1)], oldCopy))
            (await late.RunAsync(["whoami"])).MustBe(Errno.NoNetwork, "has a different key");

        users.Phase = "node3 returns with both keys";
        await nodes.StartAsync(2);
        await users.WaitForProgressAsync();
        var faults = await users.FinishAsync();
        Assert.True(faults.Length == 0, string.Join('\n', faults));
        Assert.Single(nodes.All.Select(node => File.ReadAllText(node.Keytab)).Distinct());
        Assert.DoesNotContain(Keytab.ClientKeyOf(oldCopy), await File.ReadAllTextAsync(nodes[2].Keytab));
        await Eventually.Is(
            () => stays.RunAsync(["whoami"]),
            outcome => outcome.Error.Contains("has a different key", StringComparison.Ordinal),
            "a connection of the old key is closed"
        );
    }

    [Fact]
    public async Task A_client_with_the_new_key_continues_after_its_old_key_connection_is_closed()
    {
        await using var node = await EosProcess.StartedAsync();
        File.Copy(node.Keytab, node.Scratch("old.keytab"));
        await using var stays = new CommandLineInProcess([node.Status.Remoting], node.Scratch("old.keytab"));
        (await stays.RunAsync(["whoami"])).MustBe(Errno.None, "uid=0");
        (await node.CliAsync("key", "rotate")).MustBe(Errno.None, "success");
        (await node.CliAsync("key", "retire")).MustBe(Errno.None, "success");

        await Eventually.Is(() => stays.RunAsync(["whoami"]), outcome => outcome.Code != 0, "connections are closed");

        (await node.CliAsync("whoami")).MustBe(Errno.None, "uid=0");
    }

    private static async Task<string> IssueTokenAsync(CommandLineInProcess line) =>
        (await line.RunAsync(["token", "--path", "/eos/dev/", "--tree", "--expires", "4000000000"])).Output.Trim();

    private static async Task<HttpStatusCode> ListAsync(EosProcess node, string token)
    {
        using var handler = DirectHttp.Handler(Eventually.Timeout);
        using var http = new HttpClient(handler);
        using var answer = await http.GetAsync($"http://{node.Status.Http}/eos/dev/?authz={token}");
        return answer.StatusCode;
    }
}
