using Eos.Api;
using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Gives restored files their properties, and moves them into place. A directory gets its own last, so it is closed
/// until all its entries have theirs. Nothing is replaced. An interrupted publisher can be run again.
/// </summary>
internal sealed class BackupPublisher(BackupReader reader, BackupScope scope, RestoreLog log, CancellationToken cancel)
    : IDisposable
{
    private const int MaxBatchEntries = 16,
        MaxBatchesAtOnce = 8,
        MaxBatchSize = 200_000;

    private readonly SemaphoreSlim _walks = new(8);

    /// <summary>The names of a file with hard links are adopted one after the other.</summary>
    private readonly SemaphoreSlim _links = new(1);

    public void Dispose()
    {
        _walks.Dispose();
        _links.Dispose();
    }

    /// <summary>Moves a staged directory to a free name.</summary>
    /// <param name="self">The record that the directory gets, with its name.</param>
    public async Task PlaceDirectoryAsync(
        StagedDirectory parent,
        string source,
        StagedDirectory staged,
        ulong to,
        BackupEntry self
    )
    {
        var (directory, entries) = staged.Manifest!;
        var move = new BackupMove(source, self) { Id = staged.Id };
        await PlaceAsync(staged, entries.Where(entry => entry.Name != BackupNames.Manifest), staged.Id);
        await AdoptAsync(staged.Path, directory, parent.Id, to, move);

        // A user's entry with the name of the manifest has had to wait for that name. It changes the directory's time.
        if (entries.Find(entry => entry.Name == BackupNames.Manifest) is not { } namesake)
            return;
        await PlaceAsync(staged, [namesake], staged.Id);
        await SendAsync(new(directory.Store, staged.Id, staged.Id, [move with { Source = "" }]));
    }

    /// <summary>Moves entries of a staged directory to their names in a directory, where these are free.</summary>
    public async Task PlaceAsync(StagedDirectory staged, IEnumerable<BackupEntry> entries, ulong to)
    {
        var files = new List<BackupMove>();
        var walks = new List<Task>();
        try
        {
            foreach (var entry in entries)
            {
                var item = staged.Find(entry);
                if (entry.Lacking is { } reason)
                    log.Note(staged.PathOf(entry), $"is not in the backup, because {reason}");
                else if (
                    item is not null
                    && entry.IsStored
                    && StagedDirectory.FindDamage(entry, item.Entry) is { } damage
                )
                    log.Fail(staged.PathOf(entry), damage);
                else if (!entry.IsDirectory)
                    files.Add(new(entry.StoredName, entry));
                else if (item is null)
                    log.Fail(staged.PathOf(entry), "was not restored");
                else
                    await StartWalkAsync(walks, () => PlaceChildAsync(staged, entry, item, to));
            }

            await AdoptFilesAsync(staged, BackupVersions.KeepOrder(files), to);
        }
        finally
        {
            await Task.WhenAll(walks);
        }
    }

    /// <summary>
    /// Adds the missing entries to an existing directory. That must have the same permissions as in the backup, because
    /// they protect the entries. Only an instance that is being rebuilt gives an empty directory those of the backup.
    /// </summary>
    public async Task MergeAsync(StagedDirectory staged, ulong existing)
    {
        var (directory, entries) = staged.Manifest!;
        var live = await ListLiveAsync(existing);
        var hasNewShare = (live.Directory.Self.Shares ?? []).Except(directory.Self.Shares ?? []).Any();
        var takesOver = !hasNewShare && directory.Store != scope.Store && await IsEmptyAsync(live);
        if (takesOver)
            await AdoptAsync(staged.Path, directory, existing, existing, new("", directory.Self) { Id = existing });
        else if (hasNewShare || BackupAccess.RulesOf(live.Directory.Self) != BackupAccess.RulesOf(directory.Self))
        {
            log.Fail(staged.Path, "exists with other permissions or shares; restore it to another path with --to");
            return;
        }

        var taken = live.Items.ToLookup(item => item.Entry.VisibleName);
        foreach (var entry in entries.Where(one => taken.Contains(one.VisibleName)))
        {
            var other = taken[entry.VisibleName].FirstOrDefault(item => item.Entry.Name == entry.Name);
            if (entry.IsDirectory && other is { Query.IsOfVersions: false } && staged.Find(entry) is { } item)
                await MergeChildAsync(staged.PathOf(entry), item.Id, other.Id);
            else if (entry.Lacking is null && (other is null || !IsUnchanged(entry, other)))
                log.Fail(staged.PathOf(entry), "the name is in use; restore it to another path with --to");
        }

        await PlaceAsync(staged, entries.Where(entry => !taken.Contains(entry.VisibleName)), existing);
    }

    /// <summary>Checks whether an existing file is the one in the backup, so that nothing is missing.</summary>
    private static bool IsUnchanged(BackupEntry entry, BackupItem existing) =>
        entry.Modified == existing.Entry.Modified && StagedDirectory.FindDamage(entry, existing.Entry) is null;

    private async Task MergeChildAsync(string path, ulong staged, ulong existing)
    {
        var child = await StagedDirectory.ReadAsync(reader, path, staged, cancel);
        if (child.Manifest is null)
            log.Fail(path, $"was restored without its file {BackupNames.Manifest}");
        else
            await MergeAsync(child, existing);
    }

    /// <summary>Lists a directory of the instance, without what belongs to Eos or to a restore.</summary>
    private async Task<BackupListing> ListLiveAsync(ulong id)
    {
        var listing = await reader.ListAsync(new(id), "", BackupAncestry.None, cancel);
        listing.Items.RemoveAll(item =>
            (id == scope.Top && item.Entry.Name == BackupReader.Proc)
            || item.Entry.Name.StartsWith(BackupNames.StagingPrefix, StringComparison.Ordinal)
        );
        return listing;
    }

    /// <summary>Checks whether there is no file anywhere below a directory.</summary>
    private async Task<bool> IsEmptyAsync(BackupListing directory)
    {
        if (!directory.Items.TrueForAll(item => item.Entry.IsDirectory))
            return false;
        foreach (var child in directory.Items)
        {
            var listing = await ListLiveAsync(child.Id);
            if (!await IsEmptyAsync(listing))
                return false;
        }

        return true;
    }

    /// <summary>Runs a walk beside the others, or to its end if there are enough.</summary>
    private async Task StartWalkAsync(List<Task> running, Func<Task> walk)
    {
        running.RemoveAll(task => task.IsCompletedSuccessfully);
        if (await _walks.WaitAsync(0, cancel))
            running.Add(RunAsync());
        else
            await walk();

        async Task RunAsync()
        {
            try
            {
                await walk();
            }
            finally
            {
                _walks.Release();
            }
        }
    }

    private async Task PlaceChildAsync(StagedDirectory parent, BackupEntry entry, BackupItem item, ulong to)
    {
        var child = await StagedDirectory.ReadAsync(reader, parent.PathOf(entry), item.Id, cancel);
        if (child.Manifest is not { Directory.Self: var self } manifest)
        {
            var isClosed = BackupAccess.IsStaged(child.Self.Owner, child.Self.Mode);
            if (isClosed && !HiddenNames.IsVersions(entry.Name))
                log.Fail(child.Path, $"has no file {BackupNames.Manifest}, so only root can enter it");
        }
        else if (HiddenNames.IsVersions(entry.Name))
        {
            string[] arguments = [BackupJson.Write(self with { Name = entry.Name }), $"{to}"];
            var versions = await reader.AskAsync<BackupQuery>("versions", arguments, cancel);
            await PlaceAsync(child, manifest.Entries, versions.Directory);
            await reader.Client.RemoveTreeAsync($"cid:{child.Id}", null, forced: true, cancel);
        }
        else
            await PlaceDirectoryAsync(parent, item.Entry.Name, child, to, self with { Name = entry.Name });
    }

    private async Task AdoptAsync(string path, BackupDirectory directory, ulong from, ulong to, BackupMove move)
    {
        var adoption = new BackupAdoption(directory.Store, from, to, [move with { Quota = directory.Quota }]);
        var outcome = (await SendAsync(adoption))[0];
        if (outcome.Error is { } error)
        {
            log.Fail(path, error);
            return;
        }

        log.Succeed(path, move.Entry, null);
        log.OfferShares(path, move.Source.Length > 0 ? outcome.Shares : []);
        if (directory.Self.Lacking is { } reason)
            log.Note(path, $"is empty in the backup, because {reason}; 'eos snapshot exclude' excludes it again");
        if (directory.HasNotifications)
            log.Note(path, "had bucket notifications, which its owner must set again");
    }

    /// <summary>Adopts files under the names of their records.</summary>
    public Task AdoptFilesAsync(StagedDirectory staged, List<BackupMove> files, ulong to)
    {
        var directory = staged.Manifest!.Directory;
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxBatchesAtOnce, CancellationToken = cancel };
        return Parallel.ForEachAsync(BatchesOf(files), options, async (batch, _) =>
        {
            var outcomes = await SendAsync(new(directory.Store, staged.Id, to, batch));
            foreach (var ((source, entry), (error, shares)) in batch.Zip(outcomes))
            {
                if (error is null)
                    log.Succeed(staged.PathOf(entry), entry, staged.Items.GetValueOrDefault(source)?.Entry);
                else
                    log.Fail(staged.PathOf(entry), error);
                log.OfferShares(staged.PathOf(entry), shares);
            }
        });
    }

    private static IEnumerable<List<BackupMove>> BatchesOf(List<BackupMove> files)
    {
        var (batch, size) = (new List<BackupMove>(), 0);
        foreach (var file in files)
        {
            batch.Add(file);
            size += file.Entry.Attributes?.Sum(one => one.Key.Length + one.Value.Length) ?? 0;
            if (batch.Count < MaxBatchEntries && size < MaxBatchSize)
                continue;
            yield return batch;
            (batch, size) = ([], 0);
        }

        if (batch.Count > 0)
            yield return batch;
    }

    private async Task<BackupOutcome[]> SendAsync(BackupAdoption adoption)
    {
        var hasLinks = adoption.Entries.Exists(move => move.Entry.Link is not null);
        if (hasLinks)
            await _links.WaitAsync(cancel);
        try
        {
            return await reader.AskAsync<BackupOutcome[]>("adopt", [BackupJson.Write(adoption)], cancel);
        }
        catch (EosException refused) when (refused.Why == Errno.CrossDevice)
        {
            return [.. adoption.Entries.Select(_ => new BackupOutcome(refused.Message, []))];
        }
        finally
        {
            if (hasLinks)
                _links.Release();
        }
    }
}
