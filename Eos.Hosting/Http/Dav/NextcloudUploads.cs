using System.Text.RegularExpressions;
using System.Xml.Linq;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Host.Http.DavXml;

namespace Eos.Host.Http;

/// <summary>
/// Serves Nextcloud's chunked uploads at <c>/remote.php/dav/uploads/USER/ID</c>: a MKCOL, a PUT for each numbered
/// chunk, and a MOVE of <c>.file</c>. That MOVE is turned into a PUT of its destination, with the chunks as its body.
/// </summary>
/// <param name="login">The request's <c>user:password</c> pair, or empty.</param>
internal sealed partial class NextcloudUploads(NamespaceCall call, string login)
{
    private const string WholeFile = ".file";

    private readonly Match _url = Url().Match(call.Name);

    private string Id => _url.Groups["id"].Value;

    /// <summary>The last name of the URL, or empty if the request is about the whole upload.</summary>
    private string Chunk => _url.Groups["chunk"].Value;

    private string? Destination =>
        RequestPath.Of(call.Request.Headers["Destination"].ToString()) is { } path && SyncRequests.Serves(path)
            ? path
            : null;

    public static bool Serves(string path) => NamespaceCall.IsWithin(path, "/remote.php/dav/uploads");

    /// <summary>Responds to a request. The MOVE that ends an upload is turned into a PUT of all chunks.</summary>
    /// <returns>The path of the PUT that the request has become, or null if it has been answered.</returns>
    public async Task<string?> ServeAsync()
    {
        var folders = await ChunkFolders.OfCallerAsync(call, Destination);
        var folder = _url.Success ? await folders.FindAsync(Id) : null;
        if (_url.Success && folder is null && (call.Request.Method, Chunk) is ("MKCOL", ""))
        {
            await folders.BeginAsync(Id, DeviceOf(login));
            call.Response.StatusCode = StatusCodes.Status201Created;
            return null;
        }

        if (folder is null)
            throw new EosException(Errno.NoEntry, $"{call.Name}: no such upload");
        if ((call.Request.Method, Chunk) is ("MOVE", WholeFile))
            return await RewriteMoveAsync(folder);

        await DispatchAsync(folder);
        return null;
    }

    /// <summary>Turns the conditions that a MOVE has for its destination into those of a PUT.</summary>
    public static void RewriteConditions(HttpRequest request)
    {
        var headers = request.Headers;
        var conditions = IfHeader.Parse(headers["If"].ToString()).Lists switch
        {
            [] => [],
            [var list] when !list.Conditions.Any(one => one.IsNot) => list.Conditions,
            _ => throw new EosException(Errno.Invalid, "the If header may name only the file's ETag and its locks"),
        };
        headers.Remove("If");
        if (conditions.Where(one => !one.IsTag).Select(one => $"<{one.Value}>").ToList() is [_, ..] tokens)
            headers["If"] = $"({string.Join(' ', tokens)})";
        if (conditions.FirstOrDefault(one => one.IsTag) is { } tag)
            headers.IfMatch = tag.Value;
        else if (!DavHeaders.Overwrites(request))
            headers.IfNoneMatch = "*";
    }

    /// <summary>Each device has its own password, whose id is not secret.</summary>
    private static string DeviceOf(string login) =>
        login.Split(':', 2) is [_, var password] && password.StartsWith(Passwords.Prefix, StringComparison.Ordinal)
            ? Passwords.IdOf(password)
            : "";

    private Task DispatchAsync(PartsFolder folder) =>
        (call.Request.Method, Chunk) switch
        {
            ("PROPFIND", "") => ListAsync(folder),
            ("PUT", not "") => PutAsync(folder),
            ("DELETE", _) => DeleteAsync(folder),
            var (method, _) => throw new HttpStatusException(
                StatusCodes.Status405MethodNotAllowed,
                Errno.NotSupported,
                $"{call.Name}: an upload that has begun does not support {method} here"
            ),
        };

    private string PathOfChunk(PartsFolder folder) =>
        Digits.TryParse(Chunk, out int number) && number <= UploadNames.MaxParts
            ? $"{folder.Folder}/{number}"
            : throw new EosException(Errno.Invalid, $"a chunk's name must be a number up to {UploadNames.MaxParts}");

    private async Task PutAsync(PartsFolder folder)
    {
        var options = new PutOptions((ulong?)call.Request.ContentLength);
        await call.Client.PutAsync(PathOfChunk(folder), call.Request.Body, options, cancel: call.Cancel);
        call.Response.StatusCode = StatusCodes.Status201Created;
    }

    private async Task DeleteAsync(PartsFolder folder)
    {
        if (Chunk.Length == 0)
            await call.Client.DropUploadAsync(folder.At, call.Cancel);
        else
            await call.Client.RemoveAsync(PathOfChunk(folder), cancel: call.Cancel);
        call.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>Lists the chunks with their sizes, from which a client resumes.</summary>
    private async Task ListAsync(PartsFolder folder)
    {
        var chunks = DavHeaders.Depth(call.Request) == 0 ? [] : await ReadChunksAsync(folder);
        var self = Describe($"{call.Name}/", new XElement(Dav + "resourcetype", new XElement(Dav + "collection")));
        var rows = chunks.Select(chunk =>
            Describe(
                $"{call.Name}/{chunk.Number}",
                new XElement(Dav + "resourcetype"),
                new XElement(Dav + "getcontentlength", chunk.Part.Size)
            )
        );
        await SendXmlAsync(
            call,
            StatusCodes.Status207MultiStatus,
            "multistatus",
            rows.Prepend(self).ToAsyncEnumerable()
        );

        static XElement Describe(string url, params XElement[] properties) =>
            Response(url, properties.Select(property => (StatusCodes.Status200OK, property)));
    }

    private async Task<List<(int Number, FileSnapshot Part)>> ReadChunksAsync(PartsFolder folder) =>
        await ChunkedUploads.ReadPartsAsync(folder, await ChunkedUploads.RequireOwnerAsync(call, folder), call.Cancel);

    private async Task<string> RewriteMoveAsync(PartsFolder folder)
    {
        var destination = Destination ?? throw new EosException(Errno.Invalid, "Destination must be one of your files");
        var chunks = await ReadChunksAsync(folder);
        if (chunks is not [{ Number: <= 1 } first, ..] || chunks[^1].Number - first.Number != chunks.Count - 1)
            throw new EosException(Errno.Invalid, $"{call.Name}: a chunk is missing");

        RewriteConditions(call.Request);
        call.Request.Method = HttpMethods.Put;
        call.Http.Features.Set(new StoredChunks(folder, [.. chunks.Select(chunk => chunk.Part)]));
        return destination;
    }

    [GeneratedRegex(@"^/remote\.php/dav/uploads/[^/]+/(?<id>[^/]+)(?:/(?<chunk>[^/]+))?\z")]
    private static partial Regex Url();
}
