using System.Text;
using Eos.Client;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Host;

/// <summary>Startup checks of the metadata store that standalone and embedded nodes share.</summary>
internal static class StoreCheck
{
    /// <summary>Returns the folders that have a disk label. Read errors are left to the disk's filesystem.</summary>
    public static List<string> Labelled(IEnumerable<string> disks) =>
        [.. disks.Where(path => LabelOf(path) is not null)];

    /// <summary>Returns a folder's disk label, or null if the label is incomplete or unreadable.</summary>
    public static (FsId Id, string Uuid)? LabelOf(string path)
    {
        try
        {
            return new FolderDisk(path).ReadLabel() is ({ } id, { } uuid) ? (id, uuid) : null;
        }
        catch (Exception failure) when (DiskFault.Covers(failure))
        {
            return null;
        }
    }

    /// <summary>Stores a new disk's UUID on it, so that each attempt to register the disk gets the same id.</summary>
    public static string ReserveUuid(string path)
    {
        var uuid = new FolderDisk(path).ReadLabel().Uuid ?? Guid.NewGuid().ToString("d");
        StableStorage.WriteFile(Path.Combine(path, FolderLabel.UuidLabel), Encoding.UTF8.GetBytes(uuid + "\n"));
        return uuid;
    }

    /// <summary>Checks whether there are labelled disks and all of them belong to another store.</summary>
    public static async Task<bool> AreForeignAsync(StoreRows rows, IEnumerable<string> disks)
    {
        var store = await rows.ReadAsync(StoreId.Row);
        var areForeign = false;
        foreach (var path in disks)
        {
            if (LabelOf(path) is not var (_, uuid))
                continue;
            if (await rows.OwnsAsync(store, StoreLabel.Read(new FolderDisk(path)), uuid))
                return false;
            areForeign = true;
        }
        return areForeign;
    }

    /// <summary>Retries a query until the store responds.</summary>
    public static async Task<T> RetryAsync<T>(Func<Task<T>> ask, CancellationToken cancel)
    {
        while (true)
        {
            try
            {
                return await ask();
            }
            catch (EosException e) when (e.Why is Errno.TryAgain or Errno.NoNetwork or Errno.TimedOut)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(200), cancel);
            }
        }
    }

    public static Task ReserveFileIdsAsync(EosClient root, ulong upTo) =>
        root.AdministerAsync("ns", "reserve-ids", [$"{upTo}", "0"]);
}
