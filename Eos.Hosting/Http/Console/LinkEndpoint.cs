using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Serves the links of shares at <c>/s/CODE[/path]</c>. The code and the link's password are the only credentials that
/// are used, and no response contains the real path of the share.
/// </summary>
internal sealed class LinkEndpoint(ConsoleDependencies dependencies, HttpMeter meter)
{
    public const string Path = "/s";

    /// <summary>The query parameter that requests a directory as a ZIP file.</summary>
    public const string ZipParameter = "zip";

    private const int PageSize = ConsoleLists.PageSize;

    private const string OnlyUploads = "this link is only for uploads";

    private static readonly DirectoryOrder ByName = new("name", IsDescending: false);

    public static bool Serves(string path) => NamespaceCall.IsWithin(path, Path);

    public async Task RunAsync(HttpContext http, string path)
    {
        using var measured = meter.Begin("link", http, tracedPath: Path);
        http.Response.OnStarting(() => AddSecurityHeadersAsync(http.Response.Headers));
        try
        {
            if (path[Path.Length..].Split('/', StringSplitOptions.RemoveEmptyEntries) is not [var code, .. var names])
                throw new EosException(Errno.NoEntry, "the link has no code");
            var link = await OpenedLink.OpenAsync(http, dependencies, code);
            if (await LinkLogins.AdmitAsync(http, dependencies.Accounts, link))
                await RouteAsync(http, link, names);
        }
        catch (EosException error)
        {
            await WriteErrorAsync(http, HttpFailure.StatusOf(error.Why), error.Why, TextOf(error.Why));
        }
        catch (HttpStatusException error)
        {
            await WriteErrorAsync(http, error.Status, error.Why, error.Message);
        }
        catch (BadHttpRequestException error)
        {
            await WriteErrorAsync(http, error.StatusCode, Errno.Invalid, "the request is incomplete or too slow");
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

    private Task RouteAsync(HttpContext http, OpenedLink link, string[] names)
    {
        switch (http.Request.Method)
        {
            case "GET" or "HEAD" when !link.IsUpload:
                return ServeAsync(http, link, names);
            case "GET" or "HEAD" when names.Length == 0 && !http.Request.Query.ContainsKey(ZipParameter):
                return LinkPage.WriteUploadAsync(http, link);
            case "GET" or "HEAD":
                return WriteErrorAsync(http, StatusCodes.Status403Forbidden, Errno.AccessDenied, OnlyUploads);
            case "PUT" when link.IsUpload:
                dependencies.Contents.RequireTls(http.Request);
                return dependencies.LinkUploads.PutAsync(http, link, names, dependencies.Settings.ClientTimeout);
            case "POST" when link.PasswordHash.Length > 0 && LinkPage.IsAccepted(http.Request):
                http.Response.Headers.Location = LinkPage.UrlOf(link, names);
                http.Response.StatusCode = StatusCodes.Status303SeeOther;
                return Task.CompletedTask;
            default:
                http.Response.Headers.Allow = link.IsUpload ? "GET, HEAD, PUT" : "GET, HEAD";
                http.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
                return Task.CompletedTask;
        }
    }

    private async Task ServeAsync(HttpContext http, OpenedLink link, string[] names)
    {
        if (!names.All(name => EntryRoles.OfName(name).IsListed()))
            throw new EosException(Errno.NoEntry, "the name is reserved");
        var client = link.ClientFor(link.Token);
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

        if (names.Any(TemporaryNames.IsAuxiliary))
            throw new EosException(Errno.NoEntry, "the entry is not shared");
        call = call with { Path = names.Aggregate(link.Path, NamespaceCall.Join) };
        entry = names.Length > 0 ? await StatSharedAsync(call, link.Path, names) : entry;
        if (entry.Kind != EntryKind.Directory)
            await SendFileAsync(call, entry);
        else if (http.Request.Query.ContainsKey(ZipParameter))
            await SendArchiveAsync(call);
        else
            await ListAsync(call, link, names);
    }

    /// <summary>The archive counts the auxiliary files that it lacks, but their names can be private.</summary>
    private Task SendArchiveAsync(NamespaceCall call)
    {
        var omitted = 0;
        return ConsoleArchives.SendAsync(call, dependencies.Contents, IncludesAsync, DescribeOmitted);

        async Task<bool> IncludesAsync(string path, Entry entry)
        {
            if (await IsSharedAsync(call, path, entry))
                return true;
            if (await ConsoleAccess.MayReadAsync(call.Client, path, entry, call.Cancel))
                omitted++;
            return false;
        }

        string? DescribeOmitted() =>
            omitted == 0
                ? null
                : $"Entries left out of this archive: {omitted}\n"
                    + "They are named like the auxiliary files of programs, such as .DS_Store or 34429E5E.tmp.\n"
                    + "If you miss a file, ask the sender to rename it.\n";
    }

    /// <summary>Finds an entry below the shared directory. One that is not shared fails like a missing one.</summary>
    private static async Task<Entry> StatSharedAsync(NamespaceCall call, string path, string[] names)
    {
        try
        {
            // Pages leave out symbolic links, which can also lead through the directories above the share.
            foreach (var name in names)
            {
                path = NamespaceCall.Join(path, name);
                if (
                    await call.Client.InfoAsync(path, call.Cancel) is FileInformation
                    {
                        File: { IsLink: true, IsHardLink: false }
                    }
                )
                    throw new EosException(Errno.NoEntry, "the entry is not shared");
            }

            var entry = await call.Client.StatStoredAsync(call.Path, call.Cancel);
            if (await IsSharedAsync(call, call.Path, entry))
                return entry;
        }
        catch (EosException error) when (error.Why is Errno.AccessDenied or Errno.NotPermitted or Errno.NotADirectory)
        {
            // These errors would confirm a private name on the path.
        }

        throw new EosException(Errno.NoEntry, "the entry is not shared");
    }

    private async Task SendFileAsync(NamespaceCall call, Entry file)
    {
        ConsoleFiles.SetDisposition(call.Response, call.Name.Split('/')[^1]);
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
    private async Task ListAsync(NamespaceCall call, OpenedLink link, string[] names)
    {
        if (LinkPage.IsAccepted(call.Request))
        {
            var after = call.Request.Query[LinkPage.AfterParameter].ToString();
            var sorted = await SortAsync(call, after);
            var rest = sorted?.ToAsyncEnumerable()
                ?? call.Client.ListPagesAsync(
                    call.Path,
                    detailed: false,
                    call.Cancel,
                    after.Contains('/') ? "" : after
                );
            var entries = await SharedAmong(rest).Take(PageSize + 1).ToListAsync(call.Cancel);

            // The cursor is part of the page, so it must not be a private name.
            var last = entries.Count > PageSize ? entries[PageSize - 1] : null;
            var next = last is null || sorted is null ? last?.Name : ByName.PositionOf(last).Cursor;
            var page = await DirectoryPage.DescribeAsync(call.Client, call.Path, entries.Take(PageSize), call.Cancel);
            await LinkPage.WriteDirectoryAsync(call.Http, link, names, page, next);
            return;
        }

        call.Response.ContentType = "text/plain; charset=utf-8";
        await foreach (var entry in SharedAmong(call.Client.ListAsync(call.Path, cancel: call.Cancel)))
            await call.Response.WriteAsync(DirectoryPages.Line(entry), call.Cancel);

        IAsyncEnumerable<Entry> SharedAmong(IAsyncEnumerable<Entry> all) =>
            all.Where(entry => entry.Kind != EntryKind.Link && EntryRoles.OfName(entry.Name).IsListed())
                .Where(async (entry, _) => await IsSharedAsync(call, NamespaceCall.Join(call.Path, entry.Name), entry));
    }

    /// <summary>Returns the entries after a cursor as the console sorts them, or null if there are too many.</summary>
    private async Task<List<Entry>?> SortAsync(NamespaceCall call, string after)
    {
        var cursor = SortPosition.Parse(after);
        if (cursor is null && after != "")
            return null;

        await dependencies.Scans.WaitAsync(call.Cancel);
        try
        {
            var all = await call
                .Client.ListAsync(call.Path, cancel: call.Cancel)
                .Take(DirectoryPage.MaxSorted + 1)
                .ToListAsync(call.Cancel);
            var rest = all.Where(entry => cursor is null || ByName.Compare(ByName.PositionOf(entry), cursor) > 0);
            return all.Count > DirectoryPage.MaxSorted ? null : [.. rest.OrderBy(ByName.PositionOf, ByName)];
        }
        finally
        {
            dependencies.Scans.Release();
        }
    }

    /// <summary>
    /// Pages and archives leave out private entries, which are not part of a share, and auxiliary files such as
    /// <c>.DS_Store</c>, which can contain private names.
    /// </summary>
    private static async Task<bool> IsSharedAsync(NamespaceCall call, string path, Entry entry) =>
        !TemporaryNames.IsAuxiliary(path.Split('/')[^1])
        && await ConsoleAccess.MayReadAsync(call.Client, path, entry, call.Cancel);

    /// <summary>Replaces the gateway's text, which contains the real path.</summary>
    private static string TextOf(Errno why) =>
        why switch
        {
            Errno.TooBig => "this directory has too many entries for one ZIP file",
            Errno.FileTooLarge or Errno.QuotaExceeded or Errno.NoSpace => "this link has no room for the file",
            Errno.Exists or Errno.Busy or Errno.Stale or Errno.TimedOut => "the transfer was interrupted; try again",
            _ when HttpFailure.StatusOf(why) < StatusCodes.Status500InternalServerError =>
                "this link is wrong, has expired or was removed, or the file is not part of it; ask the sender for a new one",
            _ => "the files are not available now; try again later",
        };

    private static Task WriteErrorAsync(HttpContext http, int status, Errno why, string text) =>
        LinkPage.IsAccepted(http.Request) && !http.Response.HasStarted
            ? LinkPage.WriteErrorAsync(http, status, text)
            : HttpFailure.WriteErrorAsync(http, why, text, status);
}
