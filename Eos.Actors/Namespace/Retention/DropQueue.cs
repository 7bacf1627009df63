using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Joins the orders to delete replicas that a directory gives in quick succession. Each order costs its filesystem two
/// journal writes, and the directory a commit.
/// </summary>
internal sealed class DropQueue
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<FsId, HashSet<FileId>> _files = [];

    /// <summary>Orders are queued. The first one after a pause is not.</summary>
    public bool IsGathering { get; set; }

    /// <returns>False: the directory would not repeat the order, so it cannot wait.</returns>
    public bool TryAdd(FstProtocol.DropReplicas order, DirectoryState s)
    {
        if (DeletionRules.WaitingAmong(s, order.Fs, order.Files).Length < order.Files.Length)
            return false;

        _files.TryAdd(order.Fs, []);
        _files[order.Fs].UnionWith(order.Files);
        return true;
    }

    /// <summary>The orders, without the files that are deleted by now, or that a mount has reported as open.</summary>
    public List<FstProtocol.DropReplicas> TakeAll(DirectoryState s, Instant now)
    {
        List<FstProtocol.DropReplicas> orders =
        [
            .. from queued in _files
            let waiting = DeletionRules.WaitingAmong(s, queued.Key, [.. queued.Value.Order()])
            from files in waiting.Where(file => s.Kept.GetValueOrDefault(file) <= now).Chunk(DropRules.FilesPerJob)
            select new FstProtocol.DropReplicas(queued.Key, s.Self!.Id, [.. files]),
        ];
        _files.Clear();
        return orders;
    }
}
