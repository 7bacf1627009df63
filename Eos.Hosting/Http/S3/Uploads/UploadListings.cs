using System.Xml.Linq;
using Eos.Api;
using Eos.Client;
using Eos.Namespace;

namespace Eos.Host.Http;

/// <summary>Handles ListMultipartUploads and ListParts.</summary>
internal static class UploadListings
{
    public static async Task ListUploadsAsync(S3Call call)
    {
        var terms = new KeyListingOptions(call.Request, "max-uploads");
        var (marker, id) = (call.Request.Query("key-marker") ?? "", call.Request.Query("upload-id-marker") ?? "");
        var from = terms.After(marker);
        var all = new List<(string Key, UploadRow? Upload)>();
        var client = call.ClientFor(S3Right.READ);
        await foreach (var page in client.ListUploadsAsync(call.Bucket.At(""), terms.Prefix, call.Cancel))
        {
            // The pages are not in key order, so keep the first rows of all that have arrived.
            var found = page
                .Rows.Where(upload => upload.Key.StartsWith(terms.Prefix, StringComparison.Ordinal))
                .Where(upload =>
                    NameOrder.Instance.Compare(upload.Key, from) >= 0
                    || (upload.Key == marker && id.Length > 0 && string.CompareOrdinal(upload.Id, id) > 0)
                )
                .Select(upload =>
                    terms.CommonPrefix(upload.Key) is { } common
                        ? (Key: common, Upload: null)
                        : (upload.Key, Upload: upload)
                );
            all =
            [
                .. all.Union(found)
                    .OrderBy(row => row.Key, NameOrder.Instance)
                    .ThenBy(row => row.Upload?.Id, StringComparer.Ordinal)
                    .Take(terms.Max + 1),
            ];
        }

        var rows = all.Take(terms.Max).ToList();
        await call.AnswerAsync(
            "ListMultipartUploadsResult",
            new XElement("Bucket", call.Bucket.Name),
            new XElement("MaxUploads", terms.Max),
            terms.Xml(all.Count > rows.Count && rows.Count > 0),
            terms.Key("KeyMarker", marker),
            new XElement("UploadIdMarker", id),
            terms.Key("NextKeyMarker", rows.LastOrDefault().Key),
            S3Xml.Optional("NextUploadIdMarker", rows.LastOrDefault().Upload?.Id),
            rows.Where(row => row.Upload is not null)
                .Select(row => new XElement(
                    "Upload",
                    terms.Key("Key", row.Key),
                    new XElement("UploadId", row.Upload!.Id),
                    Owners(call, row.Upload.Owner.Uid),
                    S3Xml.Date("Initiated", row.Upload.Began)
                )),
            terms.Prefixes(rows.Where(row => row.Upload is null).Select(row => row.Key))
        );
    }

    public static async Task ListPartsAsync(S3Call call)
    {
        var request = call.Request;
        var max = request.Limit("max-parts", KeyListingOptions.MaxRows);
        var after = request.Query("part-number-marker") is null or ""
            ? 0
            : request.Limit("part-number-marker", PartSizes.MaxParts);
        var upload = await OpenUpload.FindAsync(call, new(after + 1, max + 1)) ?? throw S3Error.NoSuchUpload();
        var sum = OpenUpload.ChecksumOf(upload);
        var parts = upload.Parts.Take(max).Select(one => (one.Number, one.Part.File)).ToList();
        await call.AnswerAsync(
            "ListPartsResult",
            new XElement("Bucket", request.Bucket),
            new XElement("Key", request.Key),
            new XElement("UploadId", upload.At.Upload),
            Owners(call, upload.Record.Owner.Uid),
            S3Xml.Optional("ChecksumAlgorithm", sum?.Kind),
            S3Xml.Optional("ChecksumType", sum?.Type),
            new XElement("PartNumberMarker", after),
            new XElement("NextPartNumberMarker", parts.LastOrDefault().Number),
            new XElement("MaxParts", max),
            new XElement("IsTruncated", upload.Parts.Count > max && max > 0),
            parts.Select(part => new XElement(
                "Part",
                new XElement("PartNumber", part.Number),
                S3Xml.Date("LastModified", part.File.Times.Modified),
                new XElement("ETag", ObjectHeaders.QuotedTag(part.File)),
                new XElement("Size", part.File.Content.Size),
                ObjectHeaders.ChecksumOf(part.File)?.Xml
            ))
        );
    }

    private static XElement[] Owners(S3Call call, uint uid) =>
        [call.UserXml("Initiator", uid), call.UserXml("Owner", uid), new("StorageClass", StorageClasses.Standard)];
}
