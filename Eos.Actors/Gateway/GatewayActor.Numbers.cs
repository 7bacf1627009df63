using Akka.Actor;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;

namespace Eos.Gateway;

/// <summary>Keeps a pool of ids for new files and directories, and hands them out to workers.</summary>
public sealed partial class GatewayActor
{
    private void AddIdBlock(IdProtocol.BlockTaken block)
    {
        var (stock, wanting) = _idPools[block.Counter];
        stock.Add(block);
        while (wanting.Count > 0 && stock.TakeNext() is { } number)
            wanting.Dequeue().Tell(new GatewaySignals.NextIdResponse(block.Counter, number));
        RequestIdBlock(block.Counter, stock.Ask(_ops));
    }

    private void AllocateId(IdProtocol.Counter counter, IActorRef worker)
    {
        var (stock, wanting) = _idPools[counter];
        if (stock.TakeNext() is { } number)
            worker.Tell(new GatewaySignals.NextIdResponse(counter, number));
        else
            wanting.Enqueue(worker);
        RequestIdBlock(counter, stock.Ask(_ops));
    }

    /// <summary>Requests an id block for each low pool, and resends requests that may have been lost.</summary>
    private void RefillIdPools()
    {
        foreach (var (counter, (stock, _)) in _idPools)
            RequestIdBlock(counter, stock.AskAgain(_ops));
    }

    private void RequestIdBlock(IdProtocol.Counter counter, OpId? question)
    {
        if (question is { } op)
            _parts.Numbers.Tell(new IdProtocol.TakeBlock(counter, (uint)_parts.Settings.IdBlock, op));
    }
}
