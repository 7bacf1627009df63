using System.Globalization;
using Eos.Admin;
using Eos.Gateway;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Writes the ETag, digest and Last-Modified headers for both the namespace and data ports.</summary>
internal static class FileHeaders
{
    /// <summary>
    /// Returns the EOS-style ETag: inode and checksum, quoted. Without a checksum, the modification time is used,
    /// because the contents can change while the inode stays the same.
    /// </summary>
    public static string Tag(FileId file, Checksum checksum, Instant modified)
    {
        var content = checksum.Hex.Length > 0 ? checksum.Hex : modified.ToString();
        return string.Create(CultureInfo.InvariantCulture, $"\"{file.Inode}:{content}\"");
    }

    /// <summary>Returns the ETag of a file, or null for a directory.</summary>
    public static string? Tag(GatewayProtocol.Entry entry) =>
        entry.Kind == GatewayProtocol.EntryKind.Directory
            ? null
            : Tag(new FileId(entry.Id), entry.Checksum, entry.Attributes.Times.Modified);

    /// <summary>Sets <c>OC-Checksum</c>, the stored checksum in the format of ownCloud clients.</summary>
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
        response.Headers.XContentTypeOptions = "nosniff"; // No page may run a user's file as a script.
        WriteDigests(response, [checksum]);
    }

    public static string Date(Instant moment) => moment.ToDateTimeOffset().ToString("R", CultureInfo.InvariantCulture);

    /// <summary>Returns the algorithms that the client requests for the whole file's checksum.</summary>
    public static IEnumerable<ChecksumType> DigestsWanted(HttpRequest request) =>
        [.. Wanted(request, "Want-Digest").Values, .. Wanted(request, "Want-Repr-Digest").Values];

    /// <summary>Returns the algorithms that the client requests for the response body's checksum.</summary>
    public static IEnumerable<ChecksumType> ContentDigestsWanted(HttpRequest request) =>
        Wanted(request, "Want-Content-Digest").Values;

    /// <summary>Sets <c>Digest</c>, and <c>Repr-Digest</c> if the client requests it.</summary>
    /// <param name="known">The checksums of the whole file, the stored one first.</param>
    public static void WriteDigests(HttpResponse response, IReadOnlyList<Checksum> known)
    {
        var wanted = Wanted(response.HttpContext.Request, "Want-Digest");
        var told = known.Where((sum, i) => i == 0 || wanted.Values.Contains(sum.Type));
        Set(response, "Digest", told.Select(DigestHeader.Write));
        WriteFields(response, "Repr-Digest", known);
    }

    /// <summary>Sets <c>Content-Digest</c> if the client requests it.</summary>
    /// <param name="known">The checksums of the response body.</param>
    public static void WriteContentDigest(HttpResponse response, IReadOnlyList<Checksum> known) =>
        WriteFields(response, "Content-Digest", known);

    /// <summary>Writes the requested digests under the client's names, or else the first available digest.</summary>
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
