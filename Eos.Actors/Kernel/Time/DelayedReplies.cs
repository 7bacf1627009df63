using Akka.Actor;

namespace Eos.Kernel;

internal static class DelayedReplies
{
    /// <summary>
    /// Sends a message when a task ends, on the thread that ends it. If several messages wait for one task,
    /// <c>PipeTo</c> would wake a thread for each but the first, and so reorder them.
    /// </summary>
    public static void TellAfter(this IActorRef recipient, Task task, object message, IActorRef sender) =>
        _ = task.ContinueWith(
            _ => recipient.Tell(message, sender),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
}
