using Akka.Actor;
using Akka.Persistence;

namespace Eos.Journal;

/// <summary>
/// The answers to one WriteMessages, in the order of Akka's protocol: for the whole, then event by event with the
/// sender of each.
/// </summary>
internal static class WriteReplies
{
    /// <param name="writes">The atomic writes among the envelopes, in order.</param>
    /// <param name="stored">So many of them are stored.</param>
    /// <param name="failure">Why the others are not, those apart that were rejected.</param>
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
