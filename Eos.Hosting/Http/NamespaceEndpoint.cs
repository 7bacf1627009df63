using Eos.Client;
using Eos.Gateway;
using Eos.Host.Callers;
using Eos.Host.XRootD.Commands;
using Eos.Kernel;
using Eos.Scheduling;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>
/// Serves the namespace over HTTP and WebDAV: authenticates the caller and dispatches by method. It takes any path,
/// since only the gateway applies mappings, routes and redirect rules.
/// </summary>
internal sealed class NamespaceEndpoint(
    Func<EosClient> client,
    CallerResolver callers,
    HttpLogins logins,
    ContentsRequests contents,
    ThirdPartyCopies copies,
    ResourceReport report,
    HttpMeter meter,
    ILogger log
)
{
    /// <summary>The EOS query parameter that overrides the path of the URL.</summary>
    private const string LogicalName = "eos.lfn";

    /// <summary>Returns null if the node has no metadata store.</summary>
    public Func<SyncDevices?> Devices { get; init; } = () => null;

    /// <param name="path">The path as decoded by <see cref="RequestPath"/>.</param>
    /// <param name="isDav">Whether the port transfers file contents itself instead of redirecting.</param>
    public async Task RunAsync(HttpContext http, string path, bool isDav)
    {
        using var measured = meter.Begin("mgm", http);
        try
        {
            var target = NextcloudUploads.Serves(path) ? await ServeChunksAsync(http, path) : path;
            if (target is not null)
                await ServeAsync(http, target, isDav);
        }
        catch (RoutedException routed) when (Redirects.FindUrl(http, routed.To) is { } url)
        {
            Redirects.Answer(http, url.AbsoluteUri);
        }
        catch (EosException refusal)
        {
            var text = HttpLogins.Explain(http.Request, refusal);
            await logins.LogUnusedPasswordAsync(http, refusal);
            if (logins.ChallengesFor(http, refusal, isDav) is [_, ..] challenges)
                await ChallengeAsync(http, refusal.Why, text, challenges);
            else
                await WriteErrorAsync(http, refusal.Why, text, StatusOf(refusal, http.Request.Method, isDav));
        }
        catch (HttpStatusException refusal)
        {
            await WriteErrorAsync(http, refusal.Why, refusal.Message, refusal.Status);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            http.Abort(); // The client has disconnected.
        }
    }

    private static bool IsBrowsing(string path) =>
        path.StartsWith($"{NamespaceCall.BrowsePrefix}/", StringComparison.Ordinal);

    private static void RequireReading(HttpContext http)
    {
        if (http.Request.Method is "GET" or "HEAD")
            return;
        HttpFailure.AddHeader(http, "Allow", "GET, HEAD");
        throw new HttpStatusException(
            StatusCodes.Status405MethodNotAllowed,
            Errno.ReadOnly,
            $"{NamespaceCall.BrowsePrefix} serves only GET and HEAD; use the path without it"
        );
    }

    /// <inheritdoc cref="NextcloudUploads.ServeAsync"/>
    private async Task<string?> ServeChunksAsync(HttpContext http, string path)
    {
        contents.RequireTls(http.Request);
        var credentials = await logins.ReadAsync(http) with { HasNoModes = true };
        var call = new NamespaceCall(http, callers.ClientFor(client(), credentials), path, IsDav: true);
        return await new NextcloudUploads(call, credentials.Login).ServeAsync();
    }

    private async Task ServeAsync(HttpContext http, string path, bool isDav)
    {
        var isBrowsing = IsBrowsing(path);
        if (isBrowsing)
        {
            RequireReading(http);
            path = path[NamespaceCall.BrowsePrefix.Length..];
        }

        CheckQuery(http.Request);
        var conditions = IfHeader.Parse(http.Request.Headers["If"].ToString());
        var meant = http.Request.Query[LogicalName].ToString();
        var credentials = await logins.ReadAsync(http);
        var isSync = meant.Length == 0 && SyncRequests.Serves(path);
        var device = isSync && SyncRequests.IsDesktopClient(http.Request) ? FindDevice(credentials) : null;
        credentials = credentials with
        {
            LockIds = conditions.LockIds,
            HasNoModes = device is null, // A device chooses them by its paths.
            IsSyncClient = isSync,
        };
        if (credentials.IsSyncClient)
        {
            SyncLimits.Apply(http, path);
            SyncRequests.Prepare(http);
        }

        var call = new NamespaceCall(
            http,
            callers.ClientFor(client(), credentials),
            meant.Length > 0 ? meant : path,
            isDav
        );
        if (device is not null)
            await new DeviceRequest(call, device, ResolveAndServeAsync).RunAsync();
        else
            await ResolveAndServeAsync(call);

        async Task ResolveAndServeAsync(NamespaceCall call)
        {
            if (meant.Length == 0 && DavTopFolder.Serves(path) && http.Request.Method != "OPTIONS")
                call = await DavTopFolder.ResolveAsync(call);
            call = call with { Path = await UnicodeNames.ResolveAsync(call, call.Path), IsBrowsing = isBrowsing };
            await DavLocks.CheckAsync(call, conditions);
            await DispatchAsync(call);
            if (call.IsSync)
                await SyncRequests.FinishAsync(call);
        }
    }

    /// <summary>Only its own password tells which folders a laptop has, so no other login may sync.</summary>
    private SyncDevice? FindDevice(CallerCredentials credentials) =>
        Devices() is { } devices
            ? devices.Find(credentials.Login)
                ?? throw new EosException(Errno.AccessDenied, "a sync client must log in with its own WebDAV password")
            : null;

    private Task DispatchAsync(NamespaceCall call) =>
        call.Request.Method switch
        {
            _ when call.TopEntries is not null => DavTopFolder.ServeFolderAsync(call),
            "POST" when MacaroonRequests.IsMacaroonRequest(call.Request) => MacaroonRequests.HandleAsync(call),
            "PUT" or "POST" => contents.PutAsync(call),
            "PATCH" => contents.PatchAsync(call),
            "GET" when ChangePages.IsChangesRequest(call.Request) => ChangePages.HandleAsync(call),
            "GET" => GetAsync(call),
            "HEAD" => HeadAsync(call),
            "DELETE" => DeleteAsync(call),
            "MKCOL" => MakeDirectoryAsync(call),
            "OPTIONS" => OptionsAsync(call.Response),
            "PROPFIND" => FindPropertiesAsync(call),
            "PROPPATCH" => DeadProperties.PatchAsync(call),
            "LOCK" => DavLocks.LockAsync(call),
            "UNLOCK" => DavLocks.UnlockAsync(call),
            "COPY" when CopyRequest.IsThirdPartyCopy(call.Request) => copies.RunAsync(call),
            "COPY" => DavTrees.CopyAsync(call),
            "MOVE" => DavTrees.MoveAsync(call),
            var other => throw new EosException(Errno.NotSupported, $"the HTTP method {other} is not supported"),
        };

    /// <summary>Returns the WebDAV-specific status for an error, or null to use that of its errno.</summary>
    private static int? StatusOf(EosException refusal, string method, bool isDav) =>
        (refusal.Why, method) switch
        {
            _ when refusal.Reason == ErrorReason.WebDavLock => StatusCodes.Status423Locked,
            _ when refusal.Reason == ErrorReason.ReadOnlyTree => StatusCodes.Status403Forbidden,
            (Errno.NoEntry, "PUT" or "MKCOL") when isDav => StatusCodes.Status409Conflict,
            _ => null,
        };

    private Task WriteErrorAsync(HttpContext http, Errno why, string text, int? status)
    {
        log.LogDebug("{Method} {Path}: {Text} (errc={Errno})", http.Request.Method, http.Request.Path, text, (int)why);
        return HttpFailure.WriteErrorAsync(http, why, text, status);
    }

    private Task ChallengeAsync(HttpContext http, Errno why, string text, string[] challenges)
    {
        HttpFailure.AddHeader(http, "WWW-Authenticate", challenges);
        return WriteErrorAsync(http, why, text, StatusCodes.Status401Unauthorized);
    }

    private async Task GetAsync(NamespaceCall call)
    {
        try
        {
            if (!call.Path.EndsWith('/'))
            {
                await contents.GetAsync(call);
                return;
            }
        }
        catch (EosException refusal) when (refusal.Why == Errno.IsADirectory)
        {
            log.LogTrace("{Path} is a directory; listing it", call.Path);
        }

        if (DirectoryPages.TryRedirect(call))
            return;
        if (Preconditions.ArePresent(call.Request))
        {
            var directory = await call.Client.StatStoredAsync(call.Name, call.Cancel);
            if (Preconditions.IsNotModified(call.Http, Representation.Of(directory)))
                return;
        }

        await DirectoryPages.ListAsync(call);
    }

    private async Task<GatewayProtocol.Entry> StatAsync(NamespaceCall call, string path) =>
        await report.DescribeAsync(await call.Client.StatStoredAsync(path, call.Cancel), call.Cancel);

    private async Task FindPropertiesAsync(NamespaceCall call) =>
        await PropertyReport.FindAsync(call, await StatAsync(call, call.Name));

    private async Task HeadAsync(NamespaceCall call)
    {
        var entry = await StatAsync(call, call.Path);
        var response = call.Response;
        var modified = entry.Attributes.Times.Modified;
        if (entry.Kind == GatewayProtocol.EntryKind.Directory)
        {
            if (DirectoryPages.TryRedirect(call))
                return;
            response.Headers.LastModified = FileHeaders.Date(modified);
            response.ContentType = DirectoryPages.TypeOf(call);
        }
        else
        {
            FileHeaders.Write(response, new FileId(entry.Id), entry.Checksum, modified);
            FileHeaders.WriteContentDigest(response, [entry.Checksum]);
            response.Headers.AcceptRanges = "bytes";
            var attributes = entry.Attributes.Extended
                ? await DavLocks.AttributesAsync(call, call.Path)
                : GatewayProtocol.NoOptions;
            ContentTypes.Write(call, attributes);
        }

        if (call.IsDav)
            FileHeaders.WriteOwnCloudSum(response);
        if (Preconditions.IsNotModified(call.Http, Representation.Of(entry)))
            return;
        if (entry.Kind != GatewayProtocol.EntryKind.Directory)
            response.ContentLength = (long)entry.Size;
    }

    /// <summary>Deletes a file or directory. Redirecting ports delete recursively only on request.</summary>
    private static async Task DeleteAsync(NamespaceCall call)
    {
        var (client, path) = (call.Client, call.Path);
        var seen = await Preconditions.CheckAsync(call) ?? await SyncRequests.CheckDeletionAsync(call);
        try
        {
            if (seen is { } file)
                await client.RemoveUnchangedAsync(path, file, call.Cancel);
            else
                await client.RemoveAsync(path, cancel: call.Cancel);
        }
        catch (EosException refusal) when (refusal.Why == Errno.IsADirectory && seen is null)
        {
            var takesAll = DavHeaders.Depth(call.Request) is var depth && (depth is null ? call.IsDav : depth > 1);
            await DavTrees.DeleteDirectoryAsync(call, takesAll);
            return;
        }

        call.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private static async Task MakeDirectoryAsync(NamespaceCall call)
    {
        if (call.Http.Features.GetRequiredFeature<IHttpRequestBodyDetectionFeature>().CanHaveBody)
            throw new HttpStatusException(
                StatusCodes.Status415UnsupportedMediaType,
                Errno.Invalid,
                "MKCOL must not have a body"
            );
        var isForNew = call.Request.Headers.IfNoneMatch == "*";
        if (!isForNew)
            await Preconditions.CheckAsync(call);
        try
        {
            await call.Client.MakeDirectoryAsync(call.Path, cancel: call.Cancel);
        }
        catch (EosException there) when (there.Why == Errno.Exists && !isForNew)
        {
            await SyncRequests.RequireDirectoryAsync(call);
            throw new HttpStatusException(StatusCodes.Status405MethodNotAllowed, there.Why, there.Message);
        }

        call.Response.StatusCode = StatusCodes.Status201Created;
    }

    private static Task OptionsAsync(HttpResponse response)
    {
        response.Headers.Allow =
            "OPTIONS, GET, HEAD, PUT, POST, PATCH, DELETE, MKCOL, PROPFIND, PROPPATCH, COPY, MOVE, LOCK, UNLOCK";
        response.Headers["DAV"] = "1, 2";
        response.Headers["MS-Author-Via"] = "DAV";
        return Task.CompletedTask;
    }

    /// <summary>
    /// Rejects option values that are not UTF-8 (EINVAL), since they would be read as the literal text of their
    /// escapes, and options that request encryption (ENOTSUP).
    /// </summary>
    private static void CheckQuery(HttpRequest request)
    {
        foreach (var pair in new QueryStringEnumerable(request.QueryString.Value))
        {
            var key = pair.DecodeName().ToString();
            Encryption.RequireNoOption(key, pair.EncodedValue.ToString());
            if (RequestOptions.IsKey(key) && HttpUrl.Unescape(pair.EncodedValue.ToString()) is null)
                throw new EosException(Errno.Invalid, $"{key}: the value is not UTF-8");
        }
    }
}
