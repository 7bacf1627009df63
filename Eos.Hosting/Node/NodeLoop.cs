using System.ComponentModel;
using Akka.Actor;
using Akka.Remote;

namespace Eos.Host;

/// <summary>
/// Keeps a node running by starting a new actor system whenever the current one ends unexpectedly, because it was
/// downed, was quarantined or failed. Each is a new incarnation that rejoins the cluster.
/// </summary>
/// <param name="start">Starts one complete incarnation.</param>
/// <param name="pause">The delay before a restart, so that a node that cannot start does not spin.</param>
/// <param name="failed">Called if a later incarnation fails to start; it is retried after the pause.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class NodeLoop(Func<ActorSystem> start, TimeSpan pause, Action<Exception> failed)
{
    private volatile ActorSystem? _current;
    private int _incarnations;

    /// <summary>The current incarnation, or null before the first and between two.</summary>
    public ActorSystem? Current => _current;

    /// <summary>The number of incarnations started so far.</summary>
    public int Incarnations => _incarnations;

    /// <summary>Runs until cancelled, then shuts the node down gracefully.</summary>
    /// <exception cref="Exception">
    /// The first call of <c>start</c> threw; a node that never ran is not retried.
    /// </exception>
    public async Task Run(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            if (Start(stop) is { } system)
                await RunIncarnation(system, stop).ConfigureAwait(false);
            await WaitBeforeRestart(stop).ConfigureAwait(false);
        }
    }

    private ActorSystem? Start(CancellationToken stop)
    {
        try
        {
            var system = start();
            Interlocked.Increment(ref _incarnations);
            return _current = system;
        }
        catch (Exception e) when (_incarnations > 0 && !stop.IsCancellationRequested)
        {
            // The previous incarnation may still hold the port.
            failed(e);
            return null;
        }
    }

    private async Task RunIncarnation(ActorSystem system, CancellationToken stop)
    {
        try
        {
            system.ActorOf(Props.Create(() => new QuarantineWatcher()), "quarantine-watcher");
        }
        catch (InvalidOperationException)
        {
            // The actor system is already terminating.
        }
        await using (
            stop.Register(() => _ = CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClrExitReason.Instance))
        )
        {
            await system.WhenTerminated.ConfigureAwait(false);
        }
        _current = null;
    }

    private async Task WaitBeforeRestart(CancellationToken stop)
    {
        if (stop.IsCancellationRequested)
            return;
        using var timer = new PeriodicTimer(pause);
        try
        {
            await timer.WaitForNextTickAsync(stop).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The loop was stopped during the pause.
        }
    }

    /// <summary>Shuts down the incarnation when another node has quarantined it.</summary>
    private sealed class QuarantineWatcher : ReceiveActor
    {
        public QuarantineWatcher() =>
            Receive<ThisActorSystemQuarantinedEvent>(_ =>
            {
                Akka.Cluster.Cluster.Get(Context.System).Down(Akka.Cluster.Cluster.Get(Context.System).SelfAddress);

                // Downing alone does not stop a node that is not a cluster member.
                CoordinatedShutdown.Get(Context.System).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
            });

        protected override void PreStart() =>
            Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));

        protected override void PostStop() => Context.System.EventStream.Unsubscribe(Self);
    }
}
