using Eos.Kernel;
using Eos.Namespace;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>Parses the WebDAV headers of RFC 4918, section 10. A malformed header fails with EINVAL.</summary>
internal static class DavHeaders
{
    public const int Infinity = int.MaxValue;

    private const string TokenScheme = "opaquelocktoken:";

    /// <summary>Returns 0, 1 or <see cref="Infinity"/>, or null if the header is missing.</summary>
    public static int? Depth(HttpRequest request) =>
        request.Headers["Depth"].ToString().ToLowerInvariant() switch
        {
            "" => null,
            "0" => 0,
            "1" => 1,
            "infinity" => Infinity,
            _ => throw Invalid("Depth must be 0, 1 or infinity"),
        };

    public static bool Overwrites(HttpRequest request) =>
        request.Headers["Overwrite"].ToString().ToUpperInvariant() switch
        {
            "" or "T" => true,
            "F" => false,
            _ => throw Invalid("Overwrite must be T or F"),
        };

    /// <summary>Returns the path in <c>Destination</c>, without a trailing slash.</summary>
    public static string Destination(HttpRequest request)
    {
        var text = request.Headers["Destination"].ToString();
        if (text.Length == 0)
            throw Invalid("Destination must be a URL or an absolute path");
        if (IsForOtherServer(request))
            throw new EosException(
                Errno.NotSupported,
                "moving to another server is not supported: copy, then delete the source"
            );
        return NamespaceCall.TrimTrailingSlash(
            RequestPath.Of(text) ?? throw Invalid($"Destination: {RequestPath.InvalidPathMessage}")
        );
    }

    public static bool IsForOtherServer(HttpRequest request) =>
        request.Headers["Destination"].ToString() is [not '/', ..] text && !IsThisServer(text, request);

    /// <summary>Returns the duration to grant for a lock, in seconds.</summary>
    public static int LockTimeoutSeconds(HttpRequest request)
    {
        const string unit = "Second-";
        var first = request.Headers["Timeout"].ToString().Split(',')[0].Trim();
        return
            first.StartsWith(unit, StringComparison.OrdinalIgnoreCase)
            && Digits.TryParse(first.AsSpan(unit.Length), out int seconds)
            ? Math.Clamp(seconds, 1, WriteLock.MaxSeconds)
            : WriteLock.MaxSeconds;
    }

    public static string TokenOf(WriteLock held) => TokenScheme + held.Id;

    /// <summary>Returns the id in a lock token (angle brackets are optional), or null for a foreign token.</summary>
    public static string? LockIdOf(string token) =>
        token.Trim('<', '>') is var bare
        && bare.StartsWith(TokenScheme, StringComparison.Ordinal)
        && Guid.TryParseExact(bare.AsSpan(TokenScheme.Length), "D", out var id)
            ? $"{id}"
            : null;

    /// <summary>Checks whether a URL names this server. A TLS proxy changes the scheme and default port.</summary>
    private static bool IsThisServer(string text, HttpRequest request) =>
        Uri.TryCreate(text, UriKind.Absolute, out var url)
            ? url.Host.Equals(request.Host.Host, StringComparison.OrdinalIgnoreCase)
                && (url.Port == request.Host.Port || (url.IsDefaultPort && request.Host.Port is null))
            : throw Invalid("Destination must be a URL or an absolute path");

    private static EosException Invalid(string text) => new(Errno.Invalid, text);
}
