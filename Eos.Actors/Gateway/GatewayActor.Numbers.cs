using Akka.Actor;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;

namespace Eos.Gateway;

/// <summary>Keeps a pool of ids for new files and directories, and hands them out to workers.</summary>
public sealed partial class GatewayActor
{
    private void Stock(IdProtocol.BlockTaken block)
    {
        var (stock, wanting) = _numbers[block.Counter];
        stock.Add(block);
        while (wanting.Count > 0 && stock.TakeNext() is { } number)
            wanting.Dequeue().Tell(new GatewaySignals.NumberGiven(block.Counter, number));
        Fetch(block.Counter, stock.Ask(_ops));
    }

    private void Hand(IdProtocol.Counter counter, IActorRef worker)
    {
        var (stock, wanting) = _numbers[counter];
        if (stock.TakeNext() is { } number)
            worker.Tell(new GatewaySignals.NumberGiven(counter, number));
        else
            wanting.Enqueue(worker);
        Fetch(counter, stock.Ask(_ops));
    }

    /// <summary>Requests an id block for each low pool, and resends requests that may have been lost.</summary>
    private void FetchAgain()
    {
        foreach (var (counter, (stock, _)) in _numbers)
            Fetch(counter, stock.AskAgain(_ops));
    }

    private void Fetch(IdProtocol.Counter counter, OpId? question)
    {
        if (question is { } op)
            _parts.Numbers.Tell(new IdProtocol.TakeBlock(counter, (uint)_parts.Settings.IdBlock, op));
    }
}
