using Amazon.S3;
using Amazon.S3.Model;
using Eos.Api;
using Eos.Client;
using ObjectAttributes = Eos.Api.ObjectAttributes;

namespace Eos.Cli.Sync;

/// <summary>The locks and grants of a version on another server.</summary>
/// <param name="Retention">The retention, or null if it has none or that has ended.</param>
/// <param name="Grants">The grants to users other than the bucket's owner, or null if they are unknown.</param>
internal sealed record VersionProtection(Retention? Retention, bool IsHeld, List<S3Grant>? Grants)
{
    public bool HasLongerRetentionThan(FileRecord? copy) =>
        Retention is { } wanted
        && (
            copy is null
            || Retention.Of(copy.Attributes) is not { } kept
            || kept.Until < wanted.Until
            || (wanted.IsCompliance && !kept.IsCompliance)
        );

    public bool HasHoldUnlike(FileRecord? copy) =>
        IsHeld && copy?.Attributes.GetValueOrDefault(ObjectAttributes.LegalHold) != "ON";
}

/// <summary>Reads the versions of a bucket's keys from another server, and those of their copies.</summary>
internal sealed class SourceKeys(ImportContext context, SourceBucket source, CancellationToken cancel)
{
    private readonly S3Bucket _bucket = source.Bucket;

    public SourceBucket Source => source;

    private bool HasVersions => source.Versioning is { Length: > 0 };

    /// <summary>Runs a step for the history of each key that is not excluded.</summary>
    /// <param name="relative">The path of the prefix for <c>--exclude</c>.</param>
    public Task ForEachAsync(string prefix, string relative, Func<List<SourceVersion>, Task> step) =>
        context.ForEachAsync(
            VersionListing
                .ListAsync(_bucket, prefix, HasVersions, cancel)
                .Where(history => history[0].Key.StartsWith(prefix, StringComparison.Ordinal))
                .Where(history => !context.Options.Excludes.Covers($"{relative}/{history[0].Key[prefix.Length..]}")),
            history => context.TryAsync(() => step(history)),
            cancel
        );

    public ListedObject Open(SourceVersion version) =>
        new(_bucket, version.Key, (long)version.Size, version.ETag) { VersionId = IdOf(version) };

    /// <summary>Asks for each lock, because a download omits those that the caller may not see.</summary>
    public async Task<VersionProtection> ReadProtectionAsync(SourceVersion version)
    {
        var (client, key, id) = (_bucket.Client, version.Key, IdOf(version));
        var protection = new VersionProtection(null, false, null);
        if (HasVersions && source.ObjectLock is { Length: > 0 })
        {
            await AskAsync(
                Omissions.Retentions,
                () =>
                    client.GetObjectRetentionAsync(
                        new()
                        {
                            BucketName = _bucket.Name,
                            Key = key,
                            VersionId = id,
                        },
                        cancel
                    ),
                found => protection with { Retention = RetentionOf(found.Retention) }
            );
            await AskAsync(
                Omissions.LegalHolds,
                () =>
                    client.GetObjectLegalHoldAsync(
                        new()
                        {
                            BucketName = _bucket.Name,
                            Key = key,
                            VersionId = id,
                        },
                        cancel
                    ),
                found => protection with { IsHeld = found.LegalHold?.Status == ObjectLockLegalHoldStatus.On }
            );
        }

        if (source.OwnerId.Length > 0)
            await AskAsync(
                "ACLs",
                () =>
                    client.GetObjectAclAsync(
                        new()
                        {
                            BucketName = _bucket.Name,
                            Key = key,
                            VersionId = id,
                        },
                        cancel
                    ),
                found => protection with { Grants = BucketAccessMap.OthersOf(found.Grants, source.OwnerId) }
            );
        return protection;

        Task AskAsync<T>(string kind, Func<Task<T>> request, Func<T, VersionProtection> take)
            where T : class =>
            context.Omissions.AskAsync(kind, async () =>
                protection = await _bucket.FindAsync(key, request, cancel) is { } found ? take(found) : protection
            );
    }

    /// <summary>Lists the versions of a key in Eos, newest first.</summary>
    /// <param name="at">The key, or null if its bucket does not exist.</param>
    /// <param name="expected">The likely number of versions.</param>
    public async Task<List<SourceVersion>> ListCopiesAsync(KeyAddress? at, int expected)
    {
        if (at is null)
            return [];
        for (var limit = expected + 1; ; limit *= 2)
        {
            var rows = await context.Client.ListKeysAsync(at, "/", new(at.Key, "", limit, WithVersions: true), cancel);
            var files = rows.Where(row => row.Key == at.Key).Select(row => row.File).OfType<FileRecord>().ToList();
            if (files.Count < limit)
                return files.ConvertAll(file => new SourceVersion(
                    at.Key,
                    file.VersionId(),
                    file.IsDeleteMarker(),
                    file.Content.Size,
                    file.Times.Modified
                ));
        }
    }

    private static Retention? RetentionOf(ObjectLockRetention? found) =>
        found?.RetainUntilDate?.ToUniversalTime() is { } end && end > DateTime.UtcNow
            ? new(found.Mode == ObjectLockRetentionMode.Compliance, new DateTimeOffset(end).ToUnixTimeMilliseconds())
            : null;

    private string? IdOf(SourceVersion version) => HasVersions ? version.Id : null;
}
