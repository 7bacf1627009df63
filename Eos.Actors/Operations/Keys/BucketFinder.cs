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
    public async Task<Result<bool>> IsBucketAsync(EosPath path, DirectoryRecord directory)
    {
        var (buckets, end) = await FindBucketsDirectoryAsync();
        if (buckets is null || buckets.Directory == directory.Parent)
            return new(buckets is not null, end);

        (var entries, end) = await ReadAsync(buckets.Directory);
        if (end is not null)
            return new(end);
        foreach (var entry in entries)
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
    public async Task<Result<List<KnownPlace>>> FindBelowAsync(EosPath above)
    {
        var found = new List<KnownPlace>();
        var (buckets, end) = await FindBucketsDirectoryAsync();
        if (buckets is null)
            return new(found, end);

        (var entries, end) = await ReadAsync(buckets.Directory);
        if (end is not null)
            return new(end);
        var movesAll = Scopes.IsWithin($"{buckets.Path}", $"{above}");
        foreach (var entry in entries)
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

    /// <summary>Returns all entries of a directory, or the error of a page that cannot be read.</summary>
    public async Task<Result<List<DirectoryEntry>>> ReadAsync(DirectoryId directory)
    {
        var entries = new List<DirectoryEntry>();
        await foreach (var (page, end) in Session.ReadPagesAsync(directory))
        {
            if (end is not null)
                return new(end);
            entries.AddRange(page.Entries);
        }
        return entries;
    }

    /// <summary>Returns null without an error if the instance has no buckets directory.</summary>
    private async Task<Result<Place?>> FindBucketsDirectoryAsync()
    {
        var path = EosPath.ParseUnchecked(ObjectNames.BucketsOf(Facts.Settings.Instance));
        var (place, end) = await ResolveDirectoryIdAsync(path);
        return end switch
        {
            null => new(place, null),
            Refused { Why: Errno.NoEntry or Errno.NotADirectory or Errno.Loop } => new(null, null),
            _ => new(end as Refused ?? Refuse(Errno.TryAgain, $"{path}: does not respond")),
        };
    }
}
