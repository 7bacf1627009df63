using System.Net.Sockets;

namespace Eos.Host.Callers;

/// <summary>Keeps a port open while connections can't be accepted, as with too many open files.</summary>
internal static class Accepting
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);

    /// <summary>The next connection.</summary>
    /// <param name="warn">Is told of the first failure in a row.</param>
    public static async Task<Socket> NextAsync(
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
                await Task.Delay(Pause, stop).ConfigureAwait(false);
            }
        }
    }
}
