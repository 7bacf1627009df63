using Eos.Api;
using Eos.Client;
using Eos.Host.Http;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Net.Http.Headers;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Hosting;

/// <summary>Serves files for <see cref="EosEndpointExtensions.MapEosFiles"/>.</summary>
internal sealed class FileEndpoint(ServedDirectory directory, ILogger log)
{
    /// <summary>The response headers that describe one version of a file.</summary>
    private static readonly string[] VersionHeaders =
    [
        HeaderNames.ContentEncoding,
        HeaderNames.ContentLength,
        HeaderNames.ContentRange,
        HeaderNames.ContentType,
        HeaderNames.ETag,
        HeaderNames.LastModified,
    ];

    public async Task ServeAsync(HttpContext http, string subpath)
    {
        try
        {
            // If the file is replaced before its first byte has been sent, the new version is sent instead.
            var isFound = await Conflicts.RetryAsync(
                () => SendAsync(http, subpath),
                error => error.Why == Errno.Stale && !http.Response.HasStarted
            );
            if (!isFound)
                http.Response.StatusCode = StatusCodes.Status404NotFound;
        }
        catch (EosException error) when (IsUnavailable(error) && !http.Response.HasStarted)
        {
            log.LogWarning("Eos: {Problem}", error.Message);
            http.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        }
    }

    /// <summary>Returns false, and sends nothing, if there is no such file.</summary>
    private async Task<bool> SendAsync(HttpContext http, string subpath)
    {
        if (await directory.FindAsync(subpath, http.RequestAborted) is not { Entry.Kind: EntryKind.File } file)
            return false;
        if (await directory.OpenAsync(file, http.RequestAborted) is not { } version)
            return false;

        var type = ContentTypes.StoredOrGuessed(subpath, version.Opened.ContentType);
        var headers = http.Response.Headers;
        headers.XContentTypeOptions = "nosniff";

        // A browser must not run an uploaded page as part of the site. PDF viewers do not start in a sandbox.
        if (type != "application/pdf" && !HasSandbox(headers.ContentSecurityPolicy.ToString()))
            headers.Append(HeaderNames.ContentSecurityPolicy, "sandbox");
        if (ObjectAttributes.IsHeaderValue(version.Opened.ContentEncoding))
            headers.ContentEncoding = version.Opened.ContentEncoding;

        var result = Results.Stream(
            version.CreateStream(),
            type,
            lastModified: file.Entry.Attributes.Times.Modified.ToDateTimeOffset(),
            entityTag: new EntityTagHeaderValue(FileHeaders.Tag(file.Entry)),
            enableRangeProcessing: true
        );
        try
        {
            await result.ExecuteAsync(http);
            return true;
        }
        catch (EosException) when (!http.Response.HasStarted)
        {
            http.Response.StatusCode = StatusCodes.Status200OK;
            foreach (var name in VersionHeaders)
                headers.Remove(name);
            throw;
        }
    }

    private static bool HasSandbox(string policies) =>
        policies
            .Split([';', ','], StringSplitOptions.TrimEntries)
            .Any(directive => directive.Split(' ')[0].Equals("sandbox", StringComparison.OrdinalIgnoreCase));

    private static bool IsUnavailable(EosException error) =>
        error.Why
            is Errno.NoNetwork
                or Errno.NetworkUnreachable
                or Errno.Communication
                or Errno.TimedOut
                or Errno.TryAgain
                or Errno.NoMedium
                or Errno.Stale;
}
