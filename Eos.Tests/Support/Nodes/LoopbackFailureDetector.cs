using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Akka.Remote;
using AkkaCluster = Akka.Cluster.Cluster;

namespace Eos.Tests.Support;

/// <summary>A deadline failure detector that also lets a test mark a node as unreachable immediately.</summary>
public sealed class LoopbackFailureDetector(Config config, EventStream events) : FailureDetector
{
    [ThreadStatic]
    private static bool _createUnavailable;

    private readonly DeadlineFailureDetector? _living = _createUnavailable ? null : new(config, events);

    public override bool IsAvailable => _living?.IsAvailable ?? false;

    public override bool IsMonitoring => _living?.IsMonitoring ?? true;

    public override void HeartBeat() => _living?.HeartBeat();

    /// <summary>Makes <c>node</c> treat the address <c>dead</c> as unreachable from now on.</summary>
    public static void MarkUnreachable(ActorSystem node, Address dead)
    {
        var detectors = AkkaCluster.Get(node).FailureDetector;
        detectors.Remove(dead);
        _createUnavailable = true;
        detectors.Heartbeat(dead); // Creates its detector on this thread.
        _createUnavailable = false;
    }
}
