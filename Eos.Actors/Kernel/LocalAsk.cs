using Akka.Actor;

namespace Eos.Kernel;

/// <summary>
/// A cheaper <c>Ask</c> for replies that come from this process. Akka's <c>Ask</c> registers a temporary path for
/// remote senders, and wakes a thread to remove it.
/// </summary>
internal sealed class LocalAsk : MinimalActorRef
{
    private readonly TaskCompletionSource<object> _reply = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IActorRef _target;

    private LocalAsk(IActorRef asked) => _target = asked;

    public override ActorPath Path => _target.Path / "$asker";

    public override IActorRefProvider Provider => ((IInternalActorRef)_target).Provider;

    /// <returns>The first reply.</returns>
    public static async Task<object> AskAsync(IActorRef actor, object question, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        var asker = new LocalAsk(actor);
        using var ending = cancel.Register(() => asker._reply.TrySetCanceled(cancel));
        actor.Tell(question, asker);
        return await asker._reply.Task;
    }

    protected override void TellInternal(object message, IActorRef sender) => _reply.TrySetResult(message);
}
