using System.Collections.Immutable;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using Eos.Client;
using Eos.Gateway;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>
/// GET, PUT and PATCH of a file. The gateway chooses a data port. The client is redirected to it, or, at a port of
/// WebDAV, its request is passed on.
/// </summary>
/// <param name="needsTls">This node moves contents by TLS only.</param>
internal sealed class ContentsRequests(ContentsRelay relay, bool needsTls)
{
    /// <param name="sendsType">Whether the response has the file's content type and encoding.</param>
    public Task GetAsync(NamespaceCall call, bool sendsType = true)
    {
        var query = QueryOf(call.Request);
        if (RequestOptions.ParseToRead(query).Refusal is { } bad)
            throw new EosException(bad.Why, bad.Text);
        return TransferAsync(
            call,
            excluded => call.Client.OpenReadAsync(call.Path, excluded, query, call.Cancel),
            sendsType
        );
    }

    public async Task PutAsync(NamespaceCall call)
    {
        var request = call.Request;
        var query = QueryOf(request);
        if (UploadHeaders.Modified(request) is { Length: > 0 } modified)
            query = query.SetItem(GatewayProtocol.ModifiedOption, modified);
        if (RequestOptions.Parse(query).Refusal is { } bad)
            throw new EosException(bad.Why, bad.Text);
        if (call.Path.EndsWith('/'))
            throw new EosException(Errno.IsADirectory, $"{call.Path} names a directory");
        if (request.Headers.ContainsKey(ChunkedUploads.Header))
        {
            RequireTls(request);
            await ChunkedUploads.PutAsync(call, query);
            return;
        }

        RequireLength(call);
        if (
            UpdateRange.Find(request) is { } part
            && (part.First != 0 || await call.FindAsync(call.Path) is { Size: > 0 })
        )
        {
            await UpdateAsync(call);
            return;
        }

        UploadHeaders.CheckIsWhole(request);
        var isForNew = request.Headers.IfNoneMatch == "*"; // the directory sees to it, at the open and at the commit
        var isAllSaid = isForNew && request.Headers.IfMatch.Count == 0;
        var options = new PutOptions(AnnouncedSize(request), !isForNew)
        {
            Query = ContentTypes.AddToOptions(query, call),
            Replaces = isAllSaid ? null : await Preconditions.CheckAsync(call),
        };
        await TransferAsync(call, excluded => call.Client.OpenWriteAsync(call.Path, options, excluded, call.Cancel));
    }

    public Task PatchAsync(NamespaceCall call)
    {
        if (UpdateRange.Find(call.Request) is null && call.Request.ContentType != UpdateFrames.MediaType)
            throw new EosException(Errno.Invalid, "neither Content-Range nor X-Update-Range says where the bytes go");
        RequireLength(call);
        return UpdateAsync(call);
    }

    private Task UpdateAsync(NamespaceCall call) => TransferAsync(call, async _ =>
        {
            await Preconditions.CheckAsync(call);
            var redirect = await call.Client.OpenUpdateAsync(call.Path, call.Cancel);
            await Preconditions.CheckAsync(call); // what is changed after that is noticed by the commit
            return redirect;
        });

    /// <summary>307 keeps method and body; what the client said of the bytes travels along in the query.</summary>
    private async Task TransferAsync(
        NamespaceCall call,
        Func<ImmutableArray<FsId>, Task<GatewayProtocol.Redirect>> open,
        bool sendsType = false
    )
    {
        var query = string.Concat(
            from key in UploadChecks.OptionKeys
            let value = call.Request.Query[key].ToString()
            where value.Length > 0
            select $"&{key}={Uri.EscapeDataString(value)}"
        );
        if (call.IsRelayed)
        {
            RequireTls(call.Request);
            await relay.RunAsync(call.Http, open, QueryFor);
            return;
        }

        if (Traces.AreCollected && Activity.Current is { } span)
            query += $"&{Traces.ParentKey}={span.Id}";
        var redirect = await open([]);
        Redirects.Answer(call.Http, UrlFor(call.Request, redirect).AbsoluteUri + QueryFor(redirect));
        if (redirect.Warning.Length > 0)
            call.Response.Headers["X-Eos-Warning"] = redirect.Warning;

        string QueryFor(GatewayProtocol.Redirect to) => sendsType ? query + ContentTypes.ToQuery(call.Path, to) : query;
    }

    public void RequireTls(HttpRequest request)
    {
        if (needsTls && !request.IsHttps)
            throw new EosException(Errno.AccessDenied, "this node moves contents by TLS only");
    }

    /// <summary>
    /// A client that has begun to send a body may not be able to begin again; what it then sends elsewhere is its end,
    /// or nothing. With a length that is noticed, and with Expect it has not begun.
    /// </summary>
    private static void RequireLength(NamespaceCall call)
    {
        var headers = call.Request.Headers;
        var waits = headers.Expect.ToString().Equals("100-continue", StringComparison.OrdinalIgnoreCase);
        if (!call.IsRelayed && headers.TransferEncoding.Count > 0 && !waits)
            throw new HttpRefusal(
                StatusCodes.Status411LengthRequired,
                Errno.Invalid,
                "a body of unknown length is used up when its client is redirected: "
                    + "send Expect: 100-continue, or Content-Length"
            );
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

    /// <summary>macOS sends chunks, and their sum in a header of its own.</summary>
    private static ulong? AnnouncedSize(HttpRequest request) =>
        Number(request.Query["eos.targetsize"])
        ?? (ulong?)request.ContentLength
        ?? Number(request.Headers["X-Expected-Entity-Length"]);

    private static ulong? Number(string? text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;

    /// <summary>The keys of the query that EOS and XRootD know; those of others mean nothing here.</summary>
    public static ImmutableSortedDictionary<string, string> QueryOf(HttpRequest request) =>
        request
            .Query.Where(pair => RequestOptions.IsKey(pair.Key))
            .ToImmutableSortedDictionary(pair => pair.Key, pair => pair.Value.ToString(), StringComparer.Ordinal);
}
