using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>
/// Batches deletions that were ordered close together, so that they share one sync and each directory receives one
/// notice. Not thread-safe.
/// </summary>
internal sealed class DeletionBatch(FilesystemEffect.Delete first)
{
    /// <summary>How long the first deletion waits for others to join the batch.</summary>
    public static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(20);

    private readonly List<FilesystemEffect.Delete> _deletions = [first];

    /// <summary>Adds a deletion to the batch. Returns false if the batch is full.</summary>
    public bool TryAdd(FilesystemEffect.Delete deletion)
    {
        if (_deletions.Sum(one => one.Files.Length) + deletion.Files.Length > DropRules.FilesPerJob)
            return false;
        _deletions.Add(deletion);
        return true;
    }

    public Deleted[] Run(IDisk disk) => Results(disk.Delete([.. _deletions.SelectMany(one => one.Files)]), null);

    /// <summary>Returns one result per directory. The first holds the replica count of the whole batch.</summary>
    public Deleted[] Results(int replicas, Refusal? refusal) =>
        [
            .. _deletions
                .GroupBy(deletion => deletion.Directory, deletion => deletion.Files)
                .Select(
                    (of, i) => new Deleted(of.Key, [.. of.SelectMany(files => files)], i == 0 ? replicas : 0, refusal)
                ),
        ];
}
