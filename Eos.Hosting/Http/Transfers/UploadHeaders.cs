using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>What the headers of an upload say of its bytes.</summary>
internal static class UploadHeaders
{
    /// <summary>
    /// Refused with EINVAL: a request that brings a part of a file which is not there, or names it in the way of
    /// EOS or the drafts of resumable uploads. The file would be replaced by that part.
    /// </summary>
    public static void CheckIsWhole(HttpRequest request)
    {
        var headers = request.Headers;
        var isPart =
            UpdateRange.Find(request) is { First: not 0 }
            || headers.ContainsKey(ChunkedUploads.Header)
            || headers.ContainsKey("X-Upload-Range")
            || headers["Upload-Complete"] == "?0"
            || headers["Upload-Incomplete"] == "?1";
        if (isPart)
            throw Invalid("a file begins with its first byte, and goes on by Content-Range or X-Update-Range");
    }

    /// <summary>
    /// Reads the length, the digests of the header, and the options in the query. Of the first part of a file, only
    /// what is said of that part counts.
    /// </summary>
    /// <exception cref="EosException">EINVAL: something is malformed, or does not fit the rest.</exception>
    public static UploadChecks Read(HttpRequest request, Capability capability)
    {
        var length = request.ContentLength;
        var range = UpdateRange.Find(request);
        if (range?.Last + 1 is { } announced)
        {
            if (length is not null && length != announced)
                throw Invalid($"the range has {announced} bytes, the body {length}");
            length = announced;
        }
        return length < range?.Total
            ? UploadChecks.Read(capability, _ => "", BodySums(request), (ulong?)length)
            : UploadChecks.Read(
                capability,
                key => request.Query[key].ToString(),
                [.. FileSums(request), .. BodySums(request)],
                (ulong?)length
            );
    }

    /// <summary>The digests that are of the body, whatever part of the file that is.</summary>
    public static List<Checksum> BodySums(HttpRequest request) =>
        [.. Digests(request, "Content-Digest"), .. request.Headers.ContentMD5.Select(ReadMd5)];

    /// <summary>The digests that may be of more than the body.</summary>
    public static List<Checksum> FileSums(HttpRequest request) =>
        [.. Digests(request, "Digest"), .. Digests(request, "Repr-Digest"), .. OwnCloudSums(request)];

    /// <summary>The time of modification that the client wants, as `eos.mtime` takes it. Empty: none.</summary>
    public static string Modified(HttpRequest request) =>
        request.Headers["X-OC-Mtime"].FirstOrDefault() ?? request.Headers["X-Upload-Mtime"].ToString();

    /// <summary>Tells ownCloud's clients that the time was set.</summary>
    public static void Acknowledge(HttpResponse response)
    {
        if (response.HttpContext.Request.Headers.ContainsKey("X-OC-Mtime"))
            response.Headers["X-OC-MTime"] = "accepted";
    }

    /// <summary>`OC-Checksum: SHA1:HEX MD5:HEX`.</summary>
    private static IReadOnlyList<Checksum> OwnCloudSums(HttpRequest request) =>
        request.Headers["OC-Checksum"].ToString() is var value
        && DigestHeader.Read(value.Replace(':', '=').Replace(' ', ',')) is { } sums
            ? sums
            : throw Invalid($"malformed OC-Checksum header '{value}'");

    private static IEnumerable<Checksum> Digests(HttpRequest request, string header) =>
        request
            .Headers[header]
            .SelectMany(value =>
                DigestHeader.Read(value ?? "") ?? throw Invalid($"malformed {header} header '{value}'")
            );

    private static Checksum ReadMd5(string? text) =>
        new(
            ChecksumType.Md5,
            DigestHeader.Value(ChecksumType.Md5, text ?? "") ?? throw Invalid($"malformed Content-MD5 header '{text}'")
        );

    private static EosException Invalid(string text) => new(Errno.Invalid, text);
}
