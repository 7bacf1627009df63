using System.Globalization;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Eos.Host.Http;

/// <summary>Serves GET and HEAD at the data port, for whole files and ranges.</summary>
/// <remarks>
/// An error after the first byte is sent aborts the connection, so the client sees a body shorter than its
/// Content-Length.
/// </remarks>
internal sealed class DownloadEndpoint(DataServer server, IClock clock)
{
    /// <summary>Returns the error to send, or null if the response has been sent.</summary>
    /// <param name="alone">Whether to read only the local replica, without failing over to another.</param>
    public async Task<TransferRefusal?> RunAsync(HttpContext http, Admission from, bool alone)
    {
        var opened = await server.OpenReadAsync(from, alone, http.RequestAborted);
        if (opened.Refusal is not null)
            return opened.Refusal;
        await using var file = opened.Value!;
        if (
            alone
            && HttpMethods.IsHead(http.Request.Method)
            && await from.Lane.Express.RunAsync(() => from.Gate.Disk.DescribeItem(file.Record.File)) is { } item
        )
            http.Response.Headers[FstProtocol.ItemHeader] = item;
        if (
            alone
            && http.Request.Headers.Range.Count == 0
            && file.Record.Blocks?.Holes is { Runs.IsEmpty: false } holes
        )
            http.Response.Headers[PeerPort.HolesHeader] = holes.ToText();
        return await AnswerAsync(http, file);
    }

    /// <summary>Responds to the queries of a reader whose file has changed. Returns false for other requests.</summary>
    public async Task<bool> TryDescribeVersionAsync(HttpContext http, Admission from)
    {
        var headers = http.Response.Headers;
        if (Digits.Parse<uint>(http.Request.Query[Client.Transfer.ExtendsQuery]) is { } older)
        {
            if (await VersionSearch.ExtendsAsync(server.Dependencies.Peers, from, older, http.RequestAborted))
                headers[Client.Transfer.ExtendsHeader] = older.ToString(CultureInfo.InvariantCulture);
            return true;
        }

        if (!http.Request.Query.ContainsKey(PeerPort.RecordQuery))
            return false;
        if (await VersionSearch.DescribeAsync(from, http.RequestAborted) is { } record)
            headers[PeerPort.RecordHeader] = Convert.ToBase64String(ReplicaRecordWire.Write(record));
        return true;
    }

    private async Task<TransferRefusal?> AnswerAsync(HttpContext http, FileReader file)
    {
        var request = http.Request;
        var response = http.Response;
        var record = file.Record;
        var tag = FileHeaders.Tag(record.File, record.Checksum, record.Modified);
        FileHeaders.Write(response, record.File, record.Checksum, record.Modified);
        if (record.Stripe is { } stripe)
            response.Headers[FstProtocol.StripeHeader] = stripe.Index.ToString(CultureInfo.InvariantCulture);
        if (record.Generation > 0)
            response.Headers[Client.Transfer.GenerationHeader] = record.Generation.ToString(
                CultureInfo.InvariantCulture
            );
        response.Headers.AcceptRanges = "bytes";
        ContentTypes.WriteFromQuery(http);
        if (Preconditions.IsNotModified(http, new Representation(tag, record.Modified)))
            return null;
        if (HttpMethods.IsHead(request.Method)) // Ranges apply only to GET (RFC 9110, 14.2).
        {
            response.ContentLength = file.Length;
            FileHeaders.WriteContentDigest(response, [record.Checksum]);
            return null;
        }

        var isCurrent = IsCurrent(request.Headers.IfRange.ToString(), tag, record);
        var range = isCurrent ? request.Headers.Range.ToString() : null;
        var parts = ByteRanges.Parse(range, file.Length);
        if (ByteRanges.AreTooMany(range))
            await RejectRangeAsync(response, file, $"a request may have at most {ByteRanges.MaxParts} ranges");
        else if (parts is { Count: 0 })
            await RejectRangeAsync(response, file, ""); // Content-Range gives the file length.
        else
            return await SendPartsOrWholeAsync(http, file, parts);
        return null;
    }

    private static Task RejectRangeAsync(HttpResponse response, FileReader file, string text)
    {
        response.StatusCode = StatusCodes.Status416RangeNotSatisfiable;
        response.Headers.ContentRange = $"bytes */{file.Length}";
        response.Headers.Remove(HeaderNames.ContentEncoding);
        if (text.Length == 0)
        {
            response.ContentLength = 0;
            return Task.CompletedTask;
        }
        response.ContentType = "text/plain; charset=utf-8";
        return response.WriteAsync(text + "\n", response.HttpContext.RequestAborted);
    }

    /// <param name="parts">The ranges to send, or null for the whole file.</param>
    private static async Task<TransferRefusal?> SendPartsOrWholeAsync(
        HttpContext http,
        FileReader file,
        IReadOnlyList<ByteSpan>? parts
    )
    {
        if (parts is not null && file.ChecksBlocks && !FileHeaders.DigestsWanted(http.Request).Any())
            return await SendPartsAsync(http, file, parts);

        var response = http.Response;
        var wanted = FileHeaders.DigestsWanted(http.Request).Concat(FileHeaders.ContentDigestsWanted(http.Request));
        var verified = await file.VerifyAsync(wanted, http.RequestAborted);
        if (verified.Refusal is not null)
            return verified.Refusal;
        if (verified.Value is { } known)
            FileHeaders.WriteDigests(response, known);
        if (parts is not null)
            return await SendPartsAsync(http, file, parts);

        response.ContentLength = file.Length;
        FileHeaders.WriteContentDigest(response, verified.Value ?? [file.Record.Checksum]);
        return await file.SendAsync(response.BodyWriter, http.RequestAborted);
    }

    private static Task<TransferRefusal?> SendPartsAsync(
        HttpContext http,
        FileReader file,
        IReadOnlyList<ByteSpan> parts
    ) => parts is [var one] ? SendPartAsync(http, file, one) : new MultipartRanges(http, file).SendAsync(parts);

    private static async Task<TransferRefusal?> SendPartAsync(HttpContext http, FileReader file, ByteSpan part)
    {
        var response = http.Response;
        response.StatusCode = StatusCodes.Status206PartialContent;
        response.Headers.ContentRange = ByteRanges.ContentRange(part, file.Length);
        response.ContentLength = part.Length;
        var wanted = FileHeaders.ContentDigestsWanted(http.Request).ToList();
        var sums = await file.SumAsync(part, wanted, http.RequestAborted);
        if (sums.Refusal is not null)
            return sums.Refusal;
        if (sums.Value is { Count: > 0 } known)
            FileHeaders.WriteContentDigest(response, known);
        return await file.SendAsync(part, response.BodyWriter, http.RequestAborted);
    }

    /// <summary>
    /// Checks whether If-Range is absent or matches, so that ranges apply. A date identifies a version only after its
    /// second has passed (RFC 9110, section 8.8.2.2).
    /// </summary>
    private bool IsCurrent(string ifRange, string tag, ReplicaRecord record)
    {
        if (ifRange.Length == 0 || ifRange == tag)
            return true;
        return ifRange == FileHeaders.Date(record.Modified) && record.Modified.Seconds < clock.Now.Seconds;
    }
}
