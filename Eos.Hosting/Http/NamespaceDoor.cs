using System.Collections.Immutable;
using System.Globalization;
using System.IO.Pipelines;
using System.Net;
using System.Text;
using System.Text.Json;
using Eos.Client;
using Eos.Gateway;
using Eos.Host.Callers;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.Logging;

namespace Eos.Host.Http;

/// <summary>
/// The namespace port: `/eos/…` by HTTP. Bytes are moved at the data port, to which GET and PUT are redirected; the
/// body of a PUT is not read here.
/// </summary>
internal sealed class NamespaceDoor(Func<EosClient> client, CallerResolver callers, HttpMeter meter, ILogger log)
{
    /// <summary>EOS: the path that is meant, whatever the URL says.</summary>
    private const string LogicalName = "eos.lfn";

    private const int FlushEvery = 64 * 1024;

    /// <param name="path">As <see cref="RequestPath"/> has read it.</param>
    public async Task RunAsync(HttpContext http, string path)
    {
        using var measured = meter.Begin("mgm", http);
        try
        {
            CheckQuery(http.Request);
            var meant = http.Request.Query[LogicalName].ToString();
            await DispatchAsync(http, meant.Length > 0 ? meant : path);
        }
        catch (RoutedException routed) when (routed.To.HttpPort > 0)
        {
            http.Response.StatusCode = StatusCodes.Status307TemporaryRedirect;
            http.Response.Headers.Location = UrlOf(routed.To, http.Request.QueryString).AbsoluteUri;
            http.Response.Headers.Connection = "close";
            http.Response.ContentLength = 0;
        }
        catch (EosException refusal)
        {
            log.LogDebug(
                "{Method} {Path}: {Text} (errc={Errno})",
                http.Request.Method,
                http.Request.Path,
                refusal.Message,
                (int)refusal.Why
            );
            await HttpFailure.AnswerForPeopleAsync(http, refusal.Why, refusal.Message);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            http.Abort(); // nobody is there to be answered
        }
    }

    private Task DispatchAsync(HttpContext http, string path) =>
        http.Request.Method switch
        {
            "PUT" or "POST" => OpenForWriteAsync(http, path),
            "PATCH" => OpenForUpdateAsync(http, path),
            "GET" => GetAsync(http, path),
            "HEAD" => HeadAsync(http, path),
            "DELETE" => DeleteAsync(http, path),
            "MKCOL" => MakeDirectoryAsync(http, path),
            "OPTIONS" => OptionsAsync(http),
            var other => throw new EosException(Errno.NotSupported, $"{other} is not known here"),
        };

    private EosClient ClientOf(HttpContext http) => callers.ClientFor(client(), HttpCaller.Read(http));

    private async Task OpenForWriteAsync(HttpContext http, string path)
    {
        var request = http.Request;
        var query = QueryOf(request.Query);
        if (RequestOptions.Parse(query).Refusal is { } bad)
            throw new EosException(bad.Why, bad.Text);
        if (path.EndsWith('/'))
            throw new EosException(Errno.IsADirectory, $"{path} names a directory");
        if (await IsRefusedAsync(http))
            return;
        var client = ClientOf(http);
        if (UpdateRange.Find(request) is { } part && (part.First != 0 || await HasBytesAsync(client, path, http)))
        {
            await RedirectToUpdateAsync(http, client, path);
            return;
        }
        UploadHeaders.CheckIsWhole(request);
        var isForNew = request.Headers.IfNoneMatch == "*"; // the directory sees to it, at the open and at the commit
        var isAllSaid = isForNew && request.Headers.IfMatch.Count == 0;
        var options = new PutOptions(AnnouncedSize(request), !isForNew)
        {
            Query = query,
            Replaces = isAllSaid ? null : await CheckConditionsAsync(http, client, path),
        };
        var redirect = await client.OpenWriteAsync(path, options, cancel: http.RequestAborted);
        http.Response.Headers.Connection = "close"; // the body of this request is not wanted on this connection
        Redirect(http, redirect);
    }

    private async Task OpenForUpdateAsync(HttpContext http, string path)
    {
        if (UpdateRange.Find(http.Request) is null && http.Request.ContentType != UpdateFrames.MediaType)
            throw new EosException(Errno.Invalid, "neither Content-Range nor X-Update-Range says where the bytes go");
        if (!await IsRefusedAsync(http))
            await RedirectToUpdateAsync(http, ClientOf(http), path);
    }

    private async Task RedirectToUpdateAsync(HttpContext http, EosClient client, string path)
    {
        await CheckConditionsAsync(http, client, path);
        var redirect = await client.OpenUpdateAsync(path, http.RequestAborted);
        await CheckConditionsAsync(http, client, path); // what is changed after that is noticed by the commit
        http.Response.Headers.Connection = "close"; // as of an upload
        Redirect(http, redirect);
    }

    private static async Task<bool> HasBytesAsync(EosClient client, string path, HttpContext http)
    {
        try
        {
            return (await client.StatStoredAsync(path, http.RequestAborted)).Size > 0;
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return false;
        }
    }

