using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using Eos.Transfers;
using Microsoft.AspNetCore.Http;

namespace Eos.Host.Http;

/// <summary>
/// Stores the files that are sent to upload links. Only the name and the body are used, so that no header or query
/// parameter can select a layout, a range or an existing file. Thread-safe.
/// </summary>
internal sealed class LinkUploads
{
    /// <summary>The max length of a name, which leaves room for the suffix that makes it unique.</summary>
    private const int MaxNameBytes = 240;

    /// <summary>The usage of this node's running uploads in bytes, by the id of the share.</summary>
    private readonly ConcurrentDictionary<string, ulong> _running = new();

    /// <summary>A leading dot would allow reserved names, and hidden files that programs read as settings.</summary>
    public static bool IsValidName(string name) =>
        name is [not '.', ..] && Encoding.UTF8.GetByteCount(name) <= MaxNameBytes && !name.Any(char.IsControl);

    /// <param name="timeout">How long the client may pause while it sends the body.</param>
    public async Task PutAsync(HttpContext http, OpenedLink link, string[] names, TimeSpan timeout)
    {
        if (names is not [var name] || !IsValidName(name))
            throw new HttpStatusException(
                StatusCodes.Status400BadRequest,
                Errno.Invalid,
                $"a file needs a name of at most {MaxNameBytes} bytes, without a slash or a leading dot"
            );
        if ((ulong?)http.Request.ContentLength is not { } size || http.Request.Headers.ContentRange.Count > 0)
            throw new HttpStatusException(
                StatusCodes.Status411LengthRequired,
                Errno.Invalid,
                "send the whole file, with a Content-Length header"
            );
        RequireRoom(size, link.UploadLimit);

        // The reservation comes first, so that every other upload is either reserved or in the directory's usage.
        var usage = ShareLink.UsageOf(1, size);
        var reserved = _running.AddOrUpdate(link.Id, usage, (_, sum) => sum + usage) - usage;
        try
        {
            var (path, token, left) = await link.PlanUploadAsync(name);
            RequireRoom(reserved + size, left);
            await using var file = new UploadStream(link.ClientFor(token), path, new(size, Overwrite: false));
            var cancel = http.RequestAborted;
            var body = http.Request.BodyReader;
            await IdleTimeoutReader.ReadAllAsync(body, timeout, data => WriteAsync(file, data, cancel), cancel);

            // Meanwhile, the link may have ended, or other nodes may have filled the directory.
            RequireRoom(size, (await link.PlanUploadAsync(name)).Left);
            await file.CommitAsync(cancel);
        }
        finally
        {
            _running.AddOrUpdate(link.Id, 0UL, (_, sum) => sum - usage);
            _running.TryRemove(KeyValuePair.Create(link.Id, 0UL));
        }

        http.Response.StatusCode = StatusCodes.Status201Created;
    }

    private static async Task WriteAsync(UploadStream file, ReadOnlySequence<byte> data, CancellationToken cancel)
    {
        foreach (var segment in data)
            await file.WriteAsync(segment, cancel);
    }

    private static void RequireRoom(ulong size, ulong left)
    {
        if (size > left || left == 0)
            throw new EosException(Errno.FileTooLarge, "the size limit of the link is exceeded");
    }
}
