using System.Xml.Linq;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Handles GetObject, HeadObject and GetObjectAttributes.</summary>
internal static class ObjectReads
{
    public static Task GetAsync(S3Call call) =>
        RetryIfReplacedAsync(call, async _ =>
            await AnswerAsync(call, await FoundObject.FindAsync(call, S3Right.READ, SendsBytes(call)))
        );

    /// <summary>Retries a request if the object that it reads is replaced before the response starts.</summary>
    public static async Task RetryIfReplacedAsync(S3Call call, Func<S3Call, Task> read)
    {
        var originalHeaders = call.Response.Headers.ToList();
        var attempts = 0;

        // Retry an I/O error once: the replica of a just-replaced object may be gone. A disk fault persists.
        await Conflicts.RetryAsync(
            async () =>
            {
                if (attempts++ > 0)
                {
                    call.Response.Clear();
                    originalHeaders.ForEach(call.Response.Headers.Add);
                }

                await read(call);
                return true;
            },
            error =>
                !call.Response.HasStarted
                && (error.Why == Errno.Stale || (error.Why == Errno.InputOutput && attempts == 1))
        );
    }

    public static async Task GetAttributesAsync(S3Call call)
    {
        var wanted = (
            call.Request.Header("x-amz-object-attributes")
            ?? throw S3Error.Request("x-amz-object-attributes is missing")
        ).Split(',', StringSplitOptions.TrimEntries);
        var file = (await FoundObject.FindAsync(call, S3Right.READ)).File;
        call.SetHeader("Last-Modified", FileHeaders.Date(file.Times.Modified));
        call.SetHeader(ObjectHeaders.VersionHeader, ObjectHeaders.VersionOf(call.Bucket, file));
        await call.AnswerAsync(
            "GetObjectAttributesResponse",
            wanted
                .Distinct()
                .Select(name =>
                    name switch
                    {
                        "ETag" => new XElement(name, ObjectHeaders.Tag(file)),
                        "ObjectSize" => new XElement(name, file.Content.Size),
                        "StorageClass" => new XElement(name, StorageClasses.Of(file)),
                        "Checksum" => ObjectHeaders.ChecksumOf(file) is { } sum
                            ? new XElement(name, sum.Xml, new XElement("ChecksumType", sum.Type))
                            : null,
                        "ObjectParts" => PartsXml(call.Request, file),
                        _ => throw S3Error.Argument($"'{name}' is not a valid object attribute"),
                    }
                )
        );
    }

    /// <summary>Checks for an unconditional GET. Others open the file later, since an open counts as a read.</summary>
    private static bool SendsBytes(S3Call call) =>
        HttpMethods.IsGet(call.Request.Method)
        && !call.Request.Headers.Keys.Any(name => name.StartsWith("if-", StringComparison.Ordinal));

    private static async Task AnswerAsync(S3Call call, FoundObject found)
    {
        var (request, response) = (call.Request, call.Response);
        var isKnown = ObjectConditions.Of(request).IsNotModified(found.File);
        ObjectHeaders.Write(call, found.File);
        if (request.Version.Length == 0)
            ObjectHeaders.WriteExpiry(call, request.Key, found.File);
        if (isKnown)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        foreach (var name in ObjectHeaders.Standard.Where(name => request.Has($"response-{name}")))
            call.SetHeader(
                name,
                call.Uid is null
                    ? throw S3Error.Request("only signed requests may override response headers")
                    : ObjectHeaders.Encode(name, request.Query($"response-{name}")!)
            );
        // Sandbox pages, since all ports of a host share the console's cookie. PDF viewers need no sandbox.
        if (response.ContentType != "application/pdf")
            response.Headers.ContentSecurityPolicy = "sandbox allow-scripts allow-forms allow-popups allow-downloads";
        var span = request.Has("partNumber") ? PartOf(call, found) : RangeOf(request, found);
        if (
            span is null
            && string.Equals(request.Header("x-amz-checksum-mode"), "ENABLED", StringComparison.OrdinalIgnoreCase)
        )
            ObjectHeaders.ChecksumOf(found.File)?.AddTo(call);
        response.ContentLength = span?.Length ?? found.Size;
        if (span is { Length: > 0 } part)
        {
            response.StatusCode = StatusCodes.Status206PartialContent;
            response.Headers.ContentRange = $"bytes {part.First}-{part.Last}/{found.Size}";
        }

        if (HttpMethods.IsHead(request.Method) || response.ContentLength == 0)
            return;
        call.RequireTls();
        await found.SendAsync(call, span);
    }

    /// <summary>Returns the range, or null for the whole object (also for multiple ranges, as AWS does).</summary>
    private static ByteSpan? RangeOf(S3Request request, FoundObject found)
    {
        var header = request.Header("range");
        if (
            header?.Contains(',') != false
            || (request.Header("if-range") is { } tag && tag != ObjectHeaders.QuotedTag(found.File))
        )
            return null;
        return ByteRanges.Parse(header, found.Size) switch
        {
            null => null,
            [var one] => one,
            _ => throw new S3Error(416, "InvalidRange", "the range is outside the object")
            {
                Headers = [("Content-Range", $"bytes */{found.Size}")],
            },
        };
    }

    private static ByteSpan? PartOf(S3Call call, FoundObject found)
    {
        if (call.Request.Header("range") is not null)
            throw S3Error.Request("Range and partNumber cannot be combined");
        var index = Multipart.PartNumberOf(call.Request) - 1;
        var sizes = PartSizes.Of(found.File);
        if (index >= Math.Max(1, sizes.Count))
            throw new S3Error(400, "InvalidPart", "the object has no such part");
        if (sizes.Count == 0)
            return null;
        call.SetHeader("x-amz-mp-parts-count", $"{sizes.Count}");
        ObjectHeaders.PartChecksumOf(found.File, index)?.AddTo(call);
        return new ByteSpan(sizes.Take(index).Sum(), sizes[index]);
    }

    private static XElement? PartsXml(S3Request request, FileRecord file)
    {
        var sizes = PartSizes.Of(file);
        if (sizes.Count == 0)
            return null;
        var (after, max) = (
            Limit("x-amz-part-number-marker", 0, sizes.Count),
            Limit("x-amz-max-parts", KeyListingOptions.MaxRows, KeyListingOptions.MaxRows)
        );
        var end = Math.Min(sizes.Count, after + max);
        return new XElement(
            "ObjectParts",
            new XElement("PartsCount", sizes.Count),
            new XElement("PartNumberMarker", after),
            new XElement("NextPartNumberMarker", end),
            new XElement("MaxParts", max),
            new XElement("IsTruncated", end < sizes.Count),
            Enumerable
                .Range(after, end - after)
                .Select(index => new XElement(
                    "Part",
                    new XElement("PartNumber", index + 1),
                    new XElement("Size", sizes[index]),
                    ObjectHeaders.PartChecksumOf(file, index)?.Xml
                ))
        );

        int Limit(string header, int defaultValue, int top) =>
            (int)Math.Min(S3Request.ParseNumber(request.Header(header), header) ?? defaultValue, top);
    }
}
