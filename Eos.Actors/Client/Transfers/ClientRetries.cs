using Eos.Transfers;

namespace Eos.Client;

/// <summary>Creates the retry policy for the updates of the .NET client.</summary>
internal static class ClientRetries
{
    public static TransferRetryPolicy For(EosClient client, CancellationToken cancel) =>
        new(TransferRetryPolicy.DefaultTimeout)
        {
            Suspects = client.Suspects,
            Pause = time => Task.Delay(time, cancel),
        };
}
