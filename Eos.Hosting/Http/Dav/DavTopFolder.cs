using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Serves the caller's <see cref="TopFolder"/> at <c>/my</c> and at the URLs of <see cref="SyncRequests"/>, by
/// translating URLs to real paths.
/// </summary>
internal static class DavTopFolder
{
    private const string Prefix = "/my";

    private static readonly KeyValuePair<string, string>[] PollOption = [new("poll", "")];

    public static bool Serves(string path) => NamespaceCall.IsWithin(path, Prefix) || SyncRequests.Serves(path);

    /// <summary>Returns the name in the top folder of a URL path that <see cref="Serves"/> accepts.</summary>
    public static string NameOf(string url) => url[PrefixOf(url).Length..];

    /// <summary>Returns the path of the caller's home, or null if there is none.</summary>
    public static async Task<string?> FindHomeAsync(NamespaceCall call) =>
        (await ReadAsync(call, TopFolder.Home)).Find(TopFolder.Home)?.Path;

    /// <summary>Returns the item at or above a URL path, or null if there is none.</summary>
    public static async Task<TopFolderItem?> FindItemAsync(NamespaceCall call, string url) =>
        (await FindAsync(call, url)).Item;

    /// <summary>Returns the items at, above or below a name.</summary>
    public static async Task<TopFolder> ReadAsync(NamespaceCall call, string name)
    {
        var options = name.Length == 0 && IsPoll(call) ? PollOption : null;
        var top = TopFolder.Of(await call.Client.AdministerAsync("share", "top", [name], options, call.Cancel));
        return call.IsSync && top.Epoch is null
            ? throw new EosException(Errno.NotSupported, "sync clients need an upgrade of all nodes")
            : top;
    }

    /// <summary>Returns the call with its real path, or with the listing of a folder that only groups items.</summary>
    public static async Task<NamespaceCall> ResolveAsync(NamespaceCall call)
    {
        var method = call.Request.Method;
        var (top, item) = await FindAsync(call, ChunkedUploads.FileOf(call));
        var isItem = item?.Name == call.Name;
        var isFolder = item is null && top.IsFolder(NameOf(call.Name));
        if (method == "MKCOL" && (isItem || isFolder))
            throw new HttpStatusException(StatusCodes.Status405MethodNotAllowed, Errno.Exists, $"{call.Name} exists");

        // A DELETE would empty the directory for everybody.
        if (isItem && method is "DELETE" or "MOVE")
            throw Unchangeable(call.Name);
        if (item is not null)
            return call with { Path = item.Path + call.Path[item.Name.Length..], Alias = item, Top = top };
        if (method is not ("GET" or "HEAD" or "PROPFIND"))
            throw Unchangeable(call.Name);
        if (!isFolder)
            throw new EosException(Errno.NoEntry, $"{call.Name}: no such file or directory");
        return call with
        {
            TopEntries = ListAsync(call, top),
            Top = top,
            Home = NameOf(call.Name).Length == 0 ? top.Find(TopFolder.Home)?.Path : null,
        };
    }

    /// <summary>Returns the real path, with names in their stored form, of a URL in a header.</summary>
    /// <param name="isReplaced">Whether the request creates or replaces the entry.</param>
    public static async Task<string> ResolveHeaderAsync(NamespaceCall call, string path, bool isReplaced)
    {
        path = NamespaceCall.TrimTrailingSlash(path);
        if (Serves(path))
        {
            var (_, item) = await FindAsync(call, path);
            if (isReplaced && (item is null || (item.Name == path && !item.IsFile)))
                throw Unchangeable(path);
            if (item is not null)
                path = item.Path + path[item.Name.Length..];
        }

        return await UnicodeNames.ResolveAsync(call, path);
    }

    /// <summary>Responds to a call that has <see cref="NamespaceCall.TopEntries"/>.</summary>
    public static Task ServeFolderAsync(NamespaceCall call)
    {
        if (call.Request.Method == "PROPFIND")
            return PropertyReport.FindAsync(call, DescribeFolder(call.Top!, NameOf(call.Name)));
        if (DirectoryPages.TryRedirect(call))
            return Task.CompletedTask;
        call.Response.ContentType = DirectoryPages.TypeOf(call);
        return call.Request.Method == "GET" ? DirectoryPages.ListAsync(call) : Task.CompletedTask;
    }

    public static EosException Unchangeable(string path) =>
        new(Errno.NotPermitted, $"{path}: you can change only what is inside your home, a team or a share");

    private static string PrefixOf(string url) => SyncRequests.PrefixOf(url) ?? Prefix;

    private static Entry DescribeFolder(TopFolder top, string name) =>
        TopFolder.DescribeFolder(name[(name.LastIndexOf('/') + 1)..], SystemClock.Instance.Now) with
        {
            Size = top.SizeOf(name),
            Sync = top.Epoch is null ? null : new(top.TagOf(name), SyncRights.Read),
        };

    /// <summary>Checks for a sync client's request for the properties of the top folder, without a listing.</summary>
    private static bool IsPoll(NamespaceCall call) =>
        call.IsSync
        && call.Request.Method == "PROPFIND"
        && DavHeaders.Depth(call.Request) == 0
        && SyncRequests.PrefixOf(call.Name) == call.Name;

    /// <returns>The items that concern a URL, and the one at or above it, named as the URL spells it.</returns>
    private static async Task<(TopFolder Top, TopFolderItem? Item)> FindAsync(NamespaceCall call, string url)
    {
        var top = new TopFolder([]);
        foreach (var name in UnicodeNames.FormsOf(NameOf(url)))
        {
            // The other two folders always exist, so only their tags depend on the items.
            top = await ReadAsync(call, name.Length == 0 && !call.IsSync ? TopFolder.Home : name);
            if (top.Find(name) is { } item)
            {
                var spelled = url.Split('/').Take($"{PrefixOf(url)}{item.Name}".Split('/').Length);
                return (top, item with { Name = string.Join('/', spelled) });
            }
            if (top.IsFolder(name))
                break;
        }

        return (top, null);
    }

    private static async IAsyncEnumerable<Entry> ListAsync(NamespaceCall call, TopFolder top)
    {
        var folder = NameOf(call.Name);
        foreach (var name in top.ChildrenOf(folder))
        {
            if (top.Find($"{folder}/{name}") is not { } item)
                yield return DescribeFolder(top, $"{folder}/{name}");
            else if (call.IsSync) // The gateway has left out what is inaccessible, so any error fails the listing.
                yield return await call.Client.StatStoredAsync(item.Path, call.Cancel) with
                {
                    Name = name,
                };
            else if (await call.FindAccessibleAsync(item.Path) is { } entry)
                yield return entry with
                {
                    Name = name,
                };
        }
    }
}
