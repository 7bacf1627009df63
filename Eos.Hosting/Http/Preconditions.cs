using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace Eos.Host.Http;

/// <summary>The state of a path that preconditions are evaluated on.</summary>
/// <param name="Tag">The ETag, or null for a directory.</param>
internal sealed record Representation(string? Tag, Instant Modified)
{
    public static Representation Of(GatewayProtocol.Entry entry) =>
        new(FileHeaders.Tag(entry), entry.Attributes.Times.Modified);
}

/// <summary>The result of evaluating a request's preconditions.</summary>
internal enum ConditionOutcome
{
    /// <summary>All conditions are met, so the request is processed.</summary>
    Holds,

    /// <summary>304: the client's copy is current.</summary>
    NotModified,

    /// <summary>412: the request is rejected.</summary>
    Failed,
}

/// <summary>Evaluates conditional requests (RFC 9110, section 13). Downloads handle <c>If-Range</c>.</summary>
internal static class Preconditions
{
    /// <summary>Checks whether the request has preconditions that apply to its method.</summary>
    public static bool ArePresent(HttpRequest request)
    {
        var headers = request.Headers;
        var dates = headers.IfUnmodifiedSince.Count + (IsRead(request) ? headers.IfModifiedSince.Count : 0);
        return headers.IfMatch.Count + headers.IfNoneMatch.Count + dates > 0;
    }

    /// <summary>
    /// Checks the preconditions of a modifying request, if any, and throws ESTALE if they fail. Returns the file that
    /// was checked, which is the only one that the request may then change.
    /// </summary>
    public static async Task<GatewayProtocol.Entry?> CheckAsync(NamespaceCall call)
    {
        if (!ArePresent(call.Request))
            return null;

        // If the path does not exist, If-Match fails and all other conditions hold.
        var entry = HttpMethods.IsDelete(call.Request.Method)
            ? await call.Client.StatStoredAsync(call.Path, call.Cancel)
            : await call.FindAsync(call.Path);
        IsNotModified(call.Http, entry is null ? null : Representation.Of(entry));
        return entry is { Kind: GatewayProtocol.EntryKind.File } ? entry : null;
    }

    /// <summary>Sets status 304 and returns true if the client's copy is current.</summary>
    /// <exception cref="EosException">ESTALE: a precondition failed.</exception>
    /// <param name="current">Null if the path does not exist.</param>
    public static bool IsNotModified(HttpContext http, Representation? current)
    {
        var outcome = Evaluate(http.Request, current);
        if (outcome == ConditionOutcome.Failed)
            throw new EosException(Errno.Stale, "a precondition of the request (If-…) failed");
        if (outcome == ConditionOutcome.NotModified)
            http.Response.StatusCode = StatusCodes.Status304NotModified;
        return outcome == ConditionOutcome.NotModified;
    }

    /// <summary>Evaluates in the order of RFC 9110, section 13.2.2. A malformed ETag list forbids changes.</summary>
    public static ConditionOutcome Evaluate(HttpRequest request, Representation? current)
    {
        var headers = request.Headers;
        if (headers.IfMatch.Count > 0)
        {
            if (MatchesETag(headers.IfMatch, current, isStrong: true) is not true)
                return ConditionOutcome.Failed;
        }
        else if (current is not null && Seconds(headers.IfUnmodifiedSince) < current.Modified.Seconds)
        {
            return ConditionOutcome.Failed;
        }

        if (headers.IfNoneMatch.Count > 0)
        {
            var isKnown = MatchesETag(headers.IfNoneMatch, current, isStrong: false);
            if (IsRead(request))
                return isKnown is true ? ConditionOutcome.NotModified : ConditionOutcome.Holds;
            return isKnown is false ? ConditionOutcome.Holds : ConditionOutcome.Failed;
        }

        // A directory listing may change without its modification time changing.
        if (!IsRead(request) || current is not { Tag: not null })
            return ConditionOutcome.Holds;
        var isOld = Seconds(headers.IfModifiedSince) >= current.Modified.Seconds;
        return isOld ? ConditionOutcome.NotModified : ConditionOutcome.Holds;
    }

    private static bool IsRead(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);

    /// <summary>Checks whether an ETag list matches the entry. Returns null if the list is malformed.</summary>
    private static bool? MatchesETag(StringValues list, Representation? current, bool isStrong)
    {
        if (list == "*")
            return current is not null;
        if (!EntityTagHeaderValue.TryParseList(list, out var tags))
            return null;
        return current?.Tag is { } tag && tags.Any(one => one.Compare(new EntityTagHeaderValue(tag), isStrong));
    }

    /// <summary>Returns a date as Unix seconds, or null if it is missing or malformed.</summary>
    private static long? Seconds(StringValues date) =>
        HeaderUtilities.TryParseDate(date.ToString(), out var moment) ? moment.ToUnixTimeSeconds() : null;
}
