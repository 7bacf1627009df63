using Eos.Api;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Restores one path from a backup: it provides a closed directory for the backup program, checks what that has put
/// there, and publishes it. The entry becomes private, because it may have been closed after the backup.
/// </summary>
/// <param name="path">The path in the backup.</param>
/// <param name="target">The path to restore it to.</param>
internal sealed class BackupRestore(
    BackupReader reader,
    BackupScope scope,
    string path,
    string target,
    RestoreLog log,
    CancellationToken cancel
)
{
    /// <summary>A directory in the staging directory. It shows that publishing has begun.</summary>
    private const string CheckedMark = "checked";

    /// <summary>
    /// Whether the entry gets the permissions of the backup. It does only if the directories above give no more access
    /// than they gave then.
    /// </summary>
    public bool IsExact { get; init; }

    /// <summary>Returns the directory for the backup program, after checking that the target can be restored.</summary>
    public async Task<BackupStaging> StageAsync()
    {
        NamesBelowTop(path);
        var place = await LocateTargetAsync();
        string[] arguments = [path == target ? path : $"{path} to {target}", $"{place.Existing?.Id ?? place.Parent}"];
        return await reader.AskAsync<BackupStaging>("stage", arguments, cancel);
    }

    public async Task<bool> HasBegunAsync(BackupStaging staging) =>
        await FindAsync(staging.Id, CheckedMark) is not null;

    /// <summary>
    /// Removes the hard links that an earlier run of the program has left in a staged directory. Some releases of
    /// restic delete an existing link instead of restoring it.
    /// </summary>
    public async Task RemoveLinksAsync(ulong directory)
    {
        StagedDirectory staged;
        try
        {
            staged = await StagedDirectory.ReadAsync(reader, path, directory, cancel);
        }
        catch (EosException damaged) when (damaged.Why == Errno.BadMessage)
        {
            return; // The program was interrupted, and will write the manifest again.
        }

        // Only the manifest knows them all: the last link to a file is an ordinary entry.
        foreach (var entry in staged.Manifest?.Entries ?? [])
        {
            if (entry.Link is not null && staged.Find(entry) is { Path: { } link })
                await reader.Client.RemoveAsync(link, forced: true, cancel);
        }
        foreach (var item in staged.Items.Values.Where(one => one.Entry.IsDirectory))
            await RemoveLinksAsync(item.Id);
    }

    /// <param name="isPartial">Whether to publish although entries are missing or damaged.</param>
    /// <returns>False if nothing was published for that reason.</returns>
    public async Task<bool> PublishAsync(BackupStaging staging, bool isPartial)
    {
        var (parent, name) = (await FindStagedParentAsync(staging), path[(path.LastIndexOf('/') + 1)..]);
        var item = parent.Items.GetValueOrDefault(BackupNames.StoredNameOf(name));
        var directory = item is { Entry.IsDirectory: true }
            ? await StagedDirectory.ReadAsync(reader, path, item.Id, cancel)
            : null;
        var entries = parent.Manifest?.Entries.FindAll(entry => entry.VisibleName == name) ?? [];
        if (directory is { Manifest: null } || (directory is null && entries.Count == 0))
            throw NothingRestored(item is null ? null : directory?.Path ?? parent.Path);

        if (!await HasBegunAsync(staging))
        {
            var check = new StagedTreeCheck(reader, log, cancel);
            if (!isPartial)
                await (directory is null ? check.CheckAsync(parent, entries) : check.CheckAsync(directory));
            if (log.Failed > 0)
                return false;
            await reader.Client.MakeDirectoryAsync($"{staging.Path}/{CheckedMark}", cancel: cancel);
        }

        var place = await LocateTargetAsync();
        using var publisher = new BackupPublisher(reader, scope, log, cancel);
        if (directory is null)
            await PublishFileAsync(publisher, parent, entries, place);
        else
            await PublishDirectoryAsync(publisher, parent, item!, directory, place);
        log.Finish(target);
        return true;
    }

    private async Task PublishFileAsync(
        BackupPublisher publisher,
        StagedDirectory parent,
        List<BackupEntry> entries,
        Place place
    )
    {
        if (place.Existing is not null)
            throw InUse();
        if (IsExact && place.Above.IsWithin(parent.Manifest!.Directory.Through))
        {
            await publisher.PlaceAsync(parent, entries, place.Parent);
            return;
        }

        var current = entries.Find(entry => EntryRoles.OfName(entry.Name).IsCurrent() && entry.Lacking is null)
            ?? throw new EosException(Errno.NoEntry, $"{path}: the backup has no current contents of it");
        var closed = BackupAccess.Close(current) with { Name = place.Name, Link = null };
        await publisher.AdoptFilesAsync(parent, [new(current.StoredName, closed)], place.Parent);

        // A file's versions have its permissions, but each S3 version has its own.
        var versions = path == target && log.Failed == 0 ? entries.FindAll(entry => entry.IsDirectory) : [];
        await publisher.PlaceAsync(parent, versions, place.Parent);
        NoteClosed(current, entries.Count > 1 + versions.Count ? "is private and has no versions" : "is private");
    }

    private async Task PublishDirectoryAsync(
        BackupPublisher publisher,
        StagedDirectory parent,
        BackupItem item,
        StagedDirectory staged,
        Place place
    )
    {
        var directory = staged.Manifest!.Directory;
        var isAsBefore = IsExact && place.Above.IsWithin(directory.Above);
        if (place.Existing is { } existing)
        {
            if (!isAsBefore)
                throw new EosException(
                    Errno.Exists,
                    $"{target}: exists, and the permissions above it have changed; choose a free name with --to"
                );
            await publisher.MergeAsync(staged, existing.Id);
            return;
        }

        if (!isAsBefore)
            NoteClosed(directory.Self, "is private");
        var self = isAsBefore ? directory.Self : BackupAccess.Close(directory.Self);
        await publisher.PlaceDirectoryAsync(
            parent,
            item.Entry.Name,
            staged,
            place.Parent,
            self with
            {
                Name = place.Name,
            }
        );
    }

    private void NoteClosed(BackupEntry entry, string state)
    {
        log.OfferShares(target, entry.Shares ?? []);
        log.Note(
            target,
            $"{state}{(IsExact ? ", because the permissions above it differ from the backup" : "")}; "
                + "its owner can open it with 'eos share open'"
        );
    }

    private EosException InUse() => new(Errno.Exists, $"{target}: the name is in use; choose a free one with --to");

    private EosException NothingRestored(string? lacksManifest) =>
        new(
            Errno.NoEntry,
            lacksManifest is null
                ? $"{path}: the backup program has not restored it into its working directory"
                : $"{path}: the backup program must also restore {lacksManifest}/{BackupNames.Manifest}"
        );

    private async Task<StagedDirectory> FindStagedParentAsync(BackupStaging staging)
    {
        var id = staging.Id;
        foreach (var name in path.Split('/')[1..^1])
        {
            id = await FindAsync(id, BackupNames.StoredNameOf(name)) is { Entry.IsDirectory: true } child
                ? child.Id
                : throw NothingRestored(null);
        }

        return await StagedDirectory.ReadAsync(reader, path[..path.LastIndexOf('/')], id, cancel);
    }

    private async Task<BackupItem?> FindAsync(ulong directory, string name) =>
        (await reader.ReadPageAsync(new(directory) { Name = name }, cancel)).Items.FirstOrDefault();

    /// <summary>Walks to the target. It follows no symbolic link, which a user could have put there.</summary>
    private async Task<Place> LocateTargetAsync()
    {
        var top = new BackupItem(
            new(scope.Path[(scope.Path.LastIndexOf('/') + 1)..], Modes.DirectoryType),
            scope.Top,
            0
        );
        var place = new Place(0, top.Entry.Name, BackupAncestry.None, top);
        var walked = scope.Path;
        foreach (var name in NamesBelowTop(target))
        {
            if (place.Existing is not { Entry.IsDirectory: true, Id: var id })
                throw new EosException(Errno.NoEntry, $"{walked}: no such directory; restore or create it first");

            var page = await reader.ReadPageAsync(new(id) { Name = name }, cancel);
            var above = place.Above.With(page.Directory.Self with { Name = place.Name });
            (place, walked) = (new(id, name, above, page.Items.FirstOrDefault()), $"{walked}/{name}");
        }

        var isFree = place.Existing is null && !await HasHistoryAsync(place);
        if (isFree)
            return place;
        if (place.Existing is not { Entry.IsDirectory: true } || path != target)
            throw InUse();
        return IsExact
            ? place
            : throw new EosException(
                Errno.Exists,
                $"{target}: exists; choose a free name with --to, or pass --exact to add what it lacks with the "
                    + "permissions of the backup"
            );
    }

    /// <summary>Checks whether a free name has versions, as a deleted S3 key does.</summary>
    private async Task<bool> HasHistoryAsync(Place place)
    {
        var query = new BackupQuery(place.Parent) { IsInHistory = true, After = ObjectNames.VersionsOf(place.Name) };
        var page = await reader.ReadPageAsync(query, cancel);
        if (page.Items.Exists(item => item.Entry.VisibleName == place.Name))
            return true;
        return await FindAsync(place.Parent, HiddenNames.VersionsOf(place.Name)) is not null;
    }

    private string[] NamesBelowTop(string text)
    {
        var names = text.Split('/');
        var isBelow = $"{text}/".StartsWith($"{scope.Path}/", StringComparison.Ordinal);
        if (!isBelow || names is [_, _, _, BackupReader.Proc, ..])
            throw new EosException(Errno.Invalid, $"{text}: a backup has only {scope.Path}, without its proc");
        return Array.TrueForAll(names[1..], name =>
            ObjectNames.IsPlain(name) && name != TreeSnapshotSettings.DirectoryName
        )
            ? names[3..]
            : throw new EosException(Errno.Invalid, $"{text}: has a reserved name; restore the directory above it");
    }

    /// <param name="Above">The access that the directories above the name give now.</param>
    private sealed record Place(ulong Parent, string Name, BackupAncestry Above, BackupItem? Existing);
}
