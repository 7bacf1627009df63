using System.Globalization;
using Eos.Api;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;

namespace Eos.Host.Http;

/// <summary>Keeps the names and times that sync clients send and get within what both sides can handle.</summary>
internal static class SyncLimits
{
    /// <summary>The desktop client reports an error for an entry with a time outside this range, in seconds.</summary>
    private const long MinTime = 1,
        MaxTime = uint.MaxValue - 1;

    /// <summary>Checks a request at a sync URL, and limits the time in its response.</summary>
    public static void Apply(HttpContext http, string path)
    {
        var request = http.Request;
        if (request.Method is "PUT" or "POST" or "MKCOL" or "LOCK")
            RequireListed(path);
        else if (request.Method is "MOVE" or "COPY")
            RequireListed(RequestPath.Of(request.Headers["Destination"].ToString()) ?? "");

        if (request.Headers.ContainsKey(ChunkedUploads.Header) && SyncRequests.IsDesktopClient(request))
            throw new EosException(Errno.Invalid, "the server was upgraded; restart the client to upload large files");

        http.Response.OnStarting(() =>
        {
            var headers = http.Response.Headers;
            if (HeaderUtilities.TryParseDate(headers.LastModified.ToString(), out var modified))
                headers.LastModified = DateOf(modified.ToUnixTimeSeconds());
            return Task.CompletedTask;
        });
    }

    /// <summary>Formats the modification time that is closest to a stored one among those the client accepts.</summary>
    public static string DateOf(long seconds) =>
        DateTimeOffset
            .FromUnixTimeSeconds(Math.Clamp(seconds, MinTime, MaxTime))
            .ToString("R", CultureInfo.InvariantCulture);

    /// <summary>Rejects a name that listings leave out, because the client would then delete its own copy.</summary>
    private static void RequireListed(string path)
    {
        if (Array.Find(path.Split('/'), name => !EntryRoles.OfName(name).IsListed()) is { } reserved)
            throw new EosException(Errno.Invalid, $"the name '{reserved}' is reserved on the server; rename it");
    }
}
