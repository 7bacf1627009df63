using System.Net.Sockets;

namespace Eos.Host.Callers;

/// <summary>Retries failed socket accepts, for example when there are too many open files.</summary>
internal static class AcceptRetry
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(100);

    /// <summary>Accepts the next connection.</summary>
    /// <param name="warn">Called for the first of consecutive failures.</param>
    public static async Task<Socket> AcceptAsync(
        Func<CancellationToken, ValueTask<Socket>> accept,
        Action<string> warn,
        CancellationToken stop
    )
    {
        for (var isFirst = true; ; isFirst = false)
        {
            try
            {
                return await accept(stop).ConfigureAwait(false);
            }
            catch (SocketException failure)
            {
                stop.ThrowIfCancellationRequested();
                if (isFirst)
                    warn(failure.Message);
                await Task.Delay(RetryDelay, stop).ConfigureAwait(false);
            }
        }
    }
}
