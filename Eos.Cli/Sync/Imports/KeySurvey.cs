using Eos.Api;
using Eos.Client;

namespace Eos.Cli.Sync;

/// <summary>Counts the versions, locks and grants that the copy of a bucket lacks after an ordinary sync.</summary>
/// <param name="target">The bucket and key prefix of the copy, or null if it is not in a bucket.</param>
internal sealed class KeySurvey(ImportContext context, SourceKeys keys, KeyAddress? target, CancellationToken cancel)
{
    private readonly Omissions _omissions = context.Omissions;

    public Task RunAsync(string prefix) =>
        keys.ForEachAsync(prefix, relative: "", history =>
            CountAsync(
                history,
                target is null ? null : target with { Key = target.Key + history[0].Key[prefix.Length..] }
            )
        );

    private async Task CountAsync(List<SourceVersion> history, KeyAddress? at)
    {
        var copies = history is [{ IsNull: true, IsMarker: false }]
            ? []
            : await keys.ListCopiesAsync(at, history.Count);
        var plan = HistoryPlan.For(history, copies);
        var present = plan.Present.ToHashSet();
        foreach (var version in history)
        {
            // An ordinary sync copies the contents of the latest version, under an id of its own.
            var (isPresent, isLatest) = (present.Contains(version), version == history[^1]);
            if (!isPresent && (version.IsMarker || !isLatest))
                _omissions.Add(version.IsMarker ? Omissions.DeleteMarkers : Omissions.Versions);
            else if (!isPresent && !version.IsNull)
                _omissions.Add("version ids of current objects");
            if (!version.IsMarker)
                await CountProtectionAsync(version, isPresent || isLatest ? at : null, isPresent ? version.Id : "");
        }
    }

    /// <param name="at">The key of the version's copy, or null if it has none.</param>
    /// <param name="id">The id of the copy, or empty for the current version.</param>
    private async Task CountProtectionAsync(SourceVersion version, KeyAddress? at, string id)
    {
        var protection = await keys.ReadProtectionAsync(version);
        if (protection is { Retention: null, IsHeld: false, Grants: null or [] })
            return;

        var copy = at is null ? null : (await context.Client.FindKeyAsync(at, id, cancel)).File;
        if (protection.HasLongerRetentionThan(copy))
            _omissions.Add(Omissions.Retentions);
        if (protection.HasHoldUnlike(copy))
            _omissions.Add(Omissions.LegalHolds);
        if (copy?.Attributes.ContainsKey(ObjectAttributes.Grants) != true)
            _omissions.Add("object grants", protection.Grants?.Count ?? 0);
    }
}
