namespace Eos.Host.Http;

/// <summary>The changes of a device's rows that follow from one listing.</summary>
internal sealed class FolderChanges
{
    /// <summary>The rows to store for listed subfolders that are new or have changed.</summary>
    public List<KnownFolder> Changed { get; } = [];

    /// <summary>The subfolders that have another name in the same folder, which the client always follows.</summary>
    public List<(KnownFolder Folder, string NewName)> Renamed { get; } = [];

    /// <summary>The subfolders that are gone but stay listed.</summary>
    public List<KnownFolder> Missing { get; } = [];

    /// <summary>The emptied subfolders that get their last name.</summary>
    public List<(KnownFolder Folder, KnownFolder Renamed)> SetAside { get; } = [];

    /// <summary>The subfolders that were replaced by another directory of the same name.</summary>
    public List<KnownFolder> Replaced { get; } = [];

    /// <summary>The subfolders that existed at their path until this listing, whatever has become of them.</summary>
    public List<KnownFolder> Departed { get; } = [];

    /// <summary>The subfolders that are no longer listed.</summary>
    public List<KnownFolder> Dropped { get; } = [];
}

/// <summary>Compares what a listing has shown with the subfolders that a device has.</summary>
/// <param name="Exists">False for the listing of a folder that is gone.</param>
internal sealed record FolderListing(string Path, bool Exists)
{
    /// <summary>The listed subfolders by the digests of their names. Null is a file that replaces one.</summary>
    public Dictionary<string, KnownFolder?> Entries { get; } = [];

    public bool Matches(Dictionary<string, KnownFolder> known) =>
        known.Count == Entries.Count && known.All(one => IsSame(one.Value, Entries.GetValueOrDefault(one.Key)));

    public async Task<FolderChanges> PlanAsync(Dictionary<string, KnownFolder> known, FolderLocator locate)
    {
        var changes = new FolderChanges();
        var added = Entries.Where(one => !known.ContainsKey(one.Key)).Select(one => one.Value).OfType<KnownFolder>();
        var byId = Entries
            .Where(one => known.GetValueOrDefault(one.Key) is null or { IsInherited: true })
            .Select(one => one.Value)
            .OfType<KnownFolder>()
            .ToLookup(folder => folder.Id);
        foreach (var (digest, old) in known)
        {
            if (old.State == FolderState.Present && Entries.GetValueOrDefault(digest)?.Id != old.Id)
                changes.Departed.Add(old);
            if (Entries.TryGetValue(digest, out var listed))
            {
                if (listed is null)
                    changes.Dropped.Add(old); // The client keeps its folder as a conflicted copy.
                else if (!IsSame(old, listed))
                    changes.Changed.Add(listed with { Salt = old.Salt });
                if (listed is not null && listed.Id != old.Id)
                    changes.Replaced.Add(old);
            }
            else if (old is { IsPlaceholder: false, Id: > 0 } && byId[old.Id].FirstOrDefault() is { } renamed)
                changes.Renamed.Add((old, renamed.Name));
            else if (await AdvanceAsync(old, locate) is { } missing)
                changes.Missing.Add(missing);
            else if (old is { State: FolderState.Emptied, IsSetAside: false })
                changes.SetAside.Add((old, old.SetAside()));
            else
                changes.Dropped.Add(old);
        }

        changes.Changed.AddRange(added.ExceptBy(changes.Renamed.Select(one => one.NewName), folder => folder.Name));
        return changes;
    }

    private static bool IsSame(KnownFolder old, KnownFolder? listed) => old with { Salt = "", SeenAt = null } == listed;

    private async Task<KnownFolder?> AdvanceAsync(KnownFolder folder, FolderLocator locate)
    {
        if (folder.State != FolderState.Present)
            return folder.CountListing();
        var isMoved = await locate(folder.Id) is { } path && path != $"{Path}/{folder.Name}";
        return folder.Enter(isMoved ? FolderState.Moved : FolderState.Removed);
    }
}
