using Akka.Actor;
using Eos.Fst;
using Eos.Kernel;
using Eos.Remoting;
using Eos.Views;
using static Eos.Namespace.DirectoryProtocol;

namespace Eos.Namespace;

/// <remarks>This part sends replies and runs effects once events are persisted.</remarks>
public sealed partial class DirectoryActor
{
    /// <summary>The replies that are waiting for a file to arrive in another directory, by handover id.</summary>
    private readonly Dictionary<ulong, List<(IActorRef Asker, object? Reply, object? Unknown)>> _afterHandover = [];

    /// <summary>The open writers of this directory's files, or null until one is reported.</summary>
    private OpenWriters? _writers;

    /// <summary>Completes when no mount relies on a lease from before the last change.</summary>
    private Task _recall = Task.CompletedTask;

    private readonly DropQueue _drops = new();

    private sealed record SendDrops : INoSerializationVerificationNeeded;

    /// <param name="unknown">The reply to send instead if the node's session has expired, or null.</param>
    private void SendReply(IActorRef asker, object? reply, object? unknown, bool isQuery = false)
    {
        if (reply is null)
            return;
        if (reply is Found found && (found.Writer is not null || _writers is not null))
            reply = (_writers ??= new OpenWriters()).RecordOrFill(found, _dependencies.Clock.Now);
        var answer = _dependencies.Holds() ? reply : unknown;
        if (answer is not null && (isQuery || _recall.IsCompleted))
            asker.Tell(answer);
        else if (answer is not null)
            asker.TellAfter(_recall, answer, Self);
    }

    /// <summary>Sends or queues a deletion. It awaits any recall, during which mounts report open files.</summary>
    private void Drop(FstProtocol.DropReplicas order)
    {
        if ((!_drops.IsBatching && _recall.IsCompleted) || !_drops.TryAdd(order, _state))
            _dependencies.Views.Tell(new ViewProtocol.Deliver(order, Self));
        if (!_drops.IsBatching)
            Timers.StartSingleTimer("drops", new SendDrops(), DropQueue.Interval);
        _drops.IsBatching = true;
    }

    private void SendQueuedDrops()
    {
        var orders = _recall.IsCompleted ? _drops.TakeAll(_state, _dependencies.Clock.Now) : null;
        orders?.ForEach(order => _dependencies.Views.Tell(new ViewProtocol.Deliver(order, Self)));
        _drops.IsBatching = orders is not [];
        if (_drops.IsBatching)
            Timers.StartSingleTimer("drops", new SendDrops(), DropQueue.Interval);
    }

    private void ReplyAfterHandover(ulong handover, IActorRef asker, object? reply, object? unknown)
    {
        if (!_afterHandover.TryGetValue(handover, out var answers))
            _afterHandover[handover] = answers = [];
        answers.Add((asker, reply, unknown));
    }

    private void HandleArrived(ulong handover)
    {
        if (!Timers.IsTimerActive("store"))
            Timers.StartSingleTimer("store", new StoreHandovers(), DeferredEvents.Delay);
        if (!_afterHandover.Remove(handover, out var answers))
            return;
        foreach (var (asker, reply, unknown) in answers)
            SendReply(asker, reply, unknown);
    }

    private void RunEffect(Effect effect)
    {
        switch (effect)
        {
            case Effect.DeleteReplicas drop:
                Drop(drop.Order);
                break;
            case Effect.SendTotals pass:
                _dependencies.Directories().Tell(pass.Message);
                break;
            case Effect.SendCommand tell:
                _dependencies.Directories().Tell(tell.Command);
                break;
            case Effect.SendToHome tell:
                _ = SendToHomeAsync(_dependencies, tell.Command, Self);
                break;
            case Effect.NotifyLinks links:
                _ = LinkNotifier.SendAsync(_dependencies, links, Self);
                break;
            case TapeNotice notice:
                Context.ActorSelection($"/user/{Context.System.NameOf(TapeNotice.Relay)}").Tell(notice, Self);
                break;
            case Effect.FileArrived settled:
                HandleArrived(settled.Handover);
                break;
            default:
                throw new InvalidOperationException($"unhandled effect {effect.GetType().Name}");
        }
    }

    private static async Task SendToHomeAsync(DirectoryParts parts, HardLinkProtocol.ForgetLink command, IActorRef self)
    {
        try
        {
            if (await parts.FindHome(command.Name).ConfigureAwait(false) is { } home)
                parts.Directories().Tell(command with { Directory = home }, self);
            else
                self.Tell(command.Done(), self);
        }
        catch (EosException)
        {
            // The index could not be read. The outbox retries the command.
        }
    }

    /// <summary>Replies with Unknown to all outstanding requests when the actor stops.</summary>
    private void ReplyUnknownToAll()
    {
        var unknown = _unstored
            .Concat(_waiting)
            .Concat(_awaitingIdIndex)
            .Concat(_names?.Waiting ?? [])
            .Select(request => (request.Asker, Unknown: UnansweredRequests.UnknownOf(request.Message)))
            .Concat(_afterHandover.Values.SelectMany(answers => answers).Select(a => (a.Asker, a.Unknown)));
        foreach (var (asker, answer) in unknown)
        {
            if (answer is not null)
                asker.Tell(answer);
        }
    }
}
