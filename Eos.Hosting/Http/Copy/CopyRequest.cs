using System.Collections.Frozen;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>The headers of a third-party COPY.</summary>
/// <param name="IsPull">Whether the remote server is the source.</param>
/// <param name="Remote">The remote URL. Its query may hold a token, so keep it out of logs and errors.</param>
/// <param name="ForwardedHeaders">
/// Each <c>TransferHeaderName</c> as <c>Name</c>, to be sent only to the remote server.
/// </param>
/// <param name="Checksums">The checksums that the client expects.</param>
/// <param name="RequiresChecksum">Whether the copy fails if the remote server reports no checksum.</param>
internal sealed record CopyRequest(
    bool IsPull,
    Uri Remote,
    IReadOnlyList<(string Name, string Value)> ForwardedHeaders,
    bool Overwrites,
    IReadOnlyList<Checksum> Checksums,
    bool RequiresChecksum
)
{
    private const string Prefix = "TransferHeader";
    private const int MaxForwardedHeaders = 32;

    /// <summary>Headers that are never forwarded, because they would change a request's meaning or target.</summary>
    private static readonly FrozenSet<string> BlockedHeaders = FrozenSet.Create(
        StringComparer.OrdinalIgnoreCase,
        "",
        "Connection",
        "Content-Length",
        "Content-Range",
        "Expect",
        "Host",
        "Range",
        "TE",
        "Transfer-Encoding",
        "Upgrade"
    );

    /// <summary>Checks for a third-party COPY. Grid clients expect markers even if both files are local.</summary>
    public static bool IsThirdPartyCopy(HttpRequest request) =>
        request.Headers.Keys.Any(name => IsTransferHeader(name) || Is(name, "Source") || Is(name, "Credential"))
        || DavHeaders.IsForOtherServer(request);

    /// <summary>Parses the headers. Fails with EINVAL if one is invalid.</summary>
    public static CopyRequest Read(HttpRequest request)
    {
        var headers = request.Headers;
        var isPull = headers.ContainsKey("Source");
        if (isPull == headers.ContainsKey("Destination"))
            throw Invalid("COPY needs either Source or Destination, but not both");
        if (headers["Credential"].ToString() is not ("" or "none"))
            throw Invalid("Credential must be 'none': give the other server's token in TransferHeaderAuthorization");
        var name = isPull ? "Source" : "Destination";
        var remote = ReadUrl(headers[name].ToString())
            ?? throw Invalid($"{name} must be a URL with http, https, dav or davs, and without a password");
        var needsSum = headers["RequireChecksumVerification"].ToString().ToLowerInvariant() switch
        {
            "true" => true,
            "" or "false" => false,
            _ => throw Invalid("RequireChecksumVerification must be true or false"),
        };
        var overwrites = DavHeaders.Overwrites(request);
        return new CopyRequest(
            isPull,
            remote,
            ReadForwardedHeaders(headers),
            overwrites,
            UploadHeaders.FileSums(request),
            needsSum
        );
    }

    private static Uri? ReadUrl(string text)
    {
        if (text.Split("://", 2) is not [var scheme, var rest])
            return null;
        var meant = scheme.ToLowerInvariant() switch
        {
            "dav" or "s3" => "http",
            "davs" or "s3s" => "https",
            var other => other,
        };
        return RemoteUrl.Parse($"{meant}://{rest}");
    }

    private static List<(string Name, string Value)> ReadForwardedHeaders(IHeaderDictionary headers)
    {
        var all = (
            from header in headers
            where IsTransferHeader(header.Key)
            from value in header.Value
            select (Name: header.Key[Prefix.Length..], Value: value ?? "")
        ).ToList();
        if (all.Count > MaxForwardedHeaders)
            throw Invalid($"more than {MaxForwardedHeaders} headers begin with {Prefix}");
        foreach (var (name, value) in all)
        {
            if (BlockedHeaders.Contains(name) || value.Any(sign => sign is < ' ' or > '~'))
                throw Invalid($"{Prefix}{name} can't be sent to another server");
        }
        return all;
    }

    private static bool IsTransferHeader(string name) => name.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase);

    private static bool Is(string name, string other) => name.Equals(other, StringComparison.OrdinalIgnoreCase);

    private static EosException Invalid(string text) => new(Errno.Invalid, text);
}
