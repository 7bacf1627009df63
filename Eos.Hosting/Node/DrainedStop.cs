using Akka.Actor;
using Eos.Client;

namespace Eos.Host;

/// <summary>Lets a drained node finish its requests: draining awaits only transfers; HTTP users do not retry.</summary>
internal static class DrainedStop
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Delays the shutdown of a drained node's gateway while the client has pending requests.</summary>
    public static void WaitForPendingRequests(ActorSystem system, EosClient client, Func<bool> isDrained)
    {
        const string Phase = CoordinatedShutdown.PhaseServiceRequestsDone;
        var shutdown = CoordinatedShutdown.Get(system);
        shutdown.AddTask(Phase, "requests are answered", async () =>
        {
            using var timeout = new CancellationTokenSource(shutdown.Timeout(Phase));
            if (shutdown.ShutdownReason is CoordinatedShutdown.ClrExitReason && isDrained())
                while (client.Link is GatewayLink { HasPendingRequests: true } && !timeout.IsCancellationRequested)
                    await Task.Delay(PollInterval).ConfigureAwait(false);
            return Akka.Done.Instance;
        });
    }
}
