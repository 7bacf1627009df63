namespace Eos.Client;

/// <summary>Waits for asynchronous work where a .NET interface is synchronous.</summary>
internal static class Blocking
{
    /// <summary>The work runs on the thread pool, so it does not need the caller's synchronization context.</summary>
    public static T Run<T>(Func<Task<T>> work) => Task.Run(work).GetAwaiter().GetResult();

    /// <inheritdoc cref="Run{T}"/>
    public static void Run(Func<Task> work) => Task.Run(work).GetAwaiter().GetResult();
}
