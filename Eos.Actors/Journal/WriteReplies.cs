using Akka.Actor;
using Akka.Persistence;

namespace Eos.Journal;

/// <summary>
/// Sends the replies to a <c>WriteMessages</c> request in the order that Akka requires: one for the whole request, then
/// one per event with that event's sender.
/// </summary>
internal static class WriteReplies
{
    /// <param name="writes">The atomic writes among the envelopes, in order.</param>
    /// <param name="stored">The number of writes that were stored.</param>
    /// <param name="failure">The error for the remaining writes, except rejected ones.</param>
    public static void Send(
        WriteMessages request,
        IReadOnlyList<IPersistentEnvelope> envelopes,
        IReadOnlyList<WriteBytes> writes,
        int stored,
        Exception? failure
    )
    {
        var actor = request.PersistentActor;
        var id = request.ActorInstanceId;
        var failed = writes.Skip(stored).Count(write => write.Rejection is null);
        var cause = failure ?? writes.Select(write => write.Rejection).FirstOrDefault(why => why is not null);
        actor.Tell(
            failed == 0 ? WriteMessagesSuccessful.Instance : new WriteMessagesFailed(cause!, failed),
            ActorRefs.NoSender
        );

        var number = 0;
        foreach (var envelope in envelopes)
        {
            if (envelope is not AtomicWrite write)
            {
                actor.Tell(new LoopMessageSuccess(envelope.Payload, id), envelope.Sender);
                continue;
            }
            var isStored = number < stored;
            var rejection = writes[number++].Rejection;
            foreach (var e in (IEnumerable<IPersistentRepresentation>)write.Payload)
                actor.Tell(
                    isStored ? new WriteMessageSuccess(e, id)
                        : rejection is not null ? new WriteMessageRejected(e, rejection, id)
                        : new WriteMessageFailure(e, cause!, id),
                    e.Sender
                );
        }
    }
}
