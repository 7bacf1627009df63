using Eos.Api;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Serves the caller's <see cref="TopFolder"/> at <c>/my</c>, by translating URLs to real paths.</summary>
internal static class DavTopFolder
{
    private const string Prefix = "/my";

    public static bool Serves(string path) => NamespaceCall.IsWithin(path, Prefix);

    /// <summary>Returns the call with its real path, or with the listing of a folder that only groups items.</summary>
    public static async Task<NamespaceCall> ResolveAsync(NamespaceCall call)
    {
        var method = call.Request.Method;
        var (top, item) = await FindAsync(call, call.Name);
        var isItem = item?.Name == call.Name;
        var isFolder = item is null && top.IsFolder(call.Name[Prefix.Length..]);
        if (method == "MKCOL" && (isItem || isFolder))
            throw new HttpStatusException(StatusCodes.Status405MethodNotAllowed, Errno.Exists, $"{call.Name} exists");

        // A DELETE would empty the directory for everybody.
        if (isItem && method is "DELETE" or "MOVE")
            throw Unchangeable(call.Name);
        if (item is not null)
            return call with { Path = item.Path + call.Path[item.Name.Length..], Alias = item };
        if (method is not ("GET" or "HEAD" or "PROPFIND"))
            throw Unchangeable(call.Name);
        if (!isFolder)
            throw new EosException(Errno.NoEntry, $"{call.Name}: no such file or directory");
        return call with
        {
            TopEntries = ListAsync(call, top),
            Home = call.Name == Prefix ? top.Find(TopFolder.Home)?.Path : null,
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
            return PropertyReport.FindAsync(call, TopFolder.DescribeFolder("", SystemClock.Instance.Now));
        if (DirectoryPages.TryRedirect(call))
            return Task.CompletedTask;
        call.Response.ContentType = DirectoryPages.TypeOf(call);
        return call.Request.Method == "GET" ? DirectoryPages.ListAsync(call) : Task.CompletedTask;
    }

    private static EosException Unchangeable(string path) =>
        new(Errno.NotPermitted, $"{path}: you can change only what is inside your home, a team or a share");

    /// <returns>The items that concern a URL, and the one at or above it, named as the URL spells it.</returns>
    private static async Task<(TopFolder Top, TopFolderItem? Item)> FindAsync(NamespaceCall call, string url)
    {
        var top = new TopFolder([]);
        foreach (var name in UnicodeNames.FormsOf(url[Prefix.Length..]))
        {
            var wanted = name.Length == 0 ? TopFolder.Home : name; // The other two folders always exist.
            top = TopFolder.Of(await call.Client.AdministerAsync("share", "top", [wanted], cancel: call.Cancel));
            if (top.Find(name) is { } item)
            {
                var spelled = url.Split('/').Take($"{Prefix}{item.Name}".Split('/').Length);
                return (top, item with { Name = string.Join('/', spelled) });
            }
            if (top.IsFolder(name))
                break;
        }

        return (top, null);
    }

    private static async IAsyncEnumerable<Entry> ListAsync(NamespaceCall call, TopFolder top)
    {
        var folder = call.Name[Prefix.Length..];
        foreach (var name in top.ChildrenOf(folder))
        {
            if (top.Find($"{folder}/{name}") is not { } item)
                yield return TopFolder.DescribeFolder(name, SystemClock.Instance.Now);
            else if (await call.FindAccessibleAsync(item.Path) is { } entry)
                yield return entry with
                {
                    Name = name,
                };
        }
    }
}
