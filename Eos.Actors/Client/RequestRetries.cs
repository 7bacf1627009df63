using System.Runtime.CompilerServices;
using Eos.Api;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Client;

/// <summary>Repeats the requests that a node has not started, because of a stall rule or an outdated ticket.</summary>
internal static class RequestRetries
{
    private const int MaxNewTickets = 3;

    /// <summary>Sends a request and returns all replies. Retries keep the operation id.</summary>
    /// <param name="rebuild">Creates the request again with new credentials.</param>
    public static async IAsyncEnumerable<IReply> SendAsync(
        EosClient client,
        IRequest request,
        Func<Head, IRequest> rebuild,
        [EnumeratorCancellation] CancellationToken cancel
    )
    {
        var newTickets = 0;
        while (true)
        {
            IReply? obstacle = null;
            await foreach (var reply in client.Link.AskAsync(request, cancel))
            {
                if (reply is Stalled || (IsTicketOutdated(reply) && newTickets++ < MaxNewTickets))
                {
                    obstacle = reply;
                    break;
                }

                if (reply is IMade { Warning: { Length: > 0 } warning })
                    client.Warned?.Invoke(warning);
                yield return reply;
            }

            if (obstacle is null)
                yield break;
            if (obstacle is Stalled stalled)
            {
                await WaitAsync(client, stalled, cancel);
                continue;
            }

            var claim = await client.ProveAsync(cancel);
            if (claim.Ticket == request.Head.Claim.Ticket)
            {
                yield return obstacle;
                yield break;
            }

            request = rebuild(new Head(request.Head.Op, request.Head.AnsweredBelow, claim));
        }
    }

    /// <summary>
    /// A request that is resent after a failover has the ticket of the previous connection. That may have expired, or
    /// name another protocol or client address.
    /// </summary>
    private static bool IsTicketOutdated(IReply reply) =>
        reply is Refused { Refusal.Reason: ErrorReason.TicketOutdated };

    private static Task WaitAsync(EosClient client, Stalled stalled, CancellationToken cancel)
    {
        if (stalled.Why != Errno.None)
            throw new EosException(stalled.Why, stalled.Text);
        client.Link.Notify($"{stalled.Text}: trying again in {Math.Ceiling(stalled.Pause.TotalSeconds)} s");
        return Task.Delay(stalled.Pause, cancel);
    }
}
