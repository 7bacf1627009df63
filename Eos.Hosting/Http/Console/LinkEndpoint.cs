using System.Globalization;
using Eos.Api;
using Eos.Client;
using Eos.Host.Authentication;
using Eos.Host.Callers;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Serves the links of shares at <c>/s/CODE[/path]</c>. The code is the only credential that is used, and no response
/// contains the real path of the share.
/// </summary>
internal sealed class LinkEndpoint(ConsoleDependencies dependencies, HttpMeter meter)
{
    public const string Path = "/s";

    /// <summary>The query parameter that requests a directory as a ZIP file.</summary>
    public const string ZipParameter = "zip";

    private const string App = "link";

    public static bool Serves(string path) => NamespaceCall.IsWithin(path, Path);

    public async Task RunAsync(HttpContext http, string path)
    {
        using var measured = meter.Begin("link", http, tracedPath: Path);
        http.Response.OnStarting(() => AddSecurityHeadersAsync(http.Response.Headers));
        try
        {
            if (http.Request.Method is not ("GET" or "HEAD"))
            {
                http.Response.Headers.Allow = "GET, HEAD";
                http.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
                return;
            }

            if (path[Path.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries) is not [var code, .. var names])
                throw new EosException(Errno.NoEntry, "the link has no code");
            await ServeAsync(http, await ResolveAsync(http, code), names);
        }
        catch (EosException error)
        {
            await WriteErrorAsync(http, error.Why);
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            http.Abort(); // The client has disconnected.
        }
    }

    private static Task AddSecurityHeadersAsync(IHeaderDictionary headers)
    {
        headers.TryAdd("Content-Security-Policy", LinkPage.ContentSecurityPolicy);
        headers.CacheControl = "no-store";
        headers.XContentTypeOptions = "nosniff";
        headers["Referrer-Policy"] = "no-referrer";
        headers["X-Robots-Tag"] = "noindex, nofollow";
        return Task.CompletedTask;
    }

    private async Task<OpenedLink> ResolveAsync(HttpContext http, string code)
    {
        var root = CallerResolver.RootClient(dependencies.Node(), App);
        var report = await root.AdministerAsync("share", "link", [], [new("code", code)], http.RequestAborted);
        var share = report.Records[0];
        var expires = long.Parse(share["expires"]!, CultureInfo.InvariantCulture);
        return new(code, share["path"]!, share["owner"]!, DateTimeOffset.FromUnixTimeSeconds(expires));
    }

    private async Task ServeAsync(HttpContext http, OpenedLink link, string[] names)
    {
        if (!names.All(name => EntryRoles.OfName(name).IsListed()))
            throw new EosException(Errno.NoEntry, "the name is reserved");
        var host = CallerCredentials.HostOf(http.Connection.RemoteIpAddress!);
        var bearer = new CallerCredentials(http.Request.Scheme, host, ClientIdentity.Nobody)
        {
            Token = link.Code,
            App = App,
        };
        var client = dependencies.Callers.ClientFor(dependencies.Node(), bearer);
        var call = new NamespaceCall(http, client, link.Path, IsDav: true);
        var entry = await client.StatStoredAsync(link.Path, call.Cancel);
        if (entry.Kind != EntryKind.Directory)
        {
            if (names.Length > 0 && !names.SequenceEqual([link.Name]))
                throw new EosException(Errno.NoEntry, "a file has no entries");
            if (names.Length == 0 && LinkPage.IsAccepted(http.Request))
                await LinkPage.WriteFileAsync(http, link, entry);
            else
                await SendFileAsync(call, entry);
            return;
        }

        call = call with { Path = names.Aggregate(link.Path, NamespaceCall.Join) };
        entry = names.Length > 0 ? await client.StatStoredAsync(call.Path, call.Cancel) : entry;
        if (entry.Kind != EntryKind.Directory)
            await SendFileAsync(call, entry);
        else if (http.Request.Query.ContainsKey(ZipParameter))
            await ConsoleArchives.SendAsync(call, dependencies.Contents, (path, one) => IsSharedAsync(call, path, one));
        else
            await ListAsync(call, link, names);
    }

    private async Task SendFileAsync(NamespaceCall call, Entry file)
    {
        ConsoleFiles.SendAsAttachment(call.Response, call.Name.Split('/')[^1]);
        if (!HttpMethods.IsHead(call.Request.Method))
        {
            await dependencies.Contents.GetAsync(call, sendsType: false);
            return;
        }

        await call.Client.OpenReadAsync(call.Path, cancel: call.Cancel);
        call.Response.ContentType = "application/octet-stream";
        call.Response.ContentLength = (long)file.Size;
    }

    /// <summary>Responds with one page for a browser, and with a line for each name for other clients.</summary>
    private static async Task ListAsync(NamespaceCall call, OpenedLink link, string[] names)
    {
        if (LinkPage.IsAccepted(call.Request))
        {
            var after = call.Request.Query[LinkPage.AfterParameter].ToString();
            var page = await call.Client.AskAsync<Listing>(head => new List(head, call.Path, after, true), call.Cancel);
            var entries = await SharedAmong(page.Entries.ToAsyncEnumerable()).ToListAsync(call.Cancel);
            var next = page is { More: true, Entries: [.., var last] } ? last.Name : null;
            await LinkPage.WriteDirectoryAsync(call.Http, link, names, entries, next);
            return;
        }

        call.Response.ContentType = "text/plain; charset=utf-8";
        await foreach (var entry in SharedAmong(call.Client.ListAsync(call.Path, cancel: call.Cancel)))
            await call.Response.WriteAsync(DirectoryPages.Line(entry), call.Cancel);

        IAsyncEnumerable<Entry> SharedAmong(IAsyncEnumerable<Entry> all) =>
            all.Where(entry => entry.Kind != EntryKind.Link && EntryRoles.OfName(entry.Name).IsListed())
                .Where(async (entry, _) => await IsSharedAsync(call, NamespaceCall.Join(call.Path, entry.Name), entry));
    }

    /// <summary>Private entries are not part of a share, so pages and archives leave them out.</summary>
    private static Task<bool> IsSharedAsync(NamespaceCall call, string path, Entry entry) =>
        ConsoleAccess.MayReadAsync(call.Client, path, entry, call.Cancel);

    /// <summary>Responds without the gateway's text, which contains the real path.</summary>
    private static Task WriteErrorAsync(HttpContext http, Errno why)
    {
        var text = HttpFailure.StatusOf(why) switch
        {
            _ when why == Errno.TooBig => "this directory has too many entries for one ZIP file",
            < StatusCodes.Status500InternalServerError =>
                "this link is wrong, has expired or was removed, or the file is not part of it; ask the sender for a new one",
            _ => "the files are not available now; try again later",
        };
        return LinkPage.IsAccepted(http.Request) && !http.Response.HasStarted
            ? LinkPage.WriteErrorAsync(http, HttpFailure.StatusOf(why), text)
            : HttpFailure.WriteErrorAsync(http, why, text);
    }
}

/// <summary>A valid link of a share.</summary>
/// <param name="Path">The real path of the shared entry.</param>
internal sealed record OpenedLink(string Code, string Path, string Owner, DateTimeOffset Expires)
{
    public string Name => Path.TrimEnd('/').Split('/')[^1];
}
