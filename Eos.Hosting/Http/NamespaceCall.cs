using System.Globalization;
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
    /// <summary>The contents of files pass through this port, because the client can't be sent to another.</summary>
    public bool IsRelayed => IsDav || HttpCaller.IsProxied(Http);

    public HttpRequest Request => Http.Request;

    public HttpResponse Response => Http.Response;

    public CancellationToken Cancel => Http.RequestAborted;

    /// <summary>The path without a slash at its end.</summary>
    public string Name => Bare(Path);

    public static string Bare(string path) => path.Length > 1 ? path.TrimEnd('/') : path;

    public static string ParentOf(string path) => path[..Math.Max(1, path.LastIndexOf('/'))];

    public static string Join(string directory, string name) => $"{directory.TrimEnd('/')}/{name}";

    public static bool IsWithin(string path, string top) =>
        path == top || path.StartsWith(Join(top, ""), StringComparison.Ordinal);

    /// <summary>The user whom the gateway takes the caller for.</summary>
    public Task<uint> UidAsync() => UidAsync(Client, Cancel);

    /// <inheritdoc cref="UidAsync()"/>
    public static async Task<uint> UidAsync(EosClient caller, CancellationToken cancel)
    {
        var who = (await caller.AdministerAsync("whoami", "", [], cancel: cancel)).Records[0];
        return uint.Parse(who.Pairs.First(pair => pair.Key == "uid").Value, CultureInfo.InvariantCulture);
    }

    /// <summary>What a path leads to; null: nothing.</summary>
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
}

/// <summary>A refusal for which HTTP has a better status than that of its errno.</summary>
internal sealed class HttpRefusal(int status, Errno why, string text) : Exception(text)
{
    public int Status => status;

    public Errno Why => why;

    /// <summary>409: what is to be made has no directory.</summary>
    public static HttpRefusal OfParent(EosException missing) =>
        new(StatusCodes.Status409Conflict, missing.Why, missing.Message);
}
