using Akka.Actor;

namespace Eos.Kernel;

/// <summary>
/// Asks an actor whose answer comes from this process. Akka's own Ask registers a path for other nodes, and wakes a
/// thread to remove it again.
/// </summary>
internal sealed class LocalAsk : MinimalActorRef
{
    private readonly TaskCompletionSource<object> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IActorRef _asked;

    private LocalAsk(IActorRef asked) => _asked = asked;

    public override ActorPath Path => _asked.Path / "$asker";

    public override IActorRefProvider Provider => ((IInternalActorRef)_asked).Provider;

    /// <returns>The first message that the sender of the question is told.</returns>
    public static async Task<object> AskAsync(IActorRef actor, object question, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        var asker = new LocalAsk(actor);
        using var ending = cancel.Register(() => asker._answer.TrySetCanceled(cancel));
        actor.Tell(question, asker);
        return await asker._answer.Task;
    }

    protected override void TellInternal(object message, IActorRef sender) => _answer.TrySetResult(message);
}
