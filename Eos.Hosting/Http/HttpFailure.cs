using System.Globalization;
using Eos.Fst;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace Eos.Host.Http;

/// <summary>
/// Writes errors as HTTP responses: a status for generic clients, the errno in a header, and the message as the body.
/// </summary>
internal static class HttpFailure
{
    /// <summary>
    /// Returns the HTTP status for an errno. ESTALE means that a request's precondition no longer holds.
    /// </summary>
    public static int StatusOf(Errno why) =>
        why switch
        {
            Errno.NoEntry or Errno.NoData => StatusCodes.Status404NotFound,
            Errno.NotPermitted or Errno.AccessDenied or Errno.KeyExpired => StatusCodes.Status403Forbidden,
            Errno.Stale => StatusCodes.Status412PreconditionFailed,
            Errno.Exists or Errno.Busy or Errno.NotEmpty => StatusCodes.Status409Conflict,
            Errno.NotADirectory or Errno.IsADirectory or Errno.CrossDevice => StatusCodes.Status409Conflict,
            Errno.NoSpace or Errno.QuotaExceeded => StatusCodes.Status507InsufficientStorage,
            Errno.Invalid or Errno.BadMessage or Errno.TooBig => StatusCodes.Status400BadRequest,
            Errno.Remote => StatusCodes.Status421MisdirectedRequest,
            Errno.NoMedium => StatusCodes.Status424FailedDependency,
            Errno.NameTooLong => StatusCodes.Status414UriTooLong,
            Errno.FileTooLarge => StatusCodes.Status413PayloadTooLarge,
            Errno.TimedOut => StatusCodes.Status408RequestTimeout,
            Errno.TryAgain or Errno.NoNetwork or Errno.NoDevice or Errno.NetworkUnreachable or Errno.Communication =>
                StatusCodes.Status503ServiceUnavailable,
            Errno.ReadOnly => StatusCodes.Status503ServiceUnavailable,
            Errno.NotSupported or Errno.NotImplemented => StatusCodes.Status501NotImplemented,
            _ => StatusCodes.Status500InternalServerError,
        };

    /// <summary>Sets a header of the coming error response, which clears those that are set directly.</summary>
    public static void AddHeader(HttpContext http, string name, StringValues value)
    {
        if (http.Response.HasStarted)
            return;
        http.Response.OnStarting(() =>
        {
            http.Response.Headers[name] = value;
            return Task.CompletedTask;
        });
    }

    /// <summary>Responds with the bare message, for the data port, whose bodies EosClient displays.</summary>
    public static Task WriteRawErrorAsync(HttpContext http, TransferRefusal error)
    {
        var status = StatusOf(IsGridChecksumMismatch(http.Request, error) ? Errno.Stale : error.Why, http.Request);
        var phrase = HttpMethods.IsHead(http.Request.Method) ? ReasonPhraseOf(error.Text) : null;
        return WriteAsync(http, error, status, error.Text + "\n", phrase);
    }

    /// <inheritdoc cref="WriteRawErrorAsync(HttpContext, TransferRefusal)"/>
    public static Task WriteRawErrorAsync(HttpContext http, Errno why, string text) =>
        WriteRawErrorAsync(http, new TransferRefusal(why, text));

    /// <summary>Responds in the CLI's error format, for the namespace port, whose bodies people read.</summary>
    /// <param name="status">A more specific status than <see cref="StatusOf(Errno)"/>.</param>
    public static Task WriteErrorAsync(HttpContext http, Errno why, string text, int? status = null)
    {
        var body = $"error: {text} (errc={(int)why}) ({why.Text()})\n";
        return WriteAsync(http, new(why, text), status ?? StatusOf(why, http.Request), body, phrase: null);
    }

    /// <summary>
    /// Returns the status, with 412 instead of 409 if a request with If-None-Match fails with EEXIST.
    /// </summary>
    private static int StatusOf(Errno why, HttpRequest request) =>
        StatusOf(why == Errno.Exists && request.Headers.IfNoneMatch.Count > 0 ? Errno.Stale : why);

    /// <summary>Detects a checksum mismatch for grid clients, which send an adler32 digest and expect 412.</summary>
    private static bool IsGridChecksumMismatch(HttpRequest request, TransferRefusal error) =>
        error.Reason == ErrorReason.Adler32Mismatch
        && request.Headers["Repr-Digest"].ToString().Contains("adler32=", StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Converts a message to a reason phrase, since a HEAD response has no body. <c>file check</c> shows it.
    /// </summary>
    private static string ReasonPhraseOf(string text) =>
        string.Concat(text.Select(c => c is >= ' ' and <= '~' ? c : '?'));

    private static async Task WriteAsync(
        HttpContext http,
        TransferRefusal error,
        int status,
        string body,
        string? phrase
    )
    {
        var response = http.Response;
        if (http.RequestAborted.IsCancellationRequested)
            return;
        if (response.HasStarted)
        {
            http.Abort();
            return;
        }

        response.Clear();
        response.StatusCode = status;
        if (phrase is not null)
            http.Features.GetRequiredFeature<IHttpResponseFeature>().ReasonPhrase = phrase;
        response.Headers[FstProtocol.ErrnoHeader] = ((int)error.Why).ToString(CultureInfo.InvariantCulture);
        if (error.Reason != ErrorReason.None)
            response.Headers[FstProtocol.ReasonHeader] = ((int)error.Reason).ToString(CultureInfo.InvariantCulture);
        if (SyncRequests.IsDesktopClient(http.Request)) // It shows this header to its user, but no plain body.
            response.Headers["OC-ErrorString"] = ReasonPhraseOf(error.Text);
        if (error.Failed is { } fs)
            response.Headers[FstProtocol.FailedHeader] = fs.ToString();
        if (response.StatusCode == StatusCodes.Status503ServiceUnavailable)
            response.Headers.RetryAfter = "1";
        response.ContentType = "text/plain; charset=utf-8";
        if (!HttpMethods.IsHead(http.Request.Method))
            await response.WriteAsync(body, http.RequestAborted);
    }
}
