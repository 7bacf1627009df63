using Akka.Actor;
using Eos.Kernel;
using static Eos.Fst.FstProtocol;

namespace Eos.Fst;

/// <summary>Prevents a metadata store that was rolled back from reusing the ids of a disk's newest files.</summary>
/// <param name="find">Looks up a file in the index without activating its directory. Null if there is no index.</param>
internal sealed class FileIdGuard(
    IDisk disk,
    MetadataStore store,
    ICanTell directories,
    Func<FileId, Task<DirectoryId?>>? find
)
{
    /// <summary>The number of extra ids to reserve, because offline disks may have higher ids.</summary>
    private const ulong Margin = 1_000_000;

    private const ulong MaxFileId = 1UL << 59;

    /// <summary>Reserves the file ids of an attached disk, unless the store has the highest one.</summary>
    public async Task ProtectAsync(FsId fs, DiskLane lane)
    {
        var highest = await lane.RunAsync(FindHighest);
        if (highest is not null && !await IsKnownAsync(fs, highest))
            await store.ReserveFileIds(highest.File.Value + Margin);
    }

    private async Task<bool> IsKnownAsync(FsId fs, ReplicaRecord replica)
    {
        if (find is not null && await find(replica.File) is not null)
            return true;

        var question = new WhoOwns(replica.Directory, OpSource.Fresh().Next(), fs, [new(replica.File, replica.Open)]);
        var answer = await directories.Ask<object>(question, StoreRows.Timeout);
        return answer is Owned { Verdicts: [not (Ownership.Unknown or Ownership.Stranger)] };
    }

    /// <summary>Finds the highest file id by binary search, as a disk lists only in ascending order.</summary>
    private ReplicaRecord? FindHighest()
    {
        ReplicaRecord? highest = null;
        var low = 0UL;
        var high = MaxFileId;
        try
        {
            while (low < high)
            {
                var middle = low + ((high - low) / 2);
                if (disk.ListRecords(new FileId(middle)).FirstOrDefault() is { } above)
                {
                    highest = above;
                    low = above.File.Value;
                }
                else
                {
                    high = middle;
                }
            }
        }
        catch (DiskFault unreadable) when (unreadable.Why == Errno.InputOutput)
        {
            // One bad sector must not keep the disk from serving its other files.
        }
        return highest;
    }
}
