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
/// Stores the files that are sent to upload links. Only the path, the modification time and the body are used, so that
/// nothing can select a layout, a range or an existing file. Thread-safe.
/// </summary>
internal sealed class LinkUploads
{
    /// <summary>The max length of a name, which leaves room for the suffix that makes it unique.</summary>
    private const int MaxNameBytes = 240;

    private const int MaxDepth = 16;

    /// <summary>How long a tree's totals may take to include a file, at a second for each level.</summary>
    private static readonly TimeSpan TotalsLag = TimeSpan.FromSeconds(2 * MaxDepth);

    /// <summary>The bytes that each link had left after this node's latest upload into a folder.</summary>
    private readonly ConcurrentDictionary<string, (ulong Left, Instant Until)> _recent = new();

    /// <summary>The usage of this node's running uploads in bytes, by the id of the share.</summary>
    private readonly ConcurrentDictionary<string, ulong> _running = new();

    /// <summary>A leading dot would allow reserved names, and hidden files that programs read as settings.</summary>
    public static bool IsValidName(string name) =>
        name is [not '.', ..] && Encoding.UTF8.GetByteCount(name) <= MaxNameBytes && !name.Any(char.IsControl);

    /// <param name="timeout">How long the client may pause while it sends the body.</param>
    public async Task PutAsync(HttpContext http, OpenedLink link, string[] names, TimeSpan timeout)
    {
        if (names.Length is 0 or > MaxDepth || !names.All(IsValidName))
            throw new HttpStatusException(
                StatusCodes.Status400BadRequest,
                Errno.Invalid,
                $"a file needs a path of 1 to {MaxDepth} names, each of at most {MaxNameBytes} bytes and without a leading dot"
            );
        if ((ulong?)http.Request.ContentLength is not { } size || http.Request.Headers.ContentRange.Count > 0)
            throw new HttpStatusException(
                StatusCodes.Status411LengthRequired,
                Errno.Invalid,
                "send the whole file, with a Content-Length header"
            );
        RequireRoom(size, link.UploadLimit);

        // The reservation comes first, so that every other upload is either reserved or in the directory's usage.
        var maxUsage = ShareLink.UsageOf((ulong)names.Length, size);
        var reserved = _running.AddOrUpdate(link.Id, maxUsage, (_, sum) => sum + maxUsage) - maxUsage;
        try
        {
            var (path, token, left, newFolders) = await link.PlanUploadAsync(names);
            var folderUsage = ShareLink.UsageOf(newFolders, 0);
            left = LimitByRecent(link, left);
            RequireRoom(reserved + folderUsage + size, left);
            if (newFolders > 0) // The folders stay even if the upload fails.
                RecordRecent(link, left, folderUsage);

            var (client, cancel) = (link.ClientFor(token), http.RequestAborted);
            if (names.Length > 1)
                await client.MakeDirectoryAsync(NamespaceCall.ParentOf(path), parents: true, cancel: cancel);
            await using var file = new UploadStream(client, path, OptionsFor(http.Request, size));
            var body = http.Request.BodyReader;
            await IdleTimeoutReader.ReadAllAsync(body, timeout, data => WriteAsync(file, data, cancel), cancel);

            // Meanwhile, the link may have ended, or other nodes may have filled the directory.
            left = LimitByRecent(link, (await link.PlanUploadAsync(names)).Left);
            RequireRoom(size, left);
            await file.CommitAsync(cancel);
            if (names.Length > 1 || _recent.ContainsKey(link.Id))
                RecordRecent(link, left, ShareLink.UsageOf(1, size));
        }
        finally
        {
            _running.AddOrUpdate(link.Id, 0UL, (_, sum) => sum - maxUsage);
            _running.TryRemove(KeyValuePair.Create(link.Id, 0UL));
        }

        http.Response.StatusCode = StatusCodes.Status201Created;
    }

    private static PutOptions OptionsFor(HttpRequest request, ulong size)
    {
        var options = new PutOptions(size, Overwrite: false);
        return Digits.Parse<uint>(UploadHeaders.Modified(request)) is { } seconds
            ? options with
            {
                Query = options.Query.Add(Gateway.GatewayProtocol.ModifiedOption, $"{seconds}"),
            }
            : options;
    }

    /// <summary>Lowers the gateway's answer while the totals that it has read may lack this node's uploads.</summary>
    private ulong LimitByRecent(OpenedLink link, ulong left)
    {
        foreach (var old in _recent.Where(one => one.Value.Until < BootClock.Instance.Now))
            _recent.TryRemove(old);
        return _recent.TryGetValue(link.Id, out var recent) ? Math.Min(left, recent.Left) : left;
    }

    private void RecordRecent(OpenedLink link, ulong left, ulong usage)
    {
        _recent.AddOrUpdate(link.Id, After(left), (_, other) => After(Math.Min(left, other.Left)));

        (ulong, Instant) After(ulong before) => (before - Math.Min(before, usage), BootClock.Instance.Now + TotalsLag);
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
