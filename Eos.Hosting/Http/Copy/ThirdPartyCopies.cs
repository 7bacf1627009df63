using System.Net;
using Eos.Host.XRootD;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>
/// COPY from or to another server. What fails before the bytes move has its own status. Then the answer is 202 with
/// markers of progress, and its last line says how the copy has ended. A copy ends with its client's connection.
/// </summary>
/// <param name="dataPort">The number of this node's data port; 0: it has none.</param>
internal sealed class ThirdPartyCopies(HttpSettings http, Func<int> dataPort, IClock clock)
{
    private readonly SourceAuthorities _authorities = new(http.Tls?.TrustedForServers ?? "");
    private readonly List<uint> _running = [];

    public async Task RunAsync(NamespaceCall call)
    {
        if (http.Copies is not { MaxRunning: > 0 } settings)
            throw new EosException(Errno.NotSupported, "this node makes no copies from or to other servers");
        var order = CopyRequest.Read(call.Request);
        var uid = await call.UidAsync();
        Admit(uid, settings.MaxRunning);
        try
        {
            using var remote = new RemoteServer(order, AddressesFor(call.Http), _authorities, settings.Timeout)
            {
                NeedsTls = http.EncryptsContents,
            };
            var progress = new CopyProgress(settings, clock.Now);
            await WatchAsync(call, new CopyTransfer(call, order, remote, progress), progress, remote);
        }
        finally
        {
            lock (_running)
                _running.Remove(uid);
        }
    }

    /// <summary>One user gets half of the node's copies.</summary>
    private void Admit(uint uid, int max)
    {
        lock (_running)
        {
            if (_running.Count >= max || 2 * _running.Count(one => one == uid) >= max)
                throw new EosException(Errno.TryAgain, "too many copies run at this node (eos.grid.copy.max-running)");
            _running.Add(uid);
        }
    }

    /// <summary>A client behind a web front end is on another machine, although its connection is not.</summary>
    private CopySources AddressesFor(HttpContext context)
    {
        var connection = context.Connection;
        string[] ofFrontEnds = ["Forwarded", "X-Forwarded-For", "X-Real-IP", HttpCaller.FrontEndHeader];
        var isForwarded = ofFrontEnds.Any(context.Request.Headers.ContainsKey);
        return CopySources.For(
            isForwarded ? IPAddress.None : connection.RemoteIpAddress!,
            new IPEndPoint(connection.LocalIpAddress!, dataPort()),
            connection.LocalPort
        );
    }

    private async Task WatchAsync(NamespaceCall call, CopyTransfer transfer, CopyProgress progress, RemoteServer remote)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(call.Cancel);
        var copying = transfer.RunAsync(end.Token);
        string? slow;
        try
        {
            slow = await MarkAsync(call, copying, progress, remote);
        }
        finally
        {
            await end.CancelAsync();
            await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        try
        {
            if (slow is not null && !copying.IsCompletedSuccessfully)
                throw new HttpRefusal(StatusCodes.Status504GatewayTimeout, Errno.TimedOut, $"{remote.Name}: {slow}");
            await copying;
            await SayAsync(call, progress.Marker(clock.Now, remote.Connected) + "success: Created\n");
        }
        catch (Exception failure) when (failure is EosException or HttpRefusal && call.Response.HasStarted)
        {
            await SayAsync(call, $"failure: {failure.Message.ReplaceLineEndings(" ")}\n");
        }
    }

    /// <summary>Writes markers until the copy ends, or is too slow.</summary>
    /// <returns>Why it is too slow; null: it has ended.</returns>
    private async Task<string?> MarkAsync(NamespaceCall call, Task copying, CopyProgress progress, RemoteServer remote)
    {
        while (true)
        {
            var isBegun = call.Response.HasStarted;
            await (isBegun ? copying : Task.WhenAny(copying, progress.Begun))
                .WaitAsync(http.Copies!.MarkerInterval)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (progress.Begun.IsCompleted && !(isBegun && copying.IsCompleted))
                await SayAsync(call, progress.Marker(clock.Now, remote.Connected));
            if (copying.IsCompleted)
                return null;
            if (progress.Judge(clock.Now) is { } slow)
                return slow;
        }
    }

    private static Task SayAsync(NamespaceCall call, string lines)
    {
        if (!call.Response.HasStarted)
        {
            call.Response.StatusCode = StatusCodes.Status202Accepted;
            call.Response.ContentType = "text/plain";
        }
        return call.Response.WriteAsync(lines, call.Cancel);
    }
}
