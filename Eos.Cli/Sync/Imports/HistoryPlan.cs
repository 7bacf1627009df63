using Eos.Api;

namespace Eos.Cli.Sync;

/// <summary>Compares the history of a key with that of its copy. Versions can only be appended.</summary>
/// <param name="Present">The versions that the copy has.</param>
/// <param name="Skipped">The missing versions that are older than a present one.</param>
/// <param name="Appended">The missing versions to add, oldest first.</param>
/// <param name="Conflict">The reason why the copy cannot be made to match without a deletion, or null.</param>
internal sealed record HistoryPlan(
    List<SourceVersion> Present,
    List<SourceVersion> Skipped,
    List<SourceVersion> Appended,
    string? Conflict
)
{
    /// <param name="source">The source's versions, oldest first.</param>
    /// <param name="copies">The target's versions, newest first.</param>
    public static HistoryPlan For(List<SourceVersion> source, List<SourceVersion> copies)
    {
        var byId = copies.DistinctBy(copy => copy.Id).ToDictionary(copy => copy.Id);
        var count = source.FindLastIndex(IsPresent) + 1;
        var (before, appended) = (source[..count], source[count..]);
        return new(before.FindAll(IsPresent), before.FindAll(one => !IsPresent(one)), appended, FindConflict());

        // The null version is replaced by each write, so its id does not identify its contents.
        bool IsPresent(SourceVersion one) =>
            byId.TryGetValue(one.Id, out var copy) && (!one.IsNull || AreAlike(one, copy));

        string? FindConflict()
        {
            if (
                source.Find(one => !one.IsNull && byId.TryGetValue(one.Id, out var copy) && !AreAlike(one, copy)) is
                { } other
            )
                return $"the copy has other contents under the version id {other.Id}";
            if (appended.Count == 0 && copies[0].Id != source[^1].Id)
                return $"the copy's latest version, {copies[0].Id}, is not the source's; delete it by its id, or see --delete";
            if (
                copies is [var latest, ..]
                && latest.Modified > source[^1].Modified
                && !source.Exists(one => one.Id == latest.Id)
            )
                return $"the copy's latest version, {latest.Id}, is newer than the source's; delete it by its id";
            return
                appended.Find(one => one.IsNull) is { } replacement
                && byId.TryGetValue(ObjectAttributes.NullVersion, out var old)
                && replacement.Modified < old.Modified
                && !source.Exists(one => AreAlike(one, old))
                ? "the copy is newer than its source; delete it to copy the source again"
                : null;
        }
    }

    private static bool AreAlike(SourceVersion one, SourceVersion copy) =>
        (one.IsMarker, one.Size) == (copy.IsMarker, copy.Size)
        && (!(one.IsNull || copy.IsNull) || one.Modified == copy.Modified);
}
