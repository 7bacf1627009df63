using System.Globalization;
using Eos.Admin;
using Eos.Gateway;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>What both ports say of a file in the same words: entity tag, digests, time of modification.</summary>
internal static class FileHeaders
{
    /// <summary>
    /// EOS's entity tag: inode and checksum, quoted. A file without a checksum has its time of modification
    /// there, because its bytes may change and it stays the same file.
    /// </summary>
    public static string Tag(FileId file, Checksum checksum, Instant modified)
    {
        var content = checksum.Hex.Length > 0 ? checksum.Hex : modified.ToString();
        return string.Create(CultureInfo.InvariantCulture, $"\"{file.Inode}:{content}\"");
    }

    /// <summary>Null: a directory, which has none.</summary>
    public static string? Tag(GatewayProtocol.Entry entry) =>
        entry.Kind == GatewayProtocol.EntryKind.Directory
            ? null
            : Tag(new FileId(entry.Id), entry.Checksum, entry.Attributes.Times.Modified);

    /// <summary>The stored checksum as ownCloud's clients read it.</summary>
    public static void WriteOwnCloudSum(HttpResponse response)
    {
        if (DigestHeader.Read(response.Headers["Digest"].ToString()) is [var sum, ..])
            response.Headers["OC-Checksum"] =
                $"{DigestHeader.Name(sum.Type).Replace("-", "").ToUpperInvariant()}:{sum.Hex}";
    }

    public static void Write(HttpResponse response, FileId file, Checksum checksum, Instant modified)
    {
        response.Headers.ETag = Tag(file, checksum, modified);
        response.Headers.LastModified = Date(modified);
        response.Headers.XContentTypeOptions = "nosniff"; // no page runs a user's file as its script
        WriteDigests(response, [checksum]);
    }

    public static string Date(Instant moment) => moment.ToDateTimeOffset().ToString("R", CultureInfo.InvariantCulture);

    /// <summary>The algorithms that the client wants the whole file's checksum by.</summary>
    public static IEnumerable<ChecksumType> DigestsWanted(HttpRequest request) =>
        [.. Wanted(request, "Want-Digest").Values, .. Wanted(request, "Want-Repr-Digest").Values];

    /// <summary>The algorithms that the client wants the checksum of the answer's own body by.</summary>
    public static IEnumerable<ChecksumType> ContentDigestsWanted(HttpRequest request) =>
        Wanted(request, "Want-Content-Digest").Values;

    /// <summary><c>Digest</c> always; <c>Repr-Digest</c> if the client wants it.</summary>
    /// <param name="known">Checksums of the whole file, first the one that is stored.</param>
    public static void WriteDigests(HttpResponse response, IReadOnlyList<Checksum> known)
    {
        var wanted = Wanted(response.HttpContext.Request, "Want-Digest");
        var told = known.Where((sum, i) => i == 0 || wanted.Values.Contains(sum.Type));
        Set(response, "Digest", told.Select(DigestHeader.Write));
        WriteFields(response, "Repr-Digest", known);
    }

    /// <summary><c>Content-Digest</c>, if the client wants it.</summary>
    /// <param name="known">Checksums of the answer's body.</param>
    public static void WriteContentDigest(HttpResponse response, IReadOnlyList<Checksum> known) =>
        WriteFields(response, "Content-Digest", known);

    /// <summary>By the client's names for them; if none of the wanted ones is known, the first that is.</summary>
    private static void WriteFields(HttpResponse response, string header, IReadOnlyList<Checksum> known)
    {
        var request = response.HttpContext.Request;
        if (!request.Headers.ContainsKey("Want-" + header))
            return;
        var wanted = Wanted(request, "Want-" + header);
        var fields = wanted
            .Join(known, one => one.Value, sum => sum.Type, (one, sum) => DigestHeader.WriteField(sum, one.Key))
            .ToList();
        Set(response, header, fields.Count > 0 ? fields : known.Take(1).Select(sum => DigestHeader.WriteField(sum)));
    }

    private static IReadOnlyDictionary<string, ChecksumType> Wanted(HttpRequest request, string header) =>
        DigestHeader.ReadWanted(request.Headers[header].ToString());

    private static void Set(HttpResponse response, string header, IEnumerable<string> values)
    {
        var text = string.Join(", ", values.Where(value => value.Length > 0));
        if (text.Length > 0)
            response.Headers[header] = text;
    }
}
