using Eos.Fst;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Batches the replica deletion orders that a directory issues in quick succession. Each order costs its filesystem two
/// journal writes, and the directory a commit.
/// </summary>
internal sealed class DropQueue
{
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly Dictionary<FsId, HashSet<FileId>> _files = [];

    /// <summary>Whether orders are being queued. The first order after an idle period is sent at once.</summary>
    public bool IsBatching { get; set; }

    /// <returns>False if the order must be sent now, because the directory would not resend it.</returns>
    public bool TryAdd(FstProtocol.DropReplicas order, DirectoryState s)
    {
        if (DeletionRules.WaitingAmong(s, order.Fs, order.Files).Length < order.Files.Length)
            return false;

        _files.TryAdd(order.Fs, []);
        _files[order.Fs].UnionWith(order.Files);
        return true;
    }

    /// <summary>Dequeues all orders, omitting files that are already deleted or that a mount has open.</summary>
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
