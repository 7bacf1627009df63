using Akka.Actor;
using Eos.Client;

namespace Eos.Host;

/// <summary>
/// `node drain` waits for transfers, not for requests that came just before it. Users by HTTP don't repeat those.
/// </summary>
internal static class DrainedStop
{
    private static readonly TimeSpan Look = TimeSpan.FromMilliseconds(50);

    /// <summary>A drained node that is asked to stop keeps its gateway while the client waits for an answer.</summary>
    public static void AnswerFirst(ActorSystem system, EosClient client, Func<bool> isDrained)
    {
        const string Phase = CoordinatedShutdown.PhaseServiceRequestsDone;
        var shutdown = CoordinatedShutdown.Get(system);
        shutdown.AddTask(Phase, "requests are answered", async () =>
        {
            using var timeout = new CancellationTokenSource(shutdown.Timeout(Phase));
            if (shutdown.ShutdownReason is CoordinatedShutdown.ClrExitReason && isDrained())
                while (client.Link is GatewayLink { IsAsking: true } && !timeout.IsCancellationRequested)
                    await Task.Delay(Look).ConfigureAwait(false);
            return Akka.Done.Instance;
        });
    }
}
