using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>Adapts the WebDAV requests of Nextcloud's desktop client, and the responses to them.</summary>
internal static partial class SyncRequests
{
    private const string ChecksumHeader = "OC-Checksum";

    /// <summary>The time for a change to reach the ETags above it, and for a client to act on a listing.</summary>
    private static readonly TimeSpan UnseenChangeTime = TimeSpan.FromSeconds(10);

    public static bool Serves(string path) => PrefixOf(path) is not null;

    /// <summary>Returns the part of a URL path that stands for the top folder, or null for other paths.</summary>
    public static string? PrefixOf(string path) => Prefix().Match(path) is { Success: true } found ? found.Value : null;

    public static bool IsDesktopClient(HttpRequest request) =>
        request.Headers.UserAgent.ToString().Contains("mirall/", StringComparison.Ordinal);

    /// <summary>
    /// Adds the conditions that the desktop client leaves out. It uploads without <c>If-Match</c>, and renames, only
    /// to names that it has seen free, so it would overwrite what another client has stored there since.
    /// </summary>
    public static void Prepare(HttpContext http)
    {
        var (method, headers) = (http.Request.Method, http.Request.Headers);
        if (IsDesktopClient(http.Request))
        {
            if (method == "PUT" && headers.IfMatch.Count == 0)
                headers.IfNoneMatch = "*";
            if (method == "MOVE")
                headers["Overwrite"] = "F";

            // The client cannot parse GMT here. Without the time of its last poll, it also checks the connection.
            if (method == "PROPFIND")
                http.Response.Headers.Date = FileHeaders
                    .Date(SystemClock.Instance.Now)
                    .Replace("GMT", "+0000", StringComparison.Ordinal);
        }

        http.Response.OnStarting(() => WriteChecksumAsync(http.Response.Headers));
    }

    /// <summary>Makes an upload keep the id of the file that it replaces, and move that file to the bin.</summary>
    public static async Task<PutOptions> KeepReplacedAsync(NamespaceCall call, PutOptions options)
    {
        if (!call.IsSync || !options.Overwrite)
            return options;

        var replaced = options.Replaces;
        if (replaced is null && await call.FindAsync(call.Path) is { Kind: EntryKind.File } file)
            replaced = new FileId(file.Id);
        return options with { Replaces = replaced, Continues = replaced is not null };
    }

    /// <summary>
    /// Rejects the desktop client's deletion of a file that has just changed. The request has no condition, so the
    /// client may not have seen that change. After status 423 it lists the directory and decides again.
    /// </summary>
    /// <returns>The file that was checked, or null for other requests.</returns>
    public static async Task<Entry?> CheckDeletionAsync(NamespaceCall call)
    {
        if (!call.IsSync || !IsDesktopClient(call.Request))
            return null;
        if (await call.FindAsync(call.Path) is not { Kind: EntryKind.File } file)
            return null;

        if ((SystemClock.Instance.Now - file.Attributes.Times.Changed).Duration() >= UnseenChangeTime)
            return file;

        throw new HttpStatusException(
            StatusCodes.Status423Locked,
            Errno.Busy,
            $"{call.Name} has just been changed; it can be deleted in a few seconds"
        );
    }

    /// <summary>Adds the id of a created file or directory to the response.</summary>
    public static async Task FinishAsync(NamespaceCall call)
    {
        var response = call.Response;
        var isCreated =
            call.Request.Method == "MKCOL" || (call.Request.Method == "PUT" && response.Headers.ETag.Count > 0);
        if (!isCreated || response.HasStarted)
            return;

        var path = await UnicodeNames.ResolveAsync(call, ChunkedUploads.FileOf(call));
        response.Headers["OC-FileId"] = SyncProperties.IdOf(await call.Client.StatStoredAsync(path, call.Cancel));
    }

    /// <summary>
    /// Fails unless a name that MKCOL has found is a directory. The client would take 405 for success, upload through
    /// a symbolic link, and delete its own copy when no listing shows the link.
    /// </summary>
    public static async Task RequireDirectoryAsync(NamespaceCall call)
    {
        if (call.IsSync && await call.Client.InfoAsync(call.Name, call.Cancel) is not DirectoryInformation)
            throw new EosException(Errno.Exists, $"{call.Name} exists, and is not a directory");
    }

    /// <summary>The client rejects a download whose checksum it cannot compute, or prints differently.</summary>
    private static Task WriteChecksumAsync(IHeaderDictionary headers)
    {
        if (
            headers.Remove(ChecksumHeader)
            && DigestHeader.Read(headers["Digest"].ToString()) is [var stored, ..]
            && SyncProperties.Format(stored) is { } checksum
        )
            headers[ChecksumHeader] = checksum;
        return Task.CompletedTask;
    }

    [GeneratedRegex(@"^/remote\.php/(?:webdav|dav/files/[^/]+)(?=/|\z)")]
    private static partial Regex Prefix();
}
