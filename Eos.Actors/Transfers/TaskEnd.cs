namespace Eos.Transfers;

internal static class TaskEnd
{
    /// <summary>
    /// Waits until a task has ended, well or not. It stays in the caller's context, which the simulation depends on.
    /// </summary>
    public static async Task WhenEndedAsync(this Task task) =>
        await task.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
}
