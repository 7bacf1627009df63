using Amazon.S3.Model;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;
using ObjectAttributes = Eos.Api.ObjectAttributes;

namespace Eos.Cli.Sync;

/// <summary>Finds the versions that only the copy of a bucket has, and counts them or plans their removal.</summary>
internal sealed class SurplusVersions(
    ImportContext context,
    SourceBucket source,
    TargetBucket target,
    CancellationToken cancel
)
{
    private readonly NameSet _sourceKeys = new();

    /// <summary>Whether the source has listed more than folders.</summary>
    private bool _hasContents;

    /// <summary>Compares the versions of a key that the source has listed.</summary>
    /// <param name="copies">The versions of the copy, newest first.</param>
    /// <returns>Those that are going to stay.</returns>
    public async Task<List<SourceVersion>> CompareAsync(List<SourceVersion> history, List<SourceVersion> copies)
    {
        var surplus = copies.Select(copy => copy.Id).Except(history.Select(version => version.Id)).ToList();
        var planned = await PlanAsync(history[0].Key, surplus);
        return copies.FindAll(copy => !planned.Contains(copy.Id));
    }

    public void AddSourceKey(List<SourceVersion> history)
    {
        _sourceKeys.Add(history[0].Key);
        if (history.Exists(version => version.Size > 0 || !version.Key.EndsWith('/')))
            _hasContents = true;
    }

    /// <summary>Finds the keys that the source has not listed. It must follow all of that listing.</summary>
    public async Task FindOtherKeysAsync()
    {
        if (target.Record is null)
            return;

        var (key, versions) = ("", new List<string>());
        await foreach (var row in target.ListAsync(context.Client, cancel))
        {
            if (_sourceKeys.Contains(row.Key) || context.Options.Excludes.Covers($"{target.Relative}/{row.Key}"))
                continue;
            if (!_hasContents)
                context.Removals.AddEmptySource(target.Path);
            if (row.Key != key)
            {
                await PlanAsync(key, versions);
                (key, versions) = (row.Key, []);
            }

            versions.Add(row.File!.VersionId());
        }

        await PlanAsync(key, versions);
    }

    /// <summary>Checks whether a user has written a key's null version, which the next copy would replace.</summary>
    public async Task<bool> HasUserWriteAsync(string key)
    {
        var found = await context.Client.FindKeyAsync(target.AddressOf(key), ObjectAttributes.NullVersion, cancel);
        if (found.File is not { } file || IsImported(key, file) || file.IsDeleteMarker())
            return false;

        // A copy without a mark, from an ordinary sync or an older format, has a time from before its creation.
        return file.Attributes.ContainsKey(ImportMark.ObjectKey) || file.Times.Modified >= file.Times.Born;
    }

    private bool IsImported(string key, FileRecord file) =>
        file.Attributes.GetValueOrDefault(ImportMark.ObjectKey)
            == ImportMark.ValueOf(source.Bucket.UrlOf(key), file.Content.Size, file.Times.Modified)
        && (file.IsDeleteMarker() || file.Attributes.ContainsKey(ObjectAttributes.ETag));

    private static bool IsLocked(FileRecord file) =>
        file.Attributes.GetValueOrDefault(ObjectAttributes.LegalHold) == "ON"
        || Retention.Of(file.Attributes)?.IsActiveAt(SystemClock.Instance.Now.Seconds) == true;

    /// <summary>
    /// Plans the removals of one key, oldest first. A version that stays keeps the newer ones too, since it would
    /// otherwise become the current one.
    /// </summary>
    /// <param name="versions">The ids that the source lacks, newest first.</param>
    /// <returns>The ids whose removal is planned.</returns>
    private async Task<HashSet<string>> PlanAsync(string key, List<string> versions)
    {
        var (planned, removed) = (new HashSet<string>(), new HashSet<string>());
        string? obstacle = null;
        foreach (var id in versions.AsEnumerable().Reverse())
        {
            if ((await context.Client.FindKeyAsync(target.AddressOf(key), id, cancel)).File is not { } file)
                continue;

            var path = target.PathOf(key, id);
            if (!IsImported(key, file))
            {
                context.Removals.AddUserWrite(target.Path, path);
                Count(path, "is not in the source, and has no mark of an import from there");
                obstacle = "an earlier version stays";
            }
            else if (!context.Options.Deletes)
            {
                if (!context.Options.Checks && await IsGoneAsync(key, file))
                    Count(path, "was deleted in the source; --delete removes it");
            }
            else if ((IsLocked(file) ? "it is locked" : obstacle) is { } reason)
            {
                Count(path, $"was deleted in the source, but stays because {reason}");
                obstacle = "an earlier version stays";
            }
            else
            {
                var stage = planned.Count;
                planned.Add(id);
                context.Removals.Add(
                    new(target.Path, path, () => IsGoneAsync(key, file), () => RemoveAsync(key, file, stage, removed))
                    {
                        Stage = stage,
                    }
                );
            }
        }

        return planned;
    }

    private void Count(string path, string text)
    {
        if (!context.Options.Checks) // The check finds them by its own requests.
            context.Check.AddDifference(CheckReport.Surplus, path, text);
    }

    /// <param name="removed">The ids of the key that the earlier stages have removed.</param>
    private async Task RemoveAsync(string key, FileRecord file, int stage, HashSet<string> removed)
    {
        var id = file.VersionId();
        if (removed.Count < stage)
            throw new EosException(Errno.NotEmpty, $"{target.PathOf(key, id)}: stays, because an earlier version does");

        var change = new KeyChange(KeyAction.Remove, ObjectAttributes.VersioningOf(target.Record!))
        {
            Version = id,
            Expects = file.Open,
        };
        await context.Client.ChangeKeyAsync(target.AddressOf(key), change, cancel);
        removed.Add(id);
    }

    private async Task<bool> IsGoneAsync(string key, FileRecord file)
    {
        var (bucket, id, hasVersions) = (source.Bucket, file.VersionId(), source.Versioning is { Length: > 0 });

        // Some servers answer HEAD for a delete marker as for a version that does not exist.
        if (
            file.IsDeleteMarker()
            && await VersionListing
                .ListAsync(bucket, key, hasVersions, cancel)
                .AnyAsync(history => history.Exists(one => one.Key == key && one.Id == id), cancel)
        )
            return false;

        var request = new GetObjectMetadataRequest
        {
            BucketName = bucket.Name,
            Key = key,
            VersionId = hasVersions ? id : null,
        };
        try
        {
            await bucket.CallAsync(key, () => bucket.Client.GetObjectMetadataAsync(request, cancel), cancel);
            return false;
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return true;
        }
    }
}
