namespace Eos.Cli.Sync;

/// <summary>
/// Matches the entries of two directories by name. A bucket can have an object and a folder of the same name, and names
/// that no file can have.
/// </summary>
internal static class SyncNames
{
    /// <summary>Returns every source entry with its counterpart, then the entries that only the target has.</summary>
    /// <param name="holdsKeys">Whether the target is in a bucket.</param>
    /// <param name="allowsMarker">Whether the target can store an object whose key ends with a slash.</param>
    /// <returns>The matches. The problem says why the target can't have the entry, and is otherwise null.</returns>
    public static IEnumerable<(SyncEntry? Entry, SyncEntry? Existing, string? Problem)> Match(
        List<SyncEntry> entries,
        List<SyncEntry> existing,
        bool holdsKeys,
        bool allowsMarker
    )
    {
        var others = existing
            .Where(entry => FindProblem(entry) is null && (holdsKeys || entry.StoredName is null))
            .OrderBy(entry => entry.StoredName is null)
            .DistinctBy(KeyOf)
            .ToDictionary(KeyOf);

        // An empty marker only says that its folder exists.
        foreach (
            var group in entries.Where(entry => allowsMarker || entry is not { IsMarker: true, Size: 0 }).GroupBy(KeyOf)
        )
        {
            others.Remove(group.Key, out var old);
            var chosen = group.MaxBy(entry => (entry.IsDirectory == old?.IsDirectory, entry.IsDirectory))!;
            yield return (chosen, old, FindProblem(chosen));
            foreach (var other in group.Where(entry => !ReferenceEquals(entry, chosen)))
                yield return (other, null, $"a {(chosen.IsDirectory ? "directory" : "file")} has the same name");
        }

        foreach (var old in others.Values)
            yield return (null, old, null);

        (string, bool) KeyOf(SyncEntry entry) => (entry.Name, holdsKeys && entry.IsDirectory);

        string? FindProblem(SyncEntry entry) =>
            entry.Name.Contains('\0', StringComparison.Ordinal)
            || (entry.IsMarker ? !allowsMarker : !holdsKeys && entry.Name is "" or "." or "..")
                ? "its name is not a valid file name"
                : null;
    }
}