    /// <summary>Whether the body would be lost on its way; then it is said.</summary>
    private static async Task<bool> IsRefusedAsync(HttpContext http)
    {
        if (!IsGoneWhenRedirected(http.Request))
            return false;
        const string text =
            "a body of unknown length is used up when its client is redirected: "
            + "send Expect: 100-continue, or Content-Length";
        await HttpFailure.AnswerForPeopleAsync(http, Errno.Invalid, text, StatusCodes.Status411LengthRequired);
        return true;
    }

    private async Task GetAsync(HttpContext http, string path)
    {
        var query = QueryOf(http.Request.Query);
        if (RequestOptions.ParseToRead(query).Refusal is { } bad)
            throw new EosException(bad.Why, bad.Text);
        try
        {
            if (!path.EndsWith('/'))
            {
                Redirect(http, await ClientOf(http).OpenReadAsync(path, options: query, cancel: http.RequestAborted));
                return;
            }
        }
        catch (EosException refusal) when (refusal.Why == Errno.IsADirectory)
        {
            log.LogTrace("{Path} is a directory: it is listed", path);
        }

        await ListAsync(http, path.TrimEnd('/'));
    }

    private async Task ListAsync(HttpContext http, string path)
    {
        var json = http.Request.Headers.Accept.ToString().Contains("json", StringComparison.OrdinalIgnoreCase);
        var client = ClientOf(http);
        if (Preconditions.AreAsked(http.Request))
        {
            var directory = await client.StatStoredAsync(path, http.RequestAborted);
            if (Preconditions.IsNotModified(http, RepresentationOf(directory)))
                return;
        }

        var entries = client
            .ListAsync(path, detailed: json, http.RequestAborted)
            .GetAsyncEnumerator(http.RequestAborted);
        await using (entries)
        {
            var more = await entries.MoveNextAsync(); // a refusal comes with the first page, before anything is sent
            http.Response.ContentType = json ? "application/json" : "text/plain; charset=utf-8";
            var body = http.Response.BodyWriter;
            if (json)
                Write(body, "[");
            for (var (first, pending) = (true, 0); more; more = await entries.MoveNextAsync(), first = false)
            {
                pending += Write(body, json ? (first ? "\n" : ",\n") + Json(entries.Current) : Line(entries.Current));
                if (pending < FlushEvery)
                    continue;
                await body.FlushAsync(http.RequestAborted);
                pending = 0;
            }

            if (json)
                Write(body, "\n]\n");
            await body.FlushAsync(http.RequestAborted);
        }
    }

    private async Task HeadAsync(HttpContext http, string path)
    {
        var entry = await ClientOf(http).StatStoredAsync(path, http.RequestAborted);
        var response = http.Response;
        var modified = entry.Attributes.Times.Modified;
        if (entry.Kind == GatewayProtocol.EntryKind.Directory)
        {
            response.Headers.LastModified = FileHeaders.Date(modified);
            response.ContentType = "text/plain; charset=utf-8";
        }
        else
        {
            FileHeaders.Write(response, new FileId(entry.Id), entry.Checksum, modified);
            FileHeaders.WriteContentDigest(response, [entry.Checksum]);
            response.Headers.AcceptRanges = "bytes";
            response.ContentType = "application/octet-stream";
        }

        if (Preconditions.IsNotModified(http, RepresentationOf(entry)))
            return;
        if (entry.Kind != GatewayProtocol.EntryKind.Directory)
            response.ContentLength = (long)entry.Size;
    }

