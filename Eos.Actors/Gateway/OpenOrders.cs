using System.Collections.Immutable;
using Eos.Fst;
using Eos.Kernel;

namespace Eos.Gateway;

/// <summary>Orders to filesystems that an operation waits for.</summary>
internal sealed class OpenOrders(ImmutableArray<ReplicaOrder> orders)
{
    private readonly Dictionary<(OpId, FileId, FsId), ReplicaOrder> _open = orders
        .DistinctBy(KeyOf)
        .ToDictionary(KeyOf);
    private readonly Dictionary<(OpId, FileId, FsId), OrderResult> _results = [];
    private readonly TaskCompletionSource<ImmutableArray<OrderResult>> _ended = new();

    public IEnumerable<ReplicaOrder> Unanswered => _open.Values;

    public Task<ImmutableArray<OrderResult>> Results => _ended.Task;

    /// <summary>False: it is about no order that is open.</summary>
    public bool Note(OrderResult result)
    {
        var key = (result.Id, result.File, result.Fs);
        if (result.IsPending)
            return _open.ContainsKey(key);
        return _open.Remove(key) && _results.TryAdd(key, result);
    }

    /// <summary>The operation goes on; what has no result is pending.</summary>
    public void End() =>
        _ended.SetResult([
            .. orders.Select(order =>
                _results.GetValueOrDefault(KeyOf(order)) ?? OrderResult.Of(order) with { IsPending = true }
            ),
        ]);

    private static (OpId, FileId, FsId) KeyOf(ReplicaOrder order) => (order.Id, order.File, order.Fs);
}
