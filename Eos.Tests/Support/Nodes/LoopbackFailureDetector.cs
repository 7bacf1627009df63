using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using AkkaCluster = Akka.Cluster.Cluster;

namespace Eos.Tests.Support;

/// <summary>
/// Misses a node after as long a silence as any other, which a busy machine does not make; or at once, when a test says
/// that it has ended.
/// </summary>
public sealed class LoopbackFailureDetector(Config config, EventStream events) : FailureDetector
{
    [ThreadStatic]
    private static bool _isOfTheDead;

    private readonly DeadlineFailureDetector? _living = _isOfTheDead ? null : new(config, events);

    public override bool IsAvailable => _living?.IsAvailable ?? false;

    public override bool IsMonitoring => _living?.IsMonitoring ?? true;

    public override void HeartBeat() => _living?.HeartBeat();

    /// <summary>This node misses that one from now on.</summary>
    public static void Miss(ActorSystem node, Address dead)
    {
        var detectors = AkkaCluster.Get(node).FailureDetector;
        detectors.Remove(dead);
        _isOfTheDead = true;
        detectors.Heartbeat(dead); // makes a detector for it, on this thread
        _isOfTheDead = false;
    }
}
