using Eos.Kernel;
using static Eos.Fst.FilesystemProtocol;

namespace Eos.Fst;

/// <summary>
/// Deletions that were ordered shortly after each other. They share one sync, and each directory hears of its files in
/// one notice. Not thread-safe.
/// </summary>
internal sealed class DeleteRound(FilesystemEffect.Delete first)
{
    /// <summary>How long the first waits for others.</summary>
    public static readonly TimeSpan Wait = TimeSpan.FromMilliseconds(20);

    private readonly List<FilesystemEffect.Delete> _deletions = [first];

    /// <summary>False: it is full.</summary>
    public bool TryAdd(FilesystemEffect.Delete deletion)
    {
        if (_deletions.Sum(one => one.Files.Length) + deletion.Files.Length > DropRules.FilesPerJob)
            return false;
        _deletions.Add(deletion);
        return true;
    }

    public Deleted[] Run(IDisk disk) => Results(disk.Delete([.. _deletions.SelectMany(one => one.Files)]), null);

    /// <summary>The first result counts the replicas of all.</summary>
    public Deleted[] Results(int replicas, Refusal? refusal) =>
        [
            .. _deletions
                .GroupBy(deletion => deletion.Directory, deletion => deletion.Files)
                .Select(
                    (of, i) => new Deleted(of.Key, [.. of.SelectMany(files => files)], i == 0 ? replicas : 0, refusal)
                ),
        ];
}
