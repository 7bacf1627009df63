using System.Net;
using Eos.Host.XRootD;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>
/// Handles COPY from or to another server. Early failures get their own status. Once bytes move, the response is 202
/// with progress markers and a final result line. A copy is aborted if its client disconnects.
/// </summary>
/// <param name="dataPort">Returns this node's data port, or 0 if it has none.</param>
internal sealed class ThirdPartyCopies(HttpSettings http, Func<int> dataPort, IClock clock)
{
    private readonly SourceAuthorities _authorities = new(http.Tls?.TrustedForServers ?? "");
    private readonly List<uint> _running = [];

    public async Task RunAsync(NamespaceCall call)
    {
        if (http.Copies is not { MaxRunning: > 0 } settings)
            throw new EosException(Errno.NotSupported, "this node does not support copies from or to other servers");
        var order = CopyRequest.Read(call.Request);
        var uid = await call.UidAsync();
        http.Network.CheckCopy(uid);
        Admit(uid, settings.MaxRunning);
        try
        {
            using var remote = new RemoteServer(order, AddressesFor(call.Http), _authorities, settings.Timeout)
            {
                NeedsTls = host => http.EncryptsContents || http.Network.NeedsTlsTo(host),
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

    /// <summary>Registers a running copy. One user may use at most half of the node's slots.</summary>
    private void Admit(uint uid, int max)
    {
        lock (_running)
        {
            if (_running.Count >= max || 2 * _running.Count(one => one == uid) >= max)
                throw new EosException(
                    Errno.TryAgain,
                    "too many copies are running on this node (eos.grid.copy.max-running)"
                );
            _running.Add(uid);
        }
    }

    /// <summary>Returns the addresses that a copy may use. A client behind a web front end counts as remote.</summary>
    private CopySourcePolicy AddressesFor(HttpContext context)
    {
        var connection = context.Connection;
        string[] ofFrontEnds = ["Forwarded", "X-Forwarded-For", "X-Real-IP", HttpCaller.FrontEndHeader];
        var isForwarded = ofFrontEnds.Any(context.Request.Headers.ContainsKey);
        return CopySourcePolicy.For(
            isForwarded ? IPAddress.None : connection.RemoteIpAddress!,
            new IPEndPoint(connection.LocalIpAddress!, dataPort()),
            connection.LocalPort,
            http.Network.Copies
        );
    }

    private async Task WatchAsync(NamespaceCall call, CopyTransfer transfer, CopyProgress progress, RemoteServer remote)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(call.Cancel);
        var copying = transfer.RunAsync(end.Token);
        string? slow;
        try
        {
            slow = await WriteMarkersAsync(call, copying, progress, remote);
        }
        finally
        {
            await end.CancelAsync();
            await copying.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        try
        {
            if (slow is not null && !copying.IsCompletedSuccessfully)
                throw new HttpStatusException(
                    StatusCodes.Status504GatewayTimeout,
                    Errno.TimedOut,
                    $"{remote.Name}: {slow}"
                );
            await copying;
            await WriteLinesAsync(call, progress.Marker(clock.Now, remote.Connected) + "success: Created\n");
        }
        catch (Exception failure) when (failure is EosException or HttpStatusException && call.Response.HasStarted)
        {
            await WriteLinesAsync(call, $"failure: {ErrorText.Of(failure).ReplaceLineEndings(" ")}\n");
        }
    }

    /// <summary>Writes progress markers until the copy ends or stalls.</summary>
    /// <returns>The reason for the stall, or null if the copy ended.</returns>
    private async Task<string?> WriteMarkersAsync(
        NamespaceCall call,
        Task copying,
        CopyProgress progress,
        RemoteServer remote
    )
    {
        while (true)
        {
            var isBegun = call.Response.HasStarted;
            await (isBegun ? copying : Task.WhenAny(copying, progress.Begun))
                .WaitAsync(http.Copies!.MarkerInterval)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (progress.Begun.IsCompleted && !(isBegun && copying.IsCompleted))
                await WriteLinesAsync(call, progress.Marker(clock.Now, remote.Connected));
            if (copying.IsCompleted)
                return null;
            if (progress.CheckForStall(clock.Now) is { } slow)
                return slow;
        }
    }

    private static Task WriteLinesAsync(NamespaceCall call, string lines)
    {
        if (!call.Response.HasStarted)
        {
            call.Response.StatusCode = StatusCodes.Status202Accepted;
            call.Response.ContentType = "text/plain";
        }
        return call.Response.WriteAsync(lines, call.Cancel);
    }
}
