using System.Globalization;
using Eos.Client;
using Eos.Fst;
using Eos.Host.Callers;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>Serves the data port: transfers the data that a valid capability grants, or responds with 403.</summary>
/// <param name="buffers">The max number of bytes that one transfer keeps in memory.</param>
internal sealed class DataEndpoint(
    DataServer server,
    HandleServer handles,
    long buffers,
    IClock clock,
    HttpMeter meter,
    ILogger log
)
{
    private readonly UploadEndpoint _uploads = new(handles);
    private readonly DownloadEndpoint _downloads = new(server, clock);

    public async Task RunAsync(HttpContext http)
    {
        using var measured = meter.Begin("fst", http);
        TransferRefusal? refusal;
        try
        {
            refusal = await DispatchAsync(http);
        }
        catch (Exception failure) when (ToTransferError(failure, http) is { } explained)
        {
            refusal = explained;
        }
        if (refusal is null)
            return;
        log.LogInformation(
            "{Method} {Path}: {Text} (errc={Errno})",
            http.Request.Method,
            http.Request.Path,
            refusal.Text,
            (int)refusal.Why
        );
        await HttpFailure.WriteRawErrorAsync(http, refusal);
    }

    /// <summary>Reserves a share of the open-file budget. Returns null for a write that is counted elsewhere.</summary>
    /// <exception cref="EosException">EAGAIN: too many files are open.</exception>
    public IDisposable? TakeShare(HttpContext http, ChainGrant grant)
    {
        var capability = grant.Capability;
        var isRead = capability.Operation == CapabilityOperation.Read;
        if (!isRead && (grant.Position > 0 || capability.Handle is null))
            return null;
        var length = isRead ? (long?)capability.Content.Size : http.Request.ContentLength;
        var client = CallerCredentials.HostOf(http.Connection.RemoteIpAddress!);
        try
        {
            return OpenFileBudget.OfProcess.Take(capability, client, Math.Min(length ?? buffers, buffers));
        }
        catch (EosException tooMany)
        {
            throw new EosException(Errno.TryAgain, tooMany.Message);
        }
    }

    /// <summary>Returns the error to send, or null if the response has been sent.</summary>
    private async Task<TransferRefusal?> DispatchAsync(HttpContext http)
    {
        var request = http.Request;
        var operation = request.Method switch
        {
            "PUT" when request.Query.ContainsKey(PeerPort.RebuiltQuery) => CapabilityOperation.Restore,
            "PUT" when request.Query.ContainsKey(PeerPort.DraftQuery) => CapabilityOperation.CopyDraft,
            "PUT" or "PATCH" or "POST" => CapabilityOperation.Write,
            "GET" or "HEAD" => CapabilityOperation.Read,
            _ => throw new EosException(Errno.NotSupported, $"the data port does not support {request.Method}"),
        };
        KeepEarlierReplica(request);
        var place = GetChainPosition(request);
        var admitted = server.Admit(request.Query[FstProtocol.CapabilityQuery].ToString(), operation, place);
        if (admitted.Value is not { } admission)
            return admitted.Refusal;
        if (operation == CapabilityOperation.Restore)
            return await UploadEndpoint.ReceiveStripeAsync(http, admission);
        if (operation == CapabilityOperation.CopyDraft)
            return await UploadEndpoint.ReceiveDraftAsync(http, admission, server.Settings.PeerTimeout);
        if (admission.Grant.Capability.Attempt is not null)
            return await BulkReplica.ReceiveAsync(admission, request.Body, http.RequestAborted);
        if (request.Query.ContainsKey(FstProtocol.SettleQuery) && operation == CapabilityOperation.Write)
        {
            UploadEndpoint.Settle(http, admission);
            return null;
        }
        if (request.Query.ContainsKey(FstProtocol.AnsweredQuery) && operation == CapabilityOperation.Read)
        {
            var length = handles.AcknowledgedLength(admission.Grant.Capability.File);
            http.Response.Headers[FstProtocol.SizeHeader] = length.ToString(CultureInfo.InvariantCulture);
            return null;
        }

        if (HttpMethods.IsHead(request.Method) && await _downloads.TryDescribeVersionAsync(http, admission))
            return null;

        var isOfPeer = operation == CapabilityOperation.Read && place is not null;
        if (isOfPeer && Guid.TryParse(request.Query[PeerPort.PinQuery].ToString(), out var pin))
            admission = admission.WithPin(pin);
        if (admission.Grant.Pin is not null && request.Query.ContainsKey(PeerPort.HoldQuery))
        {
            await HoldAsync(http, admission);
            return null;
        }

        using var share = isOfPeer ? null : TakeShare(http, admission.Grant);
        if (operation == CapabilityOperation.Read)
            return await DownloadAsync(http, admission, alone: request.Query.ContainsKey(FstProtocol.ChainQuery));
        // Another server forwards data at the client's rate, which it already checks.
        if (admission.Grant is { Position: > 0 } or { Capability.IsHeld: true })
            http.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        // If the disk hangs, the connection is closed, so that the client retries on another disk.
        await using var watch = admission.Gate.Meter.Hang.Token.Register(http.Abort);
        return await _uploads.RunAsync(http, admission.Grant);
    }

    /// <remarks>An invalid order is ignored. The filesystem then asks the directory for the outcome.</remarks>
    private void KeepEarlierReplica(HttpRequest request)
    {
        if (
            request.Headers[PeerPort.KeepHeader] is [{ } order]
            && order.Split(' ') is [var index, var capability]
            && server.Admit(capability, CapabilityOperation.Write, Digits.Parse<int>(index) ?? -1).Value is { } at
        )
            DataServer.Settle(at, Settlement.Keep);
    }

    /// <summary>Pins a stripe until the reading server closes the connection or this server stops.</summary>
    private static async Task HoldAsync(HttpContext http, Admission at)
    {
        var stopping = http.RequestServices.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, stopping);
        using var pin = await at.PinAsync(http.RequestAborted);

        // No body follows. With a short length, HttpClient would drain the body before closing the connection.
        http.Response.ContentLength = int.MaxValue;
        await http.Response.BodyWriter.FlushAsync(http.RequestAborted);
        await Task.Delay(Timeout.Infinite, ended.Token).WhenEndedAsync();
        http.Abort();
    }

    /// <param name="alone">Whether another server is requesting only the local replica or stripe.</param>
    private async Task<TransferRefusal?> DownloadAsync(HttpContext http, Admission from, bool alone)
    {
        if (alone || HttpMethods.IsHead(http.Request.Method))
            return await _downloads.RunAsync(http, from, alone);
        from = from.WithAccounting(hearsCalls: false);
        try
        {
            return await _downloads.RunAsync(http, from, alone);
        }
        finally
        {
            handles.EndRead(from);
        }
    }

    /// <summary>Returns the chain position in the request: null if absent, -1 if malformed.</summary>
    private static int? GetChainPosition(HttpRequest request)
    {
        var named = request.Query[FstProtocol.ChainQuery].ToString();
        if (named.Length == 0)
            return null;
        return Digits.Parse<int>(named) ?? -1;
    }

    /// <summary>
    /// Maps an expected exception to an error. Returns null for a bug, which is logged and gets a 500.
    /// </summary>
    public static TransferRefusal? ToTransferError(Exception failure, HttpContext http) =>
        failure switch
        {
            BadHttpRequestException { StatusCode: StatusCodes.Status408RequestTimeout } => new TransferRefusal(
                Errno.TimedOut,
                "the client sends too slowly"
            ),
            BadHttpRequestException => new TransferRefusal(
                Errno.Invalid,
                "the request body is malformed, incomplete or too slow"
            ),
            ConnectionResetException or ConnectionAbortedException => ClientDisconnected,
            OperationCanceledException when http.RequestAborted.IsCancellationRequested => ClientDisconnected,
            _ => TransferRefusal.FromFailure(failure),
        };

    private static TransferRefusal ClientDisconnected { get; } = new(Errno.TimedOut, "the client has disconnected");
}
