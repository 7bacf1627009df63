using Eos.Kernel;

namespace Eos.Transfers;

/// <summary>Sends a late request to a second source as well.</summary>
internal static class Hedge
{
    /// <summary>
    /// Runs <paramref name="first"/>, and after the delay also <paramref name="second"/>. Both must end promptly when
    /// they are cancelled, and both have ended on return.
    /// </summary>
    /// <param name="second">Returns null if it fails.</param>
    /// <returns>Null if the first succeeded; otherwise the result of the second. Throws if both failed.</returns>
    public static async Task<T?> RunAsync<T>(
        Func<CancellationToken, Task> first,
        TimeSpan delay,
        Func<CancellationToken, Task<T?>> second,
        CancellationToken cancel
    )
        where T : class
    {
        using var abortFirst = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var original = first(abortFirst.Token);
        await original.WaitAsync(delay, CancellationToken.None).WhenEndedAsync();
        if (original.IsCompleted)
        {
            await original;
            return null;
        }

        using var abortSecond = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var hedged = second(abortSecond.Token);
        await Task.WhenAny(original, hedged);
        if (original.IsCompletedSuccessfully)
            await abortSecond.CancelAsync();
        await hedged.WhenEndedAsync();
        if (hedged.IsCompletedSuccessfully && await hedged is { } result)
        {
            await abortFirst.CancelAsync();
            await original.WhenEndedAsync();
            return original.IsCompletedSuccessfully ? null : result;
        }

        await original;
        return null;
    }
}
