using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Api.KeyProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Client methods for the requests of <see cref="KeyProtocol"/>.</summary>
internal static class KeyRequests
{
    public static Task<KeyFound> FindKeyAsync(
        this EosClient client,
        KeyAddress at,
        string version,
        CancellationToken cancel
    ) => client.AskAsync<KeyFound>(head => new FindKey(head, at, version), cancel);

    /// <returns>The path of the key's directory.</returns>
    public static async Task<string> PrepareKeyAsync(
        this EosClient client,
        KeyAddress at,
        CachedBucket? cached,
        CancellationToken cancel
    ) => (await client.AskAsync<KeyFound>(head => new PrepareKey(head, at) { Bucket = cached }, cancel)).Path;

    public static async Task<FileRecord?> ChangeKeyAsync(
        this EosClient client,
        KeyAddress at,
        KeyChange change,
        CancellationToken cancel
    ) => (await client.AskAsync<KeyFound>(head => new ChangeKey(head, at, change), cancel)).File;

    /// <summary>Removes the keys of an unversioned bucket that need only an unlink, and returns them.</summary>
    public static async Task<HashSet<string>> RemoveKeysAsync(
        this EosClient client,
        KeyAddress bucket,
        IEnumerable<string> keys,
        CancellationToken cancel
    )
    {
        var responses = await Task.WhenAll(
            Batch(keys)
                .Select(some => client.AskAsync<KeysRemoved>(head => new RemoveKeys(head, bucket, [.. some]), cancel))
        );
        return [.. responses.SelectMany(response => response.Keys)];
    }

    /// <summary>Divides keys among requests, so that a folder is in as few of them as possible.</summary>
    public static List<List<string>> Batch(IEnumerable<string> keys)
    {
        var batches = new List<List<string>>();
        var folders = keys.Distinct().Order(StringComparer.Ordinal).GroupBy(key => key[..(key.LastIndexOf('/') + 1)]);
        foreach (var some in folders.SelectMany(folder => folder.Chunk(RemoveKeys.MaxKeys)))
        {
            if (batches is [.., var last] && last.Count + some.Length <= RemoveKeys.MaxKeys)
                last.AddRange(some);
            else
                batches.Add([.. some]);
        }

        return batches;
    }

    /// <summary>
    /// Creates the parent directory of all buckets with mode 0, denies writes to the user <c>nobody</c>, and then opens
    /// it to users. If the caller stops in between, the directory stays closed until the next call.
    /// </summary>
    public static async Task CreateBucketsDirectoryAsync(this EosClient root, string path, CancellationToken cancel)
    {
        await root.MakeDirectoryAsync(path, parents: true, mode: 0, cancel);
        if (((await root.StatAsync(path, cancel)).Attributes.Mode & Modes.PermissionsAndSticky) != 0)
            return;
        await root.EditAclAsync(path, $"u:{VirtualIdentity.NobodyId}=!w", ofUser: false, cancel: cancel);
        await root.ChangeModeAsync(path, Modes.Parse("1777"), CancellationToken.None);
    }

    public static Task DropUploadAsync(this EosClient client, KeyAddress at, CancellationToken cancel) =>
        client.AskAsync<Done>(head => new DropUpload(head, at), cancel);

    /// <summary>Removes what is left of an upload. Errors are ignored, because any leftovers expire.</summary>
    public static async Task TryDropUploadAsync(this EosClient client, KeyAddress at) =>
        await client.DropUploadAsync(at, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Lists keys page by page until the range's limit is reached or no keys remain.</summary>
    public static async Task<List<KeyRow>> ListKeysAsync(
        this EosClient client,
        KeyAddress at,
        string delimiter,
        KeyRange range,
        CancellationToken cancel
    )
    {
        var rows = new List<KeyRow>();
        for (var next = range; next is not null && rows.Count < range.Limit; )
        {
            var wanted = next with { Limit = range.Limit - rows.Count };
            var page = await client.AskAsync<KeyListing>(head => new ListKeys(head, at, delimiter, wanted), cancel);
            rows.AddRange(page.Rows);
            next = page.Next;
        }

        return rows;
    }

    /// <summary>Lists a bucket's unfinished uploads in pages.</summary>
    public static IAsyncEnumerable<UploadListing> ListUploadsAsync(
        this EosClient client,
        KeyAddress at,
        string prefix,
        CancellationToken cancel
    ) =>
        PageReader.ReadAsync(
            "",
            after =>
                client.AskAsync<UploadListing>(head => new ListUploads(head, at, after) { Prefix = prefix }, cancel),
            page => page.More ? page.Rows[^1].Id : null
        );
}
