using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using Eos.Wire;

namespace Eos.Remoting;

/// <summary>
/// The open connections of an actor system, by peer address. Senders write Eos messages straight to a connection and
/// its reader delivers them, bypassing four Akka.Remote actors. As with Akka.Remote, a message may be lost, and order
/// is kept between each sender and recipient; see <see cref="Lane"/>.
/// </summary>
internal sealed class DirectLanes
{
    private static readonly ConditionalWeakTable<ActorSystem, DirectLanes> All = [];
    private readonly ConcurrentDictionary<string, Lane> _lanes = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private readonly ExtendedActorSystem _system;
    private ManifestTable? _messages;
    private long _delivered;

    private DirectLanes(ActorSystem system)
    {
        _system = (ExtendedActorSystem)system;
        Paths = new RefCache(_system);
    }

    public RefCache Paths { get; }

    /// <summary>The message types that may be sent directly, or null if there are none.</summary>
    public ManifestTable? Messages => _messages ??= MessageSerializer.MessagesOf(_system);

    /// <summary>The number of messages that were received directly.</summary>
    public long Delivered => Interlocked.Read(ref _delivered);

    public static DirectLanes Find(ActorSystem system) => All.GetValue(system, s => new DirectLanes(s));

    public static string HostPortOf(Address address) => $"{address.Host}:{address.Port}";

    /// <summary>Returns the lane to a <c>host:port</c> address, or null if there is no connection.</summary>
    public Lane? To(string place) => _lanes.GetValueOrDefault(place);

    /// <summary>Adds a connection to the lane for an address, and removes it when it closes.</summary>
    public async Task TrackAsync(string place, TlsLink link)
    {
        Lane lane;
        lock (_lock)
        {
            lane = _lanes.GetOrAdd(place, _ => new Lane());
            lane.Add(link);
        }
        await link.Closed.ConfigureAwait(false);
        lock (_lock)
        {
            if (!lane.Remove(link))
                _lanes.TryRemove(place, out _);
        }
    }

    /// <summary>Handles a frame received from an address.</summary>
    public void Receive(string place, TlsLink link, byte[] frame)
    {
        if (To(place) is { } lane)
            lane.Receive(link, frame, this);
        else
            Deliver(frame);
    }

    /// <summary>Delivers a frame to its recipient. A frame that can't be decoded is logged and dropped.</summary>
    public void Deliver(byte[] frame)
    {
        try
        {
            var (recipient, sender, message) = DirectFrame.Read(frame, Messages);
            var from = sender.IsEmpty ? ActorRefs.NoSender : Paths.Resolve(sender.Span);
            Paths.Resolve(recipient.Span).Tell(message, from);
            Interlocked.Increment(ref _delivered);
        }
        catch (Exception e)
        {
            _system.Log.Error(e, "a message of {0} bytes can't be decoded and was dropped", frame.Length);
        }
    }
}
