using System.Text.Json;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Starts, counts and ends the <see cref="FolderWatch"/>es of one device, for one request.</summary>
internal sealed class FolderWatches(DeviceRows rows, DeviceFolders folders, DeviceState state, IClock clock)
{
    private const string Prefix = "#watch/";

    private Dictionary<string, FolderWatch>? _all;

    /// <summary>
    /// Checks whether a recovery needs a new fingerprint, which may also be that of an earlier password.
    /// </summary>
    public async Task<bool> NeedsNewFingerprintAsync() =>
        state.Progress is null
            ? await rows.AnyAsync($"{Prefix}recovery")
            : (await ReadAsync()).Any(watch => watch.Recovery is { IsDue: true });

    /// <summary>Puts the home, team or share of a folder on hold.</summary>
    public async Task HoldAsync(LaptopPath folder, bool holdsChanges = false)
    {
        var unit = await FindUnitAsync(folder);
        var earlier = await FindAsync(unit);
        await RenewAsync(new(unit.Value) { HoldsChanges = holdsChanges || earlier.Exists(one => one.HoldsChanges) });
    }

    /// <summary>Precedes an upload, and returns whether it must be private.</summary>
    public async Task<bool> HoldsUploadAsync(LaptopPath file, bool isNew)
    {
        var isHeld = false;
        foreach (var hold in (await FindAsync(file)).Where(watch => watch.Recovery is null))
        {
            // The client finishes all listings before its first upload, so this skip was no interruption.
            if (hold.IsSkipped)
                await EndAsync(hold);
            else if (isNew || hold.HoldsChanges)
            {
                await RenewAsync(hold); // One more listing moves the new file into the virtual folder.
                isHeld = true;
            }
        }

        return isHeld;
    }

    /// <summary>Protects everything after a restore, because an upload can fail without reaching Eos.</summary>
    public async Task RecoverAllAsync()
    {
        foreach (var path in new[] { TopFolder.Home, TopFolder.Teams, TopFolder.Shared })
            await StartRecoveryAsync(new(path));
    }

    /// <summary>Protects a folder, in or at which an upload has failed, if a restore may have lost its files.</summary>
    /// <returns>Whether the folder is protected.</returns>
    public async Task<bool> RecoverAsync(LaptopPath folder)
    {
        var recoveries = await FindRecoveriesAsync(folder);
        var isAboveItems = !folder.IsInItem && folder.Parent.IsTop;
        if (isAboveItems || recoveries.Count == 0)
            return false;

        if (recoveries.Find(watch => folder.Item.IsSame(new(watch.Path))) is not { } running)
            await StartRecoveryAsync(folder.Item);
        else if (running != running.Restart())
            await SaveAsync(running.Restart());

        return true;
    }

    /// <summary>Checks whether a folder is watched although the client stores no ETag for it.</summary>
    public async Task<bool> IsWatchedRootAsync(LaptopPath folder)
    {
        var watches = await FindAsync(folder);
        return watches.Count > 0 && folder.IsSame(await FindRootAsync(folder));
    }

    /// <summary>Precedes a listing.</summary>
    /// <param name="isRoot">Whether this is the first listing of a sync, which no client skips.</param>
    /// <exception cref="EosException">The listing would make the client delete files that it must keep.</exception>
    public async Task BeginListingAsync(LaptopPath folder, bool isRoot, bool exists)
    {
        await AdmitAsync(folder, exists);
        foreach (var watch in (await ReadAsync()).ToList())
        {
            var path = new LaptopPath(watch.Path);
            var next = folder.IsWithin(path) && !isRoot ? watch.Restart() : watch;
            var isParent = folder.IsSame(path.Parent);
            if (isParent || (isRoot && folder.IsWithin(path)))
            {
                next = next with { SyncsLeft = next.SyncsLeft - 1, IsSkipped = isParent };
                await folders.ListAgainAsync(isParent ? folder : folder.Parent);
            }
            if (next != watch)
                await (next.SyncsLeft < 0 ? EndAsync(watch) : SaveAsync(next));
        }
    }

    /// <summary>Follows a failed listing, after which the client stores the ETags above that folder.</summary>
    public async Task RenewAllAsync(LaptopPath folder)
    {
        foreach (var watch in await FindAsync(folder))
            await SaveAsync(watch.Renew());
    }

