using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using Eos.Client;
using Eos.Gateway;
using Eos.Host.XRootD.Commands;
using Eos.Kernel;
using Eos.Scheduling;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>
/// Handles GET, PUT and PATCH of a file. The gateway chooses a data port; the client is redirected there or, at a
/// WebDAV port, its request is relayed. So is one whose redirect would change the scheme.
/// </summary>
internal sealed class ContentsRequests(ContentsRelay relay, ResourceReport report, HttpSettings settings)
{
    /// <param name="sendsType">Whether to send the file's content type and encoding.</param>
    public Task GetAsync(NamespaceCall call, bool sendsType = true)
    {
        var query = QueryOf(call.Request);
        if (RequestOptions.ParseToRead(query).Refusal is { } bad)
            throw new EosException(bad.Why, bad.Text);
        return TransferAsync(
            call,
            excluded =>
                call.Client.AskAsync<GatewayProtocol.Redirect>(
                    head => new GatewayProtocol.OpenRead(head, call.Path)
                    {
                        Excluded = excluded,
                        Options = query,
                        IsRelayed = call.IsRelayed,
                    },
                    call.Cancel
                ),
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
        if (call.Device is { IsPrivateUpload: true })
            query = query.SetItem(Api.CopyOptions.Private, "1");
        if (call.Http.Features.Get<StoredChunks>() is { } chunks)
        {
            await chunks.PutAsync(call, query);
            return;
        }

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
        var isForNew = request.Headers.IfNoneMatch == "*"; // The directory checks this at open and at commit.
        var isAllSaid = isForNew && request.Headers.IfMatch.Count == 0;
        var options = new PutOptions(AnnouncedSize(request), !isForNew)
        {
            Query = ContentTypes.AddToOptions(query, call),
        };
        options = options.Replacing(isAllSaid ? null : await Preconditions.CheckAsync(call));
        options = await SyncRequests.KeepReplacedAsync(call, options);
        if (!call.IsRelayed)
        {
            await TransferAsync(call, excluded =>
                call.Client.OpenWriteAsync(call.Path, options, excluded, call.Cancel)
            );
            return;
        }

        RequireTls(request);
        await RelayedPut.RunAsync(call, options with { Server = relay.Sender }, settings.ClientTimeout);
    }

    public Task PatchAsync(NamespaceCall call)
    {
        if (UpdateRange.Find(call.Request) is null && call.Request.ContentType != UpdateFrames.MediaType)
            throw new EosException(Errno.Invalid, "PATCH needs a Content-Range or X-Update-Range header");
        RequireLength(call);
        return UpdateAsync(call);
    }

    private Task UpdateAsync(NamespaceCall call) => TransferAsync(call, async _ =>
        {
            await Preconditions.CheckAsync(call);
            var range = call.Request.ContentType == UpdateFrames.MediaType ? null : UpdateRange.Find(call.Request);
            var redirect = await call.Client.OpenUpdateAsync(
                head => new GatewayProtocol.OpenUpdate(head, call.Path) { FirstOffset = range?.MinOffset ?? 0 },
                call.Cancel
            );
            await Preconditions.CheckAsync(call); // The commit detects any later change.
            return redirect;
        });

    /// <summary>Relays the request or redirects it with 307, passing the upload checks on in the query.</summary>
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
            RequireTls(call.Request);
        var redirect = await open([]);
        if (redirect.IsReport)
        {
            await report.SendAsync(call.Http);
            return;
        }

        if (call.IsRelayed || MustRelay(call.Request, redirect))
        {
            await relay.RunAsync(
                call.Http,
                excluded => excluded.IsEmpty ? Task.FromResult(redirect) : open(excluded),
                QueryFor
            );
            return;
        }

        if (Traces.AreCollected && Activity.Current is { } span)
            query += $"&{Traces.ParentKey}={span.Id}";
        Redirects.Answer(call.Http, UrlFor(call.Request, redirect).AbsoluteUri + QueryFor(redirect));
        if (redirect.Warning.Length > 0)
            call.Response.Headers["X-Eos-Warning"] = redirect.Warning;

        string QueryFor(GatewayProtocol.Redirect to) => sendsType ? query + ContentTypes.ToQuery(call, to) : query;
    }

    /// <summary>
    /// An HTTPS client must not be sent to a data port without TLS. A local client of an instance that requires TLS
    /// may not trust the certificate of a data port.
    /// </summary>
    private bool MustRelay(HttpRequest request, GatewayProtocol.Redirect redirect) =>
        request.IsHttps
            ? redirect.ServerKeys.IsEmpty
            : !redirect.ServerKeys.IsEmpty && !settings.Network.AllowsPlain && !settings.EncryptsContents;

    public void RequireTls(HttpRequest request)
    {
        if (settings.EncryptsContents && !request.IsHttps)
            throw new EosException(Errno.AccessDenied, "this node transfers file contents only over TLS");
    }

    /// <summary>
    /// Requires Content-Length or Expect before a redirect. A client that cannot rewind its body would resend only the
    /// rest; a length detects that, and Expect prevents it.
    /// </summary>
    private static void RequireLength(NamespaceCall call)
    {
        var headers = call.Request.Headers;
        var waits = headers.Expect.ToString().Equals("100-continue", StringComparison.OrdinalIgnoreCase);
        if (!call.IsRelayed && headers.TransferEncoding.Count > 0 && !waits)
            throw new HttpStatusException(
                StatusCodes.Status411LengthRequired,
                Errno.Invalid,
                "a body of unknown length cannot be resent after a redirect: send Expect: 100-continue, or Content-Length"
            );
    }

    /// <summary>
    /// Returns the data port's URL. A loopback address means this machine, so it is replaced with the host name from
    /// the request.
    /// </summary>
    private static Uri UrlFor(HttpRequest request, GatewayProtocol.Redirect redirect)
    {
        var isHere = IPAddress.TryParse(redirect.Host, out var address) && IPAddress.IsLoopback(address);
        var name = request.Host.Host;
        if (!isHere || Uri.CheckHostName(name) == UriHostNameType.Unknown)
            return redirect.Url;
        return (redirect with { Host = name }).Url;
    }

    /// <summary>Returns the declared size. macOS sends a chunked body with its size in a custom header.</summary>
    private static ulong? AnnouncedSize(HttpRequest request) =>
        Digits.Parse<ulong>(request.Query["eos.targetsize"])
        ?? (ulong?)request.ContentLength
        ?? Digits.Parse<ulong>(request.Headers["X-Expected-Entity-Length"]);

    /// <summary>Returns the EOS and XRootD query parameters and ignores all others.</summary>
    public static ImmutableSortedDictionary<string, string> QueryOf(HttpRequest request) =>
        request
            .Query.Where(pair => RequestOptions.IsKey(pair.Key))
            .ToImmutableSortedDictionary(pair => pair.Key, pair => pair.Value.ToString(), StringComparer.Ordinal);
}
