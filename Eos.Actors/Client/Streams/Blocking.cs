namespace Eos.Client;

/// <summary>Runs asynchronous work to completion for synchronous .NET interfaces.</summary>
internal static class Blocking
{
    /// <summary>Runs the work on the thread pool, independent of the caller's synchronization context.</summary>
    public static T Run<T>(Func<Task<T>> work) => Task.Run(work).GetAwaiter().GetResult();

    /// <inheritdoc cref="Run{T}"/>
    public static void Run(Func<Task> work) => Task.Run(work).GetAwaiter().GetResult();
}
