using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Checks, as root, whether S3 serves a directory. Bucket settings alone may have been copied.</summary>
internal sealed class BucketFinder(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    /// <summary>Checks whether a directory is in the buckets directory or linked there by its owner or root.</summary>
    public async Task<bool> IsBucketAsync(EosPath path, DirectoryRecord directory)
    {
        var (buckets, missing) = await ResolveDirectoryIdAsync(
            EosPath.ParseUnchecked(ObjectNames.BucketsOf(Facts.Settings.Instance))
        );
        if (missing is not null || buckets.Directory == directory.Parent)
            return missing is null;

        await foreach (var entry in ReadAsync(buckets.Directory))
        {
            if (
                entry is FileEntry link
                && IsTrusted(link.File)
                && (await ResolveDirectoryIdAsync(buckets.Path.Child(link.Name))).Value?.Directory == directory.Id
            )
                return true;
        }
        return false;

        bool IsTrusted(FileRecord link) =>
            link.IsLink
            && (link.Owner.Uid == directory.Owner.Uid || (link.Owner.Uid == 0 && link.Link.TrimEnd('/') == $"{path}"));
    }

    /// <summary>Returns the buckets that would become unreachable by name if the given directory moved.</summary>
    public async Task<List<KnownPlace>> FindBelowAsync(EosPath above)
    {
        var found = new List<KnownPlace>();
        var (buckets, missing) = await ResolveDirectoryIdAsync(
            EosPath.ParseUnchecked(ObjectNames.BucketsOf(Facts.Settings.Instance))
        );
        if (missing is not null)
            return found;
        var movesAll = Scopes.IsWithin($"{buckets.Path}", $"{above}");
        await foreach (var entry in ReadAsync(buckets.Directory))
        {
            if (!movesAll && entry is not FileEntry { File.IsLink: true })
                continue;
            if (await GetCachedDirectoryAsync(buckets.Path.Child(entry.Name)) is not ({ } bucket, null))
                continue;
            if (movesAll || Scopes.IsWithin($"{bucket.Path}", $"{above}"))
                found.Add(bucket);
        }
        return found;
    }

    public async IAsyncEnumerable<DirectoryEntry> ReadAsync(DirectoryId directory)
    {
        await foreach (var page in Session.ReadPagesAsync(directory))
        foreach (var entry in page?.Entries ?? [])
            yield return entry;
    }
}
