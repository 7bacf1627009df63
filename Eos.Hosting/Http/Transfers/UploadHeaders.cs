using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Reads the length, range, checksum and time headers of an upload.</summary>
internal static class UploadHeaders
{
    /// <summary>
    /// Rejects with EINVAL a partial upload that would replace the whole file: a range of a missing file, or a part
    /// specified in the style of EOS or the resumable upload drafts.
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
            throw Invalid(
                "an upload must start at the first byte of the file; continue it with Content-Range or X-Update-Range"
            );
    }

    /// <summary>
    /// Reads the length, the digest headers and the query options. For the first part of a file, only the checks for
    /// that part apply.
    /// </summary>
    /// <exception cref="EosException">EINVAL: a value is malformed or inconsistent with the others.</exception>
    public static UploadChecks Read(HttpRequest request, Capability capability)
    {
        var (length, sums) = ReadDeclared(request, null);
        var isPart = (long?)length < UpdateRange.Find(request)?.Total;
        return UploadChecks.Read(capability, key => isPart ? "" : request.Query[key].ToString(), sums, length);
    }

    /// <summary>Reads only the headers, and checks them against a size that is known otherwise.</summary>
    public static UploadChecks ReadDeclared(HttpRequest request, ulong? size)
    {
        var length = request.ContentLength;
        var range = UpdateRange.Find(request);
        if (range?.Last + 1 is { } announced)
        {
            if (length is not null && length != announced)
                throw Invalid($"the range has {announced} bytes, but the body has {length}");
            length = announced;
        }
        return new(
            UploadChecks.Agree(size, (ulong?)length),
            length < range?.Total ? BodySums(request) : [.. FileSums(request), .. BodySums(request)]
        );
    }

    /// <summary>Returns the digests that cover only the request body.</summary>
    public static List<Checksum> BodySums(HttpRequest request) =>
        [.. Digests(request, "Content-Digest"), .. request.Headers.ContentMD5.Select(ReadMd5)];

    /// <summary>Returns the digests that may cover the whole file.</summary>
    public static List<Checksum> FileSums(HttpRequest request) =>
        [.. Digests(request, "Digest"), .. Digests(request, "Repr-Digest"), .. OwnCloudSums(request)];

    /// <summary>Returns the requested modification time in <c>eos.mtime</c> format, or an empty string.</summary>
    public static string Modified(HttpRequest request) =>
        request.Headers["X-OC-Mtime"].FirstOrDefault() ?? request.Headers["X-Upload-Mtime"].ToString();

    /// <summary>Confirms to ownCloud clients that the modification time was set.</summary>
    public static void Acknowledge(HttpResponse response)
    {
        if (response.HttpContext.Request.Headers.ContainsKey("X-OC-Mtime"))
            response.Headers["X-OC-MTime"] = "accepted";
    }

    /// <summary>Parses <c>OC-Checksum: SHA1:HEX MD5:HEX</c>.</summary>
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