    /// <summary>Returns the fixed ETag of a listed folder, or null if it has its usual one.</summary>
    /// <param name="isInRoot">Whether the first listing of a sync shows the folder.</param>
    public async Task<string?> FindTagAsync(LaptopPath folder, bool isInRoot)
    {
        var watches = (await FindAsync(folder)).FindAll(watch => isInRoot || folder.IsSame(new(watch.Path)));
        return watches.Count > 0
            ? string.Concat(watches.Select(watch => watch.Tag).Order(StringComparer.Ordinal))
            : null;
    }

    private static string KeyOf(FolderWatch watch) =>
        $"{Prefix}{(watch.Recovery is null ? "hold" : "recovery")}/{DeviceRows.DigestOf(watch.Path)}";

    /// <summary>Lets the listing of a folder in recovery pass only if the sync has a new fingerprint.</summary>
    private async Task AdmitAsync(LaptopPath folder, bool exists)
    {
        var recoveries = await FindRecoveriesAsync(folder);
        if (recoveries is not [.., { Recovery: { } recovery } watch] || !folder.IsSame(new(watch.Path)))
            return;

        // The client skips a refused folder. So it can finish the other teams or shares, and their recovery ends.
        var awaited = recoveries.FindAll(outer => outer != watch && !new LaptopPath(outer.Path).IsInItem);
        var now = clock.Now;
        if (awaited.Count == 0 && state.Progress!.HasNewFingerprint)
        {
            var listed = new FolderRecovery(recovery.Since) { ListedAt = now.Seconds, Existed = exists };
            await SaveAsync(watch with { Recovery = listed });
            return;
        }

        // This sync gets the changes of all other folders, so that few are left for the one with a new fingerprint.
        var isDue = awaited.Count == 0 && recovery.MayRetry(now, exists);
        await SaveAsync(watch with { Recovery = recovery with { IsDue = isDue } });
        foreach (var failed in (await FindAsync(folder)).Except(awaited))
            await SaveAsync(failed.Renew());
        await folders.ListAgainAsync(new LaptopPath(watch.Path).Parent);
        throw new EosException(
            Errno.Busy,
            "this folder may have files that a restore has lost, and that have not been uploaded; it syncs again when "
                + "they can be, or when you have moved them elsewhere"
        );
    }

    /// <summary>Returns the item of a folder, or else the folder within it at which the client's syncs begin.</summary>
    private async Task<LaptopPath> FindUnitAsync(LaptopPath folder) =>
        await FindRootAsync(folder) is { IsInItem: true } root ? root : folder.Item;

    /// <summary>
    /// Returns the folder at which the syncs of a folder begin: the parent of the outermost folder, on the way to it,
    /// that a listing has shown to this device.
    /// </summary>
    private async Task<LaptopPath> FindRootAsync(LaptopPath folder)
    {
        foreach (var one in folder.Upward.Reverse())
        {
            if (await folders.FindAsync(one) is { IsInherited: false })
                return one.Parent;
        }

        return folder;
    }

    private async Task<IEnumerable<FolderWatch>> ReadAsync()
    {
        _all ??= await rows.ReadOwnAsync(Prefix)
            .ToDictionaryAsync(row => row.Key, row => JsonSerializer.Deserialize<FolderWatch>(row.Own!)!);
        return _all.Values;
    }

    /// <summary>Returns the watches at or above a path.</summary>
    private async Task<List<FolderWatch>> FindAsync(LaptopPath path) =>
        [.. (await ReadAsync()).Where(watch => path.IsWithin(new(watch.Path)))];

    /// <summary>Returns the recoveries at or above a path, the outermost first.</summary>
    private async Task<List<FolderWatch>> FindRecoveriesAsync(LaptopPath path) =>
        [.. (await FindAsync(path)).Where(watch => watch.Recovery is not null).OrderBy(watch => watch.Path.Length)];

    private Task StartRecoveryAsync(LaptopPath folder) =>
        RenewAsync(new(folder.Value) { Recovery = new(clock.Now.Seconds) });

    private async Task RenewAsync(FolderWatch watch)
    {
        await SaveAsync(watch.Renew());
        await folders.ListAgainAsync(new LaptopPath(watch.Path).Parent);
    }

    private async Task SaveAsync(FolderWatch watch)
    {
        await rows.SetOwnAsync([(KeyOf(watch), JsonSerializer.Serialize(watch))]);
        _all?[KeyOf(watch)] = watch;
    }

    private async Task EndAsync(FolderWatch watch)
    {
        await rows.SetOwnAsync([(KeyOf(watch), null)]);
        _all?.Remove(KeyOf(watch));
    }
}