    private async Task DeleteAsync(HttpContext http, string path)
    {
        var client = ClientOf(http);
        var seen = await CheckConditionsAsync(http, client, path);
        try
        {
            if (seen is { } file)
                await client.RemoveAsync(path, file, http.RequestAborted);
            else
                await client.RemoveAsync(path, cancel: http.RequestAborted);
        }
        catch (EosException refusal) when (refusal.Why == Errno.IsADirectory && seen is null)
        {
            await client.RemoveDirectoryAsync(path, http.RequestAborted);
        }

        http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private async Task MakeDirectoryAsync(HttpContext http, string path)
    {
        var client = ClientOf(http);
        if (http.Request.Headers.IfNoneMatch != "*")
            await CheckConditionsAsync(http, client, path);
        await client.MakeDirectoryAsync(path, cancel: http.RequestAborted);
        http.Response.StatusCode = StatusCodes.Status201Created;
    }

    private static Task OptionsAsync(HttpContext http)
    {
        http.Response.Headers.Allow = "OPTIONS, GET, HEAD, PUT, POST, PATCH, DELETE, MKCOL";
        return Task.CompletedTask;
    }

    /// <summary>
    /// Judges the conditions of a request for a change, if it has any, by what is at the path: ESTALE if they do not
    /// hold. What is returned is the file that they were judged by, which alone may then be changed.
    /// </summary>
    private static async Task<FileId?> CheckConditionsAsync(HttpContext http, EosClient client, string path)
    {
        if (!Preconditions.AreAsked(http.Request))
            return null;
        var entry = default(GatewayProtocol.Entry);
        try
        {
            entry = await client.StatStoredAsync(path, http.RequestAborted);
        }
        catch (EosException refusal) when (refusal.Why == Errno.NoEntry)
        {
            // without anything there If-Match fails and all others hold
            if (HttpMethods.IsDelete(http.Request.Method))
                throw;
        }

        Preconditions.IsNotModified(http, entry is null ? null : RepresentationOf(entry));
        return entry is { Kind: GatewayProtocol.EntryKind.File } ? new FileId(entry.Id) : null;
    }

    private static Representation RepresentationOf(GatewayProtocol.Entry entry)
    {
        var isDirectory = entry.Kind == GatewayProtocol.EntryKind.Directory;
        var modified = entry.Attributes.Times.Modified;
        return new Representation(
            isDirectory ? null : FileHeaders.Tag(new FileId(entry.Id), entry.Checksum, modified),
            modified
        );
    }

    /// <summary>
    /// The client has begun to send a body and may not be able to begin anew; what it then sends elsewhere is its end,
    /// or nothing. With a length that is noticed, and with Expect it has not begun.
    /// </summary>
    private static bool IsGoneWhenRedirected(HttpRequest request) =>
        request.Headers.TransferEncoding.Count > 0
        && !request.Headers.Expect.ToString().Equals("100-continue", StringComparison.OrdinalIgnoreCase);

    /// <summary>307 keeps method and body; what the client said of the bytes travels along in the query.</summary>
    private static void Redirect(HttpContext http, GatewayProtocol.Redirect redirect)
    {
        var location = new StringBuilder(UrlFor(http.Request, redirect).AbsoluteUri);
        foreach (var key in UploadChecks.OptionKeys)
            if (http.Request.Query[key].ToString() is { Length: > 0 } value)
                location.Append('&').Append(key).Append('=').Append(Uri.EscapeDataString(value));
        http.Response.StatusCode = StatusCodes.Status307TemporaryRedirect;
        http.Response.Headers.Location = location.ToString();
        if (redirect.Warning.Length > 0)
            http.Response.Headers["X-Eos-Warning"] = redirect.Warning;
        http.Response.ContentLength = 0;
    }

    /// <summary>
    /// A data port that is known by the loopback address is on this machine, which the client reaches by the name in
    /// its request.
    /// </summary>
    private static Uri UrlFor(HttpRequest request, GatewayProtocol.Redirect redirect)
    {
        var isHere = IPAddress.TryParse(redirect.Host, out var address) && IPAddress.IsLoopback(address);
        var name = request.Host.Host;
        if (!isHere || Uri.CheckHostName(name) == UriHostNameType.Unknown)
            return redirect.Url;
        return (redirect with { Host = name }).Url;
    }

    private static Uri UrlOf(GatewayProtocol.Elsewhere to, QueryString query) =>
        HttpUrl.Build(to.Host, to.HttpPort, to.Path, query.HasValue ? query.Value[1..] : "");

    private static ulong? AnnouncedSize(HttpRequest request) =>
        ulong.TryParse(request.Query["eos.targetsize"], NumberStyles.None, CultureInfo.InvariantCulture, out var size)
            ? size
            : (ulong?)request.ContentLength;

    /// <summary>The keys of the query that EOS and XRootD know; those of others mean nothing here.</summary>
    private static ImmutableSortedDictionary<string, string> QueryOf(IQueryCollection query) =>
        query
            .Where(pair => RequestOptions.IsKey(pair.Key))
            .ToImmutableSortedDictionary(pair => pair.Key, pair => pair.Value.ToString(), StringComparer.Ordinal);

    /// <summary>
    /// EINVAL: bytes that are no UTF-8 in one of these keys. They would be read as the text of their escapes.
    /// </summary>
    private static void CheckQuery(HttpRequest request)
    {
        foreach (var pair in new QueryStringEnumerable(request.QueryString.Value))
        {
            var key = pair.DecodeName().ToString();
            if (RequestOptions.IsKey(key) && HttpUrl.Unescape(pair.EncodedValue.ToString()) is null)
                throw new EosException(Errno.Invalid, $"{key}: its value is not UTF-8");
        }
    }

    private static string Line(GatewayProtocol.Entry entry) =>
        entry.Name + (entry.Kind == GatewayProtocol.EntryKind.Directory ? "/\n" : "\n");

    private static string Json(GatewayProtocol.Entry entry) =>
        $"{{\"name\":\"{JsonEncodedText.Encode(entry.Name)}\",\"type\":\"{(entry.Kind == GatewayProtocol.EntryKind.Directory ? "directory" : "file")}\",\"id\":{entry.Id},"
        + string.Create(
            CultureInfo.InvariantCulture,
            $"\"size\":{entry.Size},\"mode\":\"{Convert.ToString(entry.Attributes.Mode, 8)}\",\"uid\":{entry.Attributes.Owner.Uid},\"gid\":{entry.Attributes.Owner.Gid},"
        )
        + $"\"mtime\":{entry.Attributes.Times.Modified},\"checksumtype\":\"{entry.Checksum.Type.Name()}\",\"checksum\":\"{entry.Checksum.Hex}\"}}";

    private static int Write(PipeWriter body, string text) => (int)Encoding.UTF8.GetBytes(text, body);
}
