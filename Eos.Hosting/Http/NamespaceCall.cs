using System.Globalization;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Represents one HTTP request for a namespace path.</summary>
/// <param name="Client">The client that acts on behalf of the caller.</param>
/// <param name="Path">The path, with a trailing slash if the URL has one.</param>
/// <param name="IsDav">Whether the request arrived at a port that transfers file contents itself.</param>
internal sealed record NamespaceCall(HttpContext Http, EosClient Client, string Path, bool IsDav)
{
    /// <summary>The start of the URLs at which the namespace is read-only, and all listings have links.</summary>
    public const string BrowsePrefix = "/browse";

    /// <summary>Whether the URL has <see cref="BrowsePrefix"/> before <see cref="Path"/>.</summary>
    public bool IsBrowsing { get; init; }

    /// <summary>Whether a denied request may run again in another role, so that its body must stay unread.</summary>
    public bool MayBeRepeated { get; init; }

    /// <summary>The top folder's item through which the URL leads, named by its URL, or null.</summary>
    public TopFolderItem? Alias { get; init; }

    /// <summary>The entries if the URL names a folder that exists only in the top folder, otherwise null.</summary>
    public IAsyncEnumerable<Entry>? TopEntries { get; init; }

    /// <summary>The path of the caller's home if the URL names the top folder itself, otherwise null.</summary>
    public string? Home { get; init; }

    /// <summary>The items of the top folder that concern the URL, or null if it is not in the top folder.</summary>
    public TopFolder? Top { get; init; }

    /// <summary>The request of a desktop client whose folders are tracked, otherwise null.</summary>
    public DeviceRequest? Device { get; init; }

    /// <summary>Whether the URL is one of those that sync clients use.</summary>
    public bool IsSync => Client.Claim.IsSyncClient;

    /// <summary>Whether this port relays file contents because the client cannot be redirected.</summary>
    public bool IsRelayed => IsDav || IsBrowsing || HttpCaller.IsRelayed(Http) || MayBeRucioUpload;

    /// <summary>
    /// Whether this may be an upload by Rucio's WebDAV driver, which cannot send its body again after a redirect. The
    /// driver names only its HTTP library.
    /// </summary>
    public bool MayBeRucioUpload =>
        Request is { Method: "PUT", IsHttps: true }
        && Request.Headers.UserAgent.ToString().StartsWith("python-requests/", StringComparison.Ordinal);

    public HttpRequest Request => Http.Request;

    public HttpResponse Response => Http.Response;

    public CancellationToken Cancel => Http.RequestAborted;

    /// <summary>The path without a trailing slash.</summary>
    public string Name => TrimTrailingSlash(Path);

    public static string TrimTrailingSlash(string path) => path.Length > 1 ? path.TrimEnd('/') : path;

    public static string ParentOf(string path) => path[..Math.Max(1, path.LastIndexOf('/'))];

    public static string Join(string directory, string name) => $"{directory.TrimEnd('/')}/{name}";

    public static bool IsWithin(string path, string top) =>
        path == top || path.StartsWith(Join(top, ""), StringComparison.Ordinal);

    /// <summary>Returns the URL path by which the client knows a real path.</summary>
    public string UrlOf(string path)
    {
        var url = Alias?.NameOf(path) ?? path;
        return Device?.UrlOf(url) ?? url;
    }

    public IAsyncEnumerable<Entry> ListAsync(bool detailed) => TopEntries ?? Client.ListAsync(Name, detailed, Cancel);

    /// <summary>Returns the uid that the gateway maps the caller to.</summary>
    public Task<uint> UidAsync() => UidAsync(Client, Cancel);

    /// <inheritdoc cref="UidAsync()"/>
    public static async Task<uint> UidAsync(EosClient caller, CancellationToken cancel)
    {
        var who = (await caller.AdministerAsync("whoami", "", [], cancel: cancel)).Records[0];
        return uint.Parse(who.Pairs.First(pair => pair.Key == "uid").Value, CultureInfo.InvariantCulture);
    }

    /// <summary>Returns the entry at a path, or null if it does not exist.</summary>
    public async Task<Entry?> FindAsync(string path)
    {
        try
        {
            return await Client.StatStoredAsync(path, Cancel);
        }
        catch (EosException missing) when (missing.Why is Errno.NoEntry or Errno.NotADirectory)
        {
            return null;
        }
    }

    /// <summary>Follows links, as WebDAV has none. Returns null if the entry is missing or inaccessible.</summary>
    public async Task<Entry?> FindAccessibleAsync(string path)
    {
        try
        {
            return await FindAsync(path);
        }
        catch (EosException refusal)
            when (refusal.Why
                    is Errno.AccessDenied
                        or Errno.NotPermitted
                        or Errno.Loop
                        or Errno.NameTooLong
                        or Errno.Invalid
                        or Errno.Stale
            )
        {
            return null;
        }
    }
}

/// <summary>An error with a more specific HTTP status than the one its errno maps to.</summary>
internal sealed class HttpStatusException(int status, Errno why, string text) : Exception(text)
{
    public int Status => status;

    public Errno Why => why;

    /// <summary>Creates the 409 error for a missing parent directory.</summary>
    public static HttpStatusException MissingParent(EosException missing) =>
        new(StatusCodes.Status409Conflict, missing.Why, missing.Message);
}
