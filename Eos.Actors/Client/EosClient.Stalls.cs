using System.Runtime.CompilerServices;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <remarks>Besides responses, the client handles warnings and stall rules, which delay the caller.</remarks>
public sealed partial class EosClient
{
    /// <summary>
    /// Sends a request and returns all replies. After a stall, waits for the specified time and retries with the same
    /// operation id.
    /// </summary>
    private async IAsyncEnumerable<IReply> SendWithStallRetryAsync(
        IRequest request,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        while (true)
        {
            Stalled? stalled = null;
            await foreach (var reply in link.AskAsync(request, cancel))
            {
                stalled = reply as Stalled;
                if (stalled is not null)
                    break;
                if (reply is IMade { Warning: { Length: > 0 } warning })
                    Warned?.Invoke(warning);
                yield return reply;
            }
            if (stalled is null)
                yield break;
            if (stalled.Why != Errno.None)
                throw new EosException(stalled.Why, stalled.Text);
            link.Notify($"{stalled.Text}: trying again in {Math.Ceiling(stalled.Pause.TotalSeconds)} s");
            await Task.Delay(stalled.Pause, cancel);
        }
    }
}
