using Eos.Kernel;

namespace Eos.Client;

/// <summary>
/// Keeps the client's continuations off an application's synchronization context, whose thread may be blocked on the
/// result. <c>ConfigureAwait(false)</c> would do so too, but would also move a node's own requests off their thread.
/// </summary>
internal static class CallerContext
{
    private static readonly ThreadPoolContext Pool = new();

    /// <summary>
    /// Makes the calling async method, and all that it calls, continue on the thread pool. The runtime restores the
    /// application's context when that method first yields, so no other kind of method may call this. An iterator must
    /// call it again after each element.
    /// </summary>
    public static void Leave()
    {
        if (SynchronizationContext.Current is not (null or OneThreadContext))
            SynchronizationContext.SetSynchronizationContext(Pool);
    }

    /// <summary>Unlike no context or the base class, a subclass also overrides a UI's task scheduler.</summary>
    private sealed class ThreadPoolContext : SynchronizationContext;
}
