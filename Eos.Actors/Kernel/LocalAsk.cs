using Akka.Actor;

namespace Eos.Kernel;

/// <summary>
/// A cheaper <c>Ask</c> for replies that come from this process. Akka's <c>Ask</c> registers a temporary path for
/// remote senders, and wakes a thread to remove it.
/// </summary>
internal sealed class LocalAsk : MinimalActorRef
{
    private readonly TaskCompletionSource<object> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly IActorRef _asked;

    private LocalAsk(IActorRef asked) => _asked = asked;

    public override ActorPath Path => _asked.Path / "$asker";

    public override IActorRefProvider Provider => ((IInternalActorRef)_asked).Provider;

    /// <returns>The first reply.</returns>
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
