using System.Net;
using System.Net.Sockets;
using System.Text;
using Eos.Tests.Support;

namespace Eos.Tests.Processes;

/// <summary>
/// Tests that a real node keeps serving while other peers send garbage, partial messages and gigabyte lengths to every
/// port and never read the responses.
/// </summary>
public class RoughPeersTests
{
    private const int Large = 16 << 20;

    [Fact]
    public async Task Misbehaving_peers_on_any_port_do_not_affect_other_clients()
    {
        await using var node = await EosProcess.StartedAsync();
        using var http = new HttpFiles();
        var redis = Port(node.Status.Values["redis"]);
        var web = Port(node.Status.Http);
        var fst = Port(node.Status.Fst);
        var remoting = Port(node.Status.Remoting);
        Assert.Equal(
            HttpStatusCode.Created,
            (await http.PutAsync(node.Status.Http, "/eos/dev/large", HttpFiles.Bytes(1, Large))).Status
        );
        using (var client = await node.ConnectToRedisAsync())
        {
            await client.SendAsync(RespClient.Command("set", "large", new string('x', 1 << 20)));
            Assert.Equal("+OK", await client.ReadAsync());
        }

        var login = $"AUTH {node.RedisPassword}\r\n";
        var rough = new List<Socket>();
        try
        {
            foreach (var port in new[] { redis, web, fst, remoting })
                for (var seed = 0; seed < 8; seed++)
                    rough.Add(await ConnectAndSendAsync(port, HttpFiles.Bytes(seed, 1 << (seed + 4))));
            foreach (
                var text in (string[])
                    [
                        "*3\r\n$3\r\nset\r\n$1\r\nk\r\n$1073741824\r\nonly this",
                        "*3\r\n$3\r\nset\r\n$1\r\nk\r\n$1048576\r\nonly this",
                        "*1073741824\r\n",
                        "*2\r\n$3\r\nGE",
                        "GET \"a",
                    ]
            )
                rough.Add(await ConnectAndSendAsync(redis, login + text));
            foreach (var port in new[] { web, fst })
            foreach (
                var text in (string[])
                    [
                        $"PUT /eos/dev/rough HTTP/1.1\r\nHost: x\r\n{TestUser.Header}\r\nContent-Length: 1073741824\r\n\r\nonly this",
                        "GET /eos/dev/lar",
                        "GET /eos/dev/large HTTP/1.1\r\nHost: x\r\nContent-Le",
                        $"PUT /eos/dev/rough HTTP/1.1\r\nHost: x\r\n{TestUser.Header}\r\nTransfer-Encoding: "
                            + "chunked\r\n\r\n40000000\r\nonly this",
                        "GET /" + new string('a', 100_000) + " HTTP/1.1\r\n\r\n",
                    ]
            )
                rough.Add(await ConnectAndSendAsync(port, text));
            foreach (
                var text in (string[])
                    ["\x40\0\0\0", "\0\0\0\x40", "\0\0\x10\0half", "\0\x10\0\0half", "\x16\x03\x01\x02\0\x01\0\x01\xfc"]
            )
                rough.Add(await ConnectAndSendAsync(remoting, text));
            // These peers request a lot of data and never read it.
            rough.Add(
                await ConnectAndSendAsync(redis, login + string.Concat(Enumerable.Repeat("GET large\r\n", 1000)))
            );
            for (var i = 0; i < 4; i++)
                rough.Add(
                    await ConnectAndSendAsync(
                        fst,
                        $"GET {await http.RedirectAsync(node.Status.Http, "/eos/dev/large")} HTTP/1.1\r\nHost: x\r\n\r\n"
                    )
                );

            await ServesAsync(node, http, "meanwhile");
            using var process = System.Diagnostics.Process.GetProcessById(node.Pid);
            Assert.InRange(process.WorkingSet64, 0, 800L << 20);
        }
        finally
        {
            rough.ForEach(s => s.Dispose());
        }
        await ServesAsync(node, http, "afterwards");
    }

    /// <summary>Asserts that every port still serves well-behaved clients.</summary>
    private static async Task ServesAsync(EosProcess node, HttpFiles http, string name)
    {
        using var client = await node.ConnectToRedisAsync();
        Assert.Equal("+OK", await client.AskAsync($"set {name} 1"));
        Assert.Equal("$1", await client.AskAsync($"get {name}"));
        var bytes = HttpFiles.Bytes(7, 300_000);
        Assert.Equal(HttpStatusCode.Created, (await http.PutAsync(node.Status.Http, $"/eos/dev/{name}", bytes)).Status);
        Assert.Equal(bytes, await http.ReadAsync(node.Status.Http, $"/eos/dev/{name}"));
        var listed = await node.CliAsync("ls", "/eos/dev");
        Assert.True(listed.Code == 0, listed.Error + node.Log);
        Assert.Contains(name, listed.Output.Split('\n'));
        Assert.DoesNotContain("rough", listed.Output);
    }

    private static Task<Socket> ConnectAndSendAsync(int port, string text) =>
        ConnectAndSendAsync(port, Encoding.Latin1.GetBytes(text));

    /// <summary>Sends the bytes and returns the open connection. The node may close it during the send.</summary>
    private static async Task<Socket> ConnectAndSendAsync(int port, byte[] bytes)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
        {
            NoDelay = true,
            ReceiveBufferSize = 4096,
        };
        await socket.ConnectAsync(IPAddress.Loopback, port);
        try
        {
            await socket.SendAsync(bytes);
        }
        catch (SocketException)
        {
            // The node closed the connection partway through, which is allowed.
        }
        return socket;
    }

    private static int Port(string address) => int.Parse(address.Split(':')[1]);
}
