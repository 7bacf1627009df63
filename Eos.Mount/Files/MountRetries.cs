using Eos.Client;
using Eos.Kernel;
using Eos.Transfers;

namespace Eos.Mount;

/// <summary>Holds a mount's limits for retries, and retries its reads.</summary>
internal static class MountRetries
{
    /// <summary>The timeout is long because few programs can recover from an I/O error.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public static TransferRetryPolicy For(EosClient client) =>
        new(Timeout)
        {
            Suspects = client.Suspects,
            TimeoutErrno = Errno.InputOutput,
            Pause = Ambient.DelayAsync,
        };

    /// <summary>Runs attempts to read a file until one succeeds or fails permanently.</summary>
    public static async Task ReadAsync(OpenFile file, EosClient client, Func<TransferRetryPolicy, Task> attempt)
    {
        var retries = For(client);
        while (true)
        {
            try
            {
                await attempt(retries);
                file.DataServer = null;
                return;
            }
            catch (Exception failure) when (failure is EosException or TransferFault)
            {
                await retries.DelayOrThrowAsync(failure);
                await file.Hold.LocateAsync(client, Api.MountProtocol.Rights.Read);
            }
        }
    }
}
