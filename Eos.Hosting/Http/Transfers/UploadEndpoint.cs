using System.Globalization;
using System.IO.Pipelines;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Eos.Host.Http;

/// <summary>Serves PUT and PATCH at the data port. Each request opens, writes and closes a file.</summary>
internal sealed class UploadEndpoint(HandleServer handles)
{
    public const string FileIdHeader = "X-Eos-File-Id";

    /// <summary>Returns the error to send, or null if the response has been sent.</summary>
    public async Task<TransferRefusal?> RunAsync(HttpContext http, ChainGrant to)
    {
        var request = http.Request;
        var isUpload = to.Capability is { Updates: null, HasDraft: false };
        if (isUpload)
            UploadHeaders.CheckIsWhole(request);
        using var changes = isUpload ? null : new UpdateChecks(request, to.Capability);
        var open = new HandleRequest(to.Text)
        {
            ChainPosition = to.Position,
            Modified = ModifiedOf(request),
            Series = to.Capability.IsInSeries ? SeriesOf(request) : SeriesRequest.None,
            Checks = grant =>
                grant.TakesStripe
                    ? new UploadChecks((ulong?)request.ContentLength, []) // The client's checks are for the whole file.
                    : UploadHeaders.Read(request, grant.Capability),
        };
        var (file, refusal) = await handles.OpenAsync(open, http.RequestAborted);
        if (file is null)
            return refusal;
        try
        {
            refusal = changes is null
                ? (await file.ReceiveAsync(0, request.BodyReader, http.RequestAborted)).Refusal
                : await ChangeAsync(http, changes.Body, file) ?? await changes.CompareAsync(file, http.RequestAborted);
            if ((refusal ??= await file.CloseAsync(http.RequestAborted)) is null)
                Answer(http.Response, file, isUpload ? StatusCodes.Status201Created : StatusCodes.Status204NoContent);
            return refusal;
        }
        finally
        {
            await file.AbandonAsync();
        }
    }

    private static async Task<TransferRefusal?> ChangeAsync(HttpContext http, PipeReader body, FileHandle file)
    {
        var request = http.Request;
        if (request.ContentType == UpdateFrames.MediaType)
            return await file.ReceiveChangesAsync(body, http.RequestAborted);
        if (UpdateRange.Find(request) is not { } range)
            return new TransferRefusal(Errno.Invalid, "an update needs a Content-Range or X-Update-Range header");
        var at = range.OffsetIn(file.Length);
        var (received, broken) = await file.ReceiveAsync(at, body, http.RequestAborted);
        return broken is null && range.Last is { } last && last + 1 - at != received
            ? new TransferRefusal(Errno.Invalid, $"{last + 1 - at} bytes were announced, but {received} were received")
            : broken;
    }

    /// <summary>Receives a stripe that another server rebuilt. Returns null once it is part of the file.</summary>
    public static Task<TransferRefusal?> ReceiveStripeAsync(HttpContext http, Admission to)
    {
        http.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        var modified = ModifiedOf(http.Request) ?? Instant.Epoch;
        return TransferStep.Run(StripeRebuild.ReceiveAsync(to, http.Request.BodyReader, modified, http.RequestAborted));
    }

    /// <summary>Receives a part of the data that a draft on another server has collected.</summary>
    public static async Task<TransferRefusal?> ReceiveDraftAsync(HttpContext http, Admission to, TimeSpan timeout)
    {
        await using var watch = to.Gate.Meter.Hang.Token.Register(http.Abort);
        return await TransferStep.Run(
            DraftCopyLink.ReceiveAsync(to, http.Request.BodyReader, timeout, http.RequestAborted)
        );
    }

    /// <summary>Handles the head's POST that says whether to keep or drop an upload.</summary>
    public static void Settle(HttpContext http, Admission at)
    {
        var isKept = http.Request.Query[FstProtocol.SettleQuery] == "keep";
        DataServer.Settle(at, isKept ? Settlement.Keep : Settlement.Drop);
        http.Response.StatusCode = StatusCodes.Status202Accepted;
        http.Response.ContentLength = 0;
    }

    /// <summary>Responds to an upload. Its file has the id 0 if it was replaced at once.</summary>
    public static void Answer(HttpResponse response, Stored stored)
    {
        if (stored.Modified is { } modified)
            FileHeaders.Write(response, stored.File, stored.Checksum, modified);
        if (stored.File != default)
            Describe(response, stored.File, stored.Size);
        UploadHeaders.Acknowledge(response);
        (response.StatusCode, response.ContentLength) = (StatusCodes.Status201Created, 0);
    }

    private static void Answer(HttpResponse response, FileHandle file, int status)
    {
        if (file.Stored is { } stored)
            FileHeaders.Write(response, stored.File, stored.Checksum, stored.Modified);
        if (file is WriteHandle draft)
            response.Headers[FstProtocol.HandleHeader] = draft.Writer.ReopenCapability;
        if (file is UpdateHandle { FollowUp: { } next })
            response.Headers[FstProtocol.HandleHeader] = next;
        if (file is UploadHandle upload && upload.Lost.Any())
            response.Headers[PeerPort.LostHeader] = string.Join(' ', upload.Lost.Select(fs => fs.Value));
        Describe(response, file.File, file.Stored?.Size ?? (ulong)file.Length);
        response.StatusCode = status;
        if (status == StatusCodes.Status201Created)
            UploadHeaders.Acknowledge(response);
        if (status != StatusCodes.Status204NoContent)
            response.ContentLength = 0;
    }

    private static void Describe(HttpResponse response, FileId file, ulong size)
    {
        response.Headers[FileIdHeader] = file.Value.ToString(CultureInfo.InvariantCulture);
        response.Headers[FstProtocol.SizeHeader] = size.ToString(CultureInfo.InvariantCulture);
    }

    private static SeriesRequest SeriesOf(HttpRequest request) =>
        new(
            request.Query.ContainsKey(SeriesRequest.NextQuery) && request.ContentLength <= UpdateFrames.MaxSmallLength,
            request.Query[SeriesRequest.UnwrittenQuery].ToString()
        );

    /// <summary>Returns the modification time chosen by the head or a mount, or null for any other request.</summary>
    private static Instant? ModifiedOf(HttpRequest request) =>
        long.TryParse(request.Query[FstProtocol.ModifiedQuery], CultureInfo.InvariantCulture, out var nanoseconds)
            ? new Instant(nanoseconds)
            : null;
}
