using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace Eos.Host.Http;

/// <summary>What is at a path when a condition is judged.</summary>
/// <param name="Tag">Null: a directory, which has none.</param>
internal sealed record Representation(string? Tag, Instant Modified)
{
    public static Representation Of(GatewayProtocol.Entry entry) =>
        new(FileHeaders.Tag(entry), entry.Attributes.Times.Modified);
}

/// <summary>What becomes of a request with conditions.</summary>
internal enum ConditionOutcome
{
    /// <summary>It is carried out.</summary>
    Holds,

    /// <summary>304: the client has it already.</summary>
    NotModified,

    /// <summary>412: nothing happens.</summary>
    Failed,
}

/// <summary>Conditional requests: RFC 9110, section 13. <c>If-Range</c> is the affair of downloads.</summary>
internal static class Preconditions
{
    /// <summary>Whether the request has conditions that count for its method.</summary>
    public static bool AreAsked(HttpRequest request)
    {
        var headers = request.Headers;
        var dates = headers.IfUnmodifiedSince.Count + (IsRead(request) ? headers.IfModifiedSince.Count : 0);
        return headers.IfMatch.Count + headers.IfNoneMatch.Count + dates > 0;
    }

    /// <summary>
    /// Judges the conditions of a request for a change, if it has any, by what is at the path: ESTALE if they do not
    /// hold. What is returned is the file that they were judged by, which alone may then be changed.
    /// </summary>
    public static async Task<FileId?> CheckAsync(NamespaceCall call)
    {
        if (!AreAsked(call.Request))
            return null;

        // without anything there If-Match fails and all others hold
        var entry = HttpMethods.IsDelete(call.Request.Method)
            ? await call.Client.StatStoredAsync(call.Path, call.Cancel)
            : await call.FindAsync(call.Path);
        IsNotModified(call.Http, entry is null ? null : Representation.Of(entry));
        return entry is { Kind: GatewayProtocol.EntryKind.File } ? new FileId(entry.Id) : null;
    }

    /// <summary>True: the client has it already, and 304 is the answer.</summary>
    /// <exception cref="EosException">ESTALE: a condition does not hold.</exception>
    /// <param name="current">Null: there is nothing.</param>
    public static bool IsNotModified(HttpContext http, Representation? current)
    {
        var outcome = Judge(http.Request, current);
        if (outcome == ConditionOutcome.Failed)
            throw new EosException(Errno.Stale, "a condition of the request (If-…) does not hold");
        if (outcome == ConditionOutcome.NotModified)
            http.Response.StatusCode = StatusCodes.Status304NotModified;
        return outcome == ConditionOutcome.NotModified;
    }

    /// <summary>In the order of RFC 9110, section 13.2.2. A list that can't be read lets nothing be changed.</summary>
    public static ConditionOutcome Judge(HttpRequest request, Representation? current)
    {
        var headers = request.Headers;
        if (headers.IfMatch.Count > 0)
        {
            if (IsNamed(headers.IfMatch, current, isStrong: true) is not true)
                return ConditionOutcome.Failed;
        }
        else if (current is not null && Seconds(headers.IfUnmodifiedSince) < current.Modified.Seconds)
        {
            return ConditionOutcome.Failed;
        }

        if (headers.IfNoneMatch.Count > 0)
        {
            var isKnown = IsNamed(headers.IfNoneMatch, current, isStrong: false);
            if (IsRead(request))
                return isKnown is true ? ConditionOutcome.NotModified : ConditionOutcome.Holds;
            return isKnown is false ? ConditionOutcome.Holds : ConditionOutcome.Failed;
        }

        // the list of a directory may change without its time
        if (!IsRead(request) || current is not { Tag: not null })
            return ConditionOutcome.Holds;
        var isOld = Seconds(headers.IfModifiedSince) >= current.Modified.Seconds;
        return isOld ? ConditionOutcome.NotModified : ConditionOutcome.Holds;
    }

    private static bool IsRead(HttpRequest request) =>
        HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);

    /// <summary>Whether a list of entity tags names what is there; null: it can't be read.</summary>
    private static bool? IsNamed(StringValues list, Representation? current, bool isStrong)
    {
        if (list == "*")
            return current is not null;
        if (!EntityTagHeaderValue.TryParseList(list, out var tags))
            return null;
        return current?.Tag is { } tag && tags.Any(one => one.Compare(new EntityTagHeaderValue(tag), isStrong));
    }

    /// <summary>Null: there is no date, or none that can be read.</summary>
    private static long? Seconds(StringValues date) =>
        HeaderUtilities.TryParseDate(date.ToString(), out var moment) ? moment.ToUnixTimeSeconds() : null;
}
