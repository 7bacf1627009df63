namespace Eos.Kernel;

internal static class TaskEnd
{
    /// <summary>
    /// Waits for a task to end, ignoring errors. Resumes in the caller's context, as the simulation requires.
    /// </summary>
    public static async Task WhenEndedAsync(this Task task) =>
        await task.ConfigureAwait(
            ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext
        );
}
