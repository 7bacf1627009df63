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
    /// <summary>The path of the directory that contains the buckets.</summary>
    public EosPath Top => EosPath.ParseUnchecked(ObjectNames.BucketsOf(Facts.Settings.Instance));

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
            link.IsLink && BucketLinks.IsServed(link.Owner, link.Link, directory.Owner, $"{path}");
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

    /// <summary>Returns the directories and links that may be buckets.</summary>
    public async Task<Result<List<DirectoryEntry>>> ReadAllAsync()
    {
        var (buckets, end) = await FindBucketsDirectoryAsync();
        if (buckets is null)
            return new([], end);

        (var entries, end) = await ReadAsync(buckets.Directory);
        if (end is not null)
            return new(end);
        return entries.FindAll(entry =>
            ObjectNames.IsPlain(entry.Name) && entry is ChildEntry or FileEntry { File.IsLink: true }
        );
    }

    /// <summary>Reads the bucket of such an entry. Returns null without an error if S3 does not serve it.</summary>
    public async Task<Result<FoundDirectory?>> OpenAsync(DirectoryEntry entry)
    {
        Context.NoteProgress();
        var (found, end) = await StatEntryAsync(Top.Child(entry.Name), follow: true);
        if (end is not null && !IsBadTarget(end))
            return new(end);

        var isServed =
            found is FoundDirectory bucket
            && (
                entry is not FileEntry { File: var link }
                || BucketLinks.IsServed(link.Owner, link.Link, bucket.Record.Owner, $"{bucket.Path}")
            );
        return new(isServed ? found as FoundDirectory : null, null);
    }

    /// <summary>Reads a bucket by its name. Returns null without an error if S3 serves none under that name.</summary>
    public async Task<Result<FoundDirectory?>> FindNamedAsync(string name)
    {
        if (EosPath.CheckName(name) is not null || !ObjectNames.IsPlain(name))
            return new(null, null);

        var ((_, found), end) = await LookUpInParentAsync(Top.Child(name));
        if (end is not null)
            return new(null, IsBadTarget(end) ? null : end);
        return found.Entry is { } entry ? await OpenAsync(entry) : new(null, null);
    }

    /// <summary>Returns a directory's path, or null if it has none.</summary>
    public Task<EosPath?> FindPathAsync(DirectoryId directory) => AscendAsync(directory, []);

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

    /// <summary>Checks for an error that any user can cause with a link, and that must not fail a listing.</summary>
    private static bool IsBadTarget(IFinal end) =>
        end is Refused { Why: var error }
        && error is Errno.NoEntry or Errno.NotADirectory or Errno.Loop or Errno.Invalid or Errno.NameTooLong;

    /// <summary>Returns null without an error if the instance has no buckets directory.</summary>
    private async Task<Result<Place?>> FindBucketsDirectoryAsync()
    {
        var (place, end) = await ResolveDirectoryIdAsync(Top);
        return end switch
        {
            null => new(place, null),
            Refused { Why: Errno.NoEntry or Errno.NotADirectory or Errno.Loop } => new(null, null),
            _ => new(end as Refused ?? Refuse(Errno.TryAgain, $"{Top}: does not respond")),
        };
    }
}
