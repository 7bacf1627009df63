using System.Globalization;
using System.IO.Pipelines;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>PUT at the data port: the request as an upload of the data server, its outcome as an answer.</summary>
internal sealed class UploadDoor(DataServer server)
{
    /// <summary>Null: it is answered.</summary>
    public async Task<TransferRefusal?> RunAsync(HttpContext http, Admission to)
    {
        if (to.Grant.Capability.Updates is not null)
            return await UpdateAsync(http, to);
        UploadHeaders.CheckIsWhole(http.Request);
        var checks = to.Grant.TakesStripe
            ? new UploadChecks((ulong?)http.Request.ContentLength, []) // what the client has said is of the file
            : UploadHeaders.Read(http.Request, to.Grant.Capability);
        var opened = await server.OpenWriteAsync(to, checks, ModifiedOf(http.Request), http.RequestAborted);
        if (opened.Refusal is not null)
            return opened.Refusal;
        await using (var writer = opened.Value!)
        {
            if (await writer.ReceiveAsync(http.Request.BodyReader, http.RequestAborted) is { } broken)
                return broken;
            var closed = await writer.CloseAsync(http.RequestAborted);
            if (closed.Refusal is not null)
                return closed.Refusal;
            Answer(http.Response, closed.Value!, StatusCodes.Status201Created);
        }
        return null;
    }

    /// <summary>The body changes a file that is there.</summary>
    private async Task<TransferRefusal?> UpdateAsync(HttpContext http, Admission to)
    {
        var request = http.Request;
        using var checks = new UpdateChecks(request, to.Grant.Capability);
        var opened = await server.OpenUpdateAsync(to, ModifiedOf(request), http.RequestAborted);
        if (opened.Refusal is not null)
            return opened.Refusal;
        await using var file = opened.Value!;
        if (await ReceiveAsync(http, checks.Body, file) is { } broken)
            return broken;
        if (await checks.CompareAsync(file, http.RequestAborted) is { } unread)
            return unread;
        var closed = await file.CloseAsync(http.RequestAborted);
        if (closed.Refusal is not null)
            return closed.Refusal;
        Answer(http.Response, closed.Value!, StatusCodes.Status204NoContent);
        return null;
    }

    private static async Task<TransferRefusal?> ReceiveAsync(HttpContext http, PipeReader body, FileUpdater file)
    {
        var request = http.Request;
        if (request.ContentType == UpdateFrames.MediaType)
            return await file.ReceiveChangesAsync(body, http.RequestAborted);
        if (UpdateRange.Find(request) is not { } range)
            return new TransferRefusal(
                Errno.Invalid,
                "neither Content-Range nor X-Update-Range says where the bytes go"
            );
        var at = range.OffsetIn(file.Length);
        if (await file.ReceiveAsync(at, body, http.RequestAborted) is { } broken)
            return broken;
        return range.Last is { } last && last + 1 - at != file.Received
            ? new TransferRefusal(Errno.Invalid, $"{last + 1 - at} bytes were announced, {file.Received} came")
            : null;
    }

    /// <summary>POST of the head: what became of the upload.</summary>
    public static void Settle(HttpContext http, Admission at)
    {
        var isKept = http.Request.Query[FstProtocol.SettleQuery] == "keep";
        DataServer.Settle(at, isKept ? Settlement.Keep : Settlement.Drop);
        http.Response.StatusCode = StatusCodes.Status202Accepted;
        http.Response.ContentLength = 0;
    }

    private static void Answer(HttpResponse response, ReplicaRecord stored, int status)
    {
        FileHeaders.Write(response, stored.File, stored.Checksum, stored.Modified);
        response.Headers["X-Eos-File-Id"] = stored.File.Value.ToString(CultureInfo.InvariantCulture);
        response.Headers[FstProtocol.SizeHeader] = stored.Size.ToString(CultureInfo.InvariantCulture);
        response.StatusCode = status;
        if (status != StatusCodes.Status204NoContent)
            response.ContentLength = 0;
    }

    /// <summary>What the head of the chain gives all replicas; null: the request is not of another server.</summary>
    private static Instant? ModifiedOf(HttpRequest request) =>
        long.TryParse(request.Query[FstProtocol.ModifiedQuery], CultureInfo.InvariantCulture, out var nanoseconds)
            ? new Instant(nanoseconds)
            : null;
}
