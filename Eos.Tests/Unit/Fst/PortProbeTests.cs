using System.Net;
using System.Net.Sockets;
using Eos.Fst;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Tests.Support;

namespace Eos.Tests.Unit.Fst;

public sealed class PortProbeTests : IDisposable
{
    private readonly PortProbe _probe = new(Eventually.Timeout);

    public void Dispose() => _probe.Dispose();

    private static ReplicaPlace At(uint fs, int port) => new(new FsId(fs), "127.0.0.1", port);

    [Fact]
    public async Task Ports_that_refuse_or_reset_connections_are_distinguished_from_working_ones()
    {
        using var folder = new TemporaryFolder();
        await using var serves = await DataPort.StartAsync(folder.Path);
        using var breaks = new TcpListener(IPAddress.Loopback, 0);
        breaks.Start();
        var breaking = BreakAllAsync(breaks);
        var broken = ((IPEndPoint)breaks.LocalEndpoint).Port;
        var places = new[] { At(1, serves.Port), At(2, FreePort.Take(1)[0]), At(3, broken) };
        Assert.Equal([new FsId(2), new FsId(3)], (await _probe.RefusingAsync([.. places])).ToArray());
        await serves.DisposeAsync();
        Assert.Equal(new FsId(1), Assert.Single(await _probe.RefusingAsync([places[0]])));
        breaks.Stop();
        await breaking;
    }

    /// <summary>A paused process still accepts connections, so a timeout does not prove that it has exited.</summary>
    [Fact]
    public async Task A_port_that_times_out_is_not_reported_as_refusing()
    {
        using var shortTimeout = new PortProbe(TimeSpan.FromMilliseconds(50));
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        Assert.Empty(await shortTimeout.RefusingAsync([At(1, ((IPEndPoint)silent.LocalEndpoint).Port)]));
    }

    [Fact]
    public async Task Callers_that_arrive_during_a_probe_share_the_next_probe()
    {
        using var listener = new HttpListener();
        var port = FreePort.Take(1)[0];
        listener.Prefixes.Add($"http://127.0.0.1:{port}/");
        listener.Start();
        var first = _probe.RefusingAsync([At(1, port)]);
        var asked = await listener.GetContextAsync().WaitAsync(Eventually.Timeout);
        var others = Enumerable.Range(0, 50).Select(_ => _probe.RefusingAsync([At(1, port)])).ToArray();
        asked.Response.Close();
        (await listener.GetContextAsync().WaitAsync(Eventually.Timeout)).Response.Close();
        Assert.Empty(await first);
        Assert.All(await Task.WhenAll(others).WaitAsync(Eventually.Timeout), refusing => Assert.Empty(refusing));
    }

    private static async Task BreakAllAsync(TcpListener listener)
    {
        try
        {
            while (true)
            {
                using var caller = await listener.AcceptSocketAsync();
                caller.LingerState = new LingerOption(true, 0);
            }
        }
        catch (SocketException)
        {
            // The listener was stopped.
        }
    }
}
