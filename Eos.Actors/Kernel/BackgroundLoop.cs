namespace Eos.Kernel;

/// <summary>Supervises a loop that no caller awaits, so that an unexpected exception cannot end it unnoticed.</summary>
internal static class BackgroundLoop
{
    private static readonly TimeSpan RestartDelay = TimeSpan.FromSeconds(1);

    /// <summary>Runs the loop until it returns or is stopped. After an exception, logs it and starts again.</summary>
    /// <param name="name">The subject of the log message, such as "the Redis listener".</param>
    public static async Task RunAsync(
        string name,
        Func<Task> loop,
        Action<Exception, string> logError,
        CancellationToken stop
    )
    {
        do
        {
            try
            {
                await loop();
                return;
            }
            catch (Exception failure)
            {
                if (!stop.IsCancellationRequested)
                    logError(failure, $"{name} failed and starts again");
            }

            await Task.Delay(RestartDelay, stop).WhenEndedAsync();
        } while (!stop.IsCancellationRequested);
    }
}
