using System.Collections.Concurrent;
using System.Net;
using System.Runtime.CompilerServices;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>A sync source that presents the keys under a prefix of an S3 bucket as a directory.</summary>
/// <param name="prefix">The key prefix, which is empty or ends with a slash.</param>
internal sealed class S3Directory(S3Bucket bucket, string prefix, DefaultEntryFactory entryFactory) : ISyncSource
{
    private const int ParallelProbes = 16,
        ProbeSize = 50;

    private readonly ConcurrentDictionary<string, ListedObject> _objects = [];

    /// <summary>The path of the keys below the directory of all buckets, if the server is an Eos instance.</summary>
    public string PathInBuckets => $"{bucket.Name}/{prefix}";

    public S3Bucket Bucket => bucket;

    public string Prefix => prefix;

    private bool OwnsClient { get; init; }

    private bool IsTop { get; init; }

    /// <summary>Opens a URL as a source in which the entry with the empty name is the URL's prefix.</summary>
    public static S3Directory Connect(string url, string? endpoint, bool opaqueETags, DefaultEntryFactory entryFactory)
    {
        if (
            url[S3Bucket.Scheme.Length..].Split('/', 2) is not [var name, .. var rest]
            || (name.Length == 0 && rest.Length > 0)
        )
            throw new EosException(Errno.Invalid, $"{url}: the URL has no bucket name");
        var prefix = rest is [{ Length: > 0 } given] ? given.TrimEnd('/') + "/" : "";
        var source = new S3Bucket(S3Profile.Connect(url, endpoint), name) { HasOpaqueETags = opaqueETags };
        return new(source, prefix, entryFactory) { OwnsClient = true };
    }

    public string PathOf(string name) => bucket.UrlOf(prefix + name);

    public Task<SyncEntry?> DescribeAsync(string name, CancellationToken cancel) =>
        Task.FromResult<SyncEntry?>(entryFactory.Directory(name));

    public ISyncSource Open(SyncEntry directory) =>
        new S3Directory(bucket, OwnsClient ? prefix : $"{prefix}{directory.Name}/", entryFactory)
        {
            IsTop = OwnsClient,
        };

    public async Task<List<SyncEntry>> ListAsync(CancellationToken cancel)
    {
        var (folders, entries) = (new HashSet<string>(), new List<SyncEntry>());
        await foreach (var page in ListAsync(prefix, null, cancel))
        {
            folders.UnionWith(page.Folders);
            foreach (var (name, one) in page.Objects.Where(one => !_objects.ContainsKey(one.Name)))
            {
                _objects[name] = new ListedObject(bucket, prefix + name, one.Size!.Value, one.ETag);
                entries.Add(
                    entryFactory.File(name, one.Size.Value, one.LastModified?.ToUniversalTime() ?? DateTime.UnixEpoch)
                );
            }
        }

        foreach (var names in folders.Chunk(ParallelProbes))
        {
            var found = await Task.WhenAll(names.Select(name => MayHaveKeysAsync($"{prefix}{name}/", cancel)));
            entries.AddRange(names.Where((_, index) => found[index]).Select(entryFactory.Directory));
        }

        return IsTop && prefix.Length > 0 && entries.Count == 0
            ? throw new EosException(Errno.NoEntry, $"{PathOf("")}: no key has this prefix")
            : entries;
    }

    public Task<Stream> ReadAsync(SyncEntry file, CancellationToken cancel) => _objects[file.Name].ReadAsync(cancel);

    /// <summary>Returns the server's extended request id, in which Eos identifies the bucket.</summary>
    public async Task<string?> ReadFingerprintAsync(CancellationToken cancel)
    {
        var request = new ListObjectsV2Request
        {
            BucketName = bucket.Name,
            Prefix = prefix,
            Delimiter = "/",
            MaxKeys = ProbeSize,
        };
        string? fingerprint = null;
        bucket.Client.AfterResponseEvent += Observe;
        await bucket.CallAsync(prefix, () => bucket.Client.ListObjectsV2Async(request, cancel), cancel);
        bucket.Client.AfterResponseEvent -= Observe;
        return fingerprint;

        void Observe(object sender, ResponseEventArgs response) =>
            (response as WebServiceResponseEventArgs)?.ResponseHeaders.TryGetValue(
                Api.ObjectNames.FingerprintHeader,
                out fingerprint
            );
    }

    public void Dispose()
    {
        if (OwnsClient)
            bucket.Client.Dispose();
    }

    /// <summary>Detects the folders that versioned buckets go on listing after all their keys were deleted.</summary>
    private async Task<bool> MayHaveKeysAsync(string folder, CancellationToken cancel)
    {
        try
        {
            await foreach (var page in ListAsync(folder, ProbeSize, cancel))
            {
                if (page.Objects.Count > 0)
                    return true;
                foreach (var name in page.Folders)
                {
                    if (await MayHaveKeysAsync($"{folder}{name}/", cancel))
                        return true;
                }
            }

            return false;
        }
        catch (EosException)
        {
            return true; // The folder's own listing reports the error.
        }
    }

    /// <summary>Lists the names in a folder page by page. Throws if a page is inconsistent with the request.</summary>
    private async IAsyncEnumerable<(List<string> Folders, List<(string Name, S3Object Object)> Objects)> ListAsync(
        string folder,
        int? pageSize,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        var tokens = new HashSet<string>();
        var request = new ListObjectsV2Request
        {
            BucketName = bucket.Name,
            Prefix = folder,
            Delimiter = "/",
            Encoding = EncodingType.Url,
            MaxKeys = pageSize,
        };
        do
        {
            var page = await bucket.CallAsync(folder, () => bucket.Client.ListObjectsV2Async(request, cancel), cancel);
            var next = page.IsTruncated == true ? page.NextContinuationToken : null;
            if (page.IsTruncated != false && (string.IsNullOrEmpty(next) || !tokens.Add(next)))
                throw Invalid("is incomplete");
            if (page.S3Objects?.Exists(one => one.Size is null or < 0) == true)
                throw Invalid("has an object without a size");

            request.ContinuationToken = next;
            yield return (
                [.. (page.CommonPrefixes ?? []).Select(key => NameOf(key, "/"))],
                [.. (page.S3Objects ?? []).Select(one => (NameOf(one.Key, ""), one))]
            );

            string NameOf(string? listed, string suffix)
            {
                var key = (page.Encoding == EncodingType.Url ? WebUtility.UrlDecode(listed) : listed) ?? "";
                return
                    key.StartsWith(folder, StringComparison.Ordinal)
                    && key[folder.Length..].Split('/')[0] is var name
                    && key == folder + name + suffix
                    ? name
                    : throw Invalid($"has the key '{key}', which does not belong there");
            }
        } while (request.ContinuationToken is not null);

        EosException Invalid(string what) =>
            new(Errno.BadMessage, $"{bucket.UrlOf(folder)}: the server's listing {what}");
    }
}
