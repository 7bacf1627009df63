using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Gateway;

/// <summary>Tracks the orders to filesystems that an operation is waiting for.</summary>
internal sealed class PendingOrders(ImmutableArray<ReplicaOrder> orders)
{
    private readonly Dictionary<(OpId, FileId, FsId), ReplicaOrder> _open = orders
        .DistinctBy(KeyOf)
        .ToDictionary(KeyOf);
    private readonly Dictionary<(OpId, FileId, FsId), OrderResult> _results = [];
    private readonly TaskCompletionSource<ImmutableArray<OrderResult>> _ended = new();

    public IEnumerable<ReplicaOrder> Unanswered => _open.Values;

    public Task<ImmutableArray<OrderResult>> Results => _ended.Task;

    /// <summary>Records a result. Returns false if it matches no outstanding order.</summary>
    public bool Record(OrderResult result)
    {
        var key = (result.Id, result.File, result.Fs);
        if (result.IsPending)
            return _open.ContainsKey(key);
        return _open.Remove(key) && _results.TryAdd(key, result);
    }

    /// <summary>Resumes the operation. Orders without a result are reported as pending.</summary>
    public void End() =>
        _ended.SetResult([
            .. orders.Select(order =>
                _results.GetValueOrDefault(KeyOf(order)) ?? OrderResult.Of(order) with { IsPending = true }
            ),
        ]);

    private static (OpId, FileId, FsId) KeyOf(ReplicaOrder order) => (order.Id, order.File, order.Fs);
}
