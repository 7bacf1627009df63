using Akka.Actor;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Applies the leases on names to the turns of a <see cref="DirectoryActor"/>. It rejects commands that are too late,
/// and sets aside the messages that wait for a recall, so that the others go on.
/// </summary>
internal sealed class NameGate(DirectoryId directory, IActorRef actor, LeaseHolders holders, ulong version)
{
    private readonly NameLeaseTable _table = new(holders.Clock, NameGrant.MaxTerm, version);

    /// <summary>The actor's message to itself at the end of a recall.</summary>
    internal sealed record RecallEnded(NameRecall Recall) : INoSerializationVerificationNeeded;

    /// <summary>The messages that wait for a recall, in the order of their arrival.</summary>
    public Queue<(object Message, IActorRef Asker)> Waiting { get; } = new();

    /// <inheritdoc cref="NameLeaseTable.InheritLeases"/>
    public void InheritLeases() => _table.InheritLeases();

    /// <summary>Returns the turn to carry out, or null if the message has been set aside.</summary>
    /// <param name="turn">The result of the message, which has had no effect yet.</param>
    public Turn? Admit(DirectoryState before, PendingReports reports, Turn turn, object message, IActorRef asker)
    {
        if (message is TimedCommand timed && RejectIfLate(before, timed) is { } late)
            return new Turn(turn.Message, Decision.Answer(late), reports, [], before);

        var gateway = holders.GatewayOf(asker);
        if (!_table.MustWait(before, turn, gateway, out var begun))
            return _table.Grant(turn, gateway);

        Waiting.Enqueue((message, asker));
        if (begun is not null)
            _ = holders.RecallAsync(directory, begun).PipeTo(actor, success: () => new RecallEnded(begun));
        return null;
    }

    /// <summary>Ends a recall, and moves the waiting messages to the actor's queue.</summary>
    public void End(RecallEnded ended, Queue<(object Message, IActorRef Asker)> turns)
    {
        _table.End(ended.Recall);

        // Lookups come last, because a new lease would need another recall.
        foreach (var next in Waiting.OrderBy(one => one.Message is DirectoryProtocol.IQuery))
            turns.Enqueue(next);
        Waiting.Clear();
    }

    /// <remarks>The retry of a command that has been applied gets its first reply at any time.</remarks>
    private TooLate? RejectIfLate(DirectoryState state, TimedCommand timed)
    {
        var now = new ProcessTime(ProcessTime.ThisProcess, holders.Clock.Now);
        var op = timed.Command.Call.Op;
        var isInTime = timed.Deadline.Process == now.Process && now.Time < timed.Deadline.Time;
        return isInTime || state.Seen.AnswerTo(op) is not null ? null : new TooLate(timed.Directory, op, now);
    }
}
