using System.Net;
using System.Net.Sockets;
using Eos.Kernel;

namespace Eos.Tests.Unit;

public sealed class ResetConnectionTests
{
    /// <summary>Simulates a killed server. Callers treat any other exception type as a local fault.</summary>
    [Fact]
    public async Task An_immediate_connection_reset_throws_HttpRequestException()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var resetting = Task.Factory.StartNew(() => Reset(server), TaskCreationOptions.LongRunning);
        using var http = DirectHttp.Client(TimeSpan.FromSeconds(60));

        await Parallel.ForAsync(0, 10_000, new ParallelOptions { MaxDegreeOfParallelism = 16 }, async (_, cancel) =>
            await Assert.ThrowsAsync<HttpRequestException>(() =>
                http.GetAsync($"http://{server.LocalEndpoint}/", cancel)
            )
        );

        server.Stop();
        await Assert.ThrowsAnyAsync<Exception>(() => resetting);
    }

    private static void Reset(TcpListener server)
    {
        while (true)
            server.AcceptSocket().Close(timeout: 0);
    }
}
