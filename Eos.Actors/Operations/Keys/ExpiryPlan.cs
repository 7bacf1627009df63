using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Operations;

/// <summary>Determines which versions have expired, given the rows of a versioned listing in order.</summary>
internal sealed class ExpiryPlan(ImmutableArray<ExpiryRule> rules, BucketVersioning versioning, DateTimeOffset now)
{
    private KeyRow? _previousRow;
    private long _newerVersions;

    /// <param name="row">The next row, or null at the end of the listing.</param>
    public List<(string Key, KeyChange Change)> Take(KeyRow? row)
    {
        var changes = new List<(string, KeyChange)>();
        var before = _previousRow?.Key == row?.Key ? _previousRow?.File : null;
        if (
            before is null
            && _previousRow is { IsLatest: true, File: { } lone }
            && lone.IsDeleteMarker()
            && HasExpired(_previousRow.Key, lone)
        )
            changes.Add((_previousRow.Key, Removal(lone, lone.ExactVersion())));
        // A listing restarts at a key's latest version if the version in its cursor was removed.
        _newerVersions = before is null || row!.IsLatest ? 0 : _newerVersions + (_previousRow!.IsLatest ? 0 : 1);
        _previousRow = row;
        if (row is not { File: { } file })
            return changes;

        if (row.IsLatest && !file.IsDeleteMarker() && rules.Any(rule => rule.EndOf(row.Key, file) <= now))
            changes.Add((row.Key, Removal(file, "")));
        else if (!row.IsLatest && rules.Any(rule => IsOutdated(rule, row.Key, file, NoncurrentSince(file, before))))
            changes.Add((row.Key, Removal(file, file.VersionId())));
        return changes;
    }

    public bool HasExpired(UploadRow upload) =>
        rules.Any(rule =>
            rule.UploadDays is { } days
            && upload.Key.StartsWith(rule.Prefix, StringComparison.Ordinal)
            && ExpiryRule.After(upload.Began, days) <= now
        );

    /// <summary>Returns when a version was replaced. That set both ctimes, and either may have risen since.</summary>
    private static Instant NoncurrentSince(FileRecord file, FileRecord? successor) =>
        successor is not null && successor.Times.Changed < file.Times.Changed
            ? successor.Times.Changed
            : file.Times.Changed;

    private bool HasExpired(string key, FileRecord marker) =>
        rules.Any(rule => (rule.RemovesLoneMarkers && rule.Matches(key, marker)) || rule.EndOf(key, marker) <= now);

    private bool IsOutdated(ExpiryRule rule, string key, FileRecord file, Instant since) =>
        rule.NoncurrentDays is { } days
        && _newerVersions >= rule.NewerVersions
        && rule.Matches(key, file)
        && ExpiryRule.After(since, days) <= now;

    private KeyChange Removal(FileRecord file, string version) =>
        new(KeyAction.Remove, versioning) { Version = version, Expects = file.Open };
}
