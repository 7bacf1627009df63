using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using Eos.Wire;

namespace Eos.Remoting;

/// <summary>
/// The open connections of an actor system, by whom they lead to. Messages of Eos are written into them by who sends
/// them, and given to their receiver by who reads them, past the engine's own four actors on that way. As with the
/// engine, a message may be lost, and those of one actor to another keep their order: see <see cref="Lane"/>.
/// </summary>
internal sealed class DirectLanes
{
    private static readonly ConditionalWeakTable<ActorSystem, DirectLanes> All = [];
    private readonly ConcurrentDictionary<string, Lane> _lanes = new(StringComparer.Ordinal);
    private readonly Lock _changing = new();
    private readonly ExtendedActorSystem _system;
    private ManifestTable? _messages;
    private long _delivered;

    private DirectLanes(ActorSystem system)
    {
        _system = (ExtendedActorSystem)system;
        Paths = new RefCache(_system);
    }

    public RefCache Paths { get; }

    /// <summary>What may go this way; null: nothing.</summary>
    public ManifestTable? Messages => _messages ??= MessageSerializer.MessagesOf(_system);

    /// <summary>Messages that have come this way.</summary>
    public long Delivered => Interlocked.Read(ref _delivered);

    public static DirectLanes Find(ActorSystem system) => All.GetValue(system, s => new DirectLanes(s));

    public static string PlaceOf(Address address) => $"{address.Host}:{address.Port}";

    /// <summary>The way to a place, `host:port`; null: there is no connection now.</summary>
    public Lane? To(string place) => _lanes.GetValueOrDefault(place);

    /// <summary>Adds a connection to the lane of that place, until it is closed.</summary>
    public async Task KeepAsync(string place, TlsLink link)
    {
        Lane lane;
        lock (_changing)
        {
            lane = _lanes.GetOrAdd(place, _ => new Lane());
            lane.Add(link);
        }
        await link.Closed.ConfigureAwait(false);
        lock (_changing)
        {
            if (!lane.Remove(link))
                _lanes.TryRemove(place, out _);
        }
    }

    /// <summary>Takes a frame that has come from that place.</summary>
    public void Hear(string place, TlsLink link, byte[] frame)
    {
        if (To(place) is { } lane)
            lane.Hear(link, frame, this);
        else
            Deliver(frame);
    }

    /// <summary>What can't be read is lost, like any message may be.</summary>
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
            _system.Log.Error(e, "a message of {0} bytes can't be read", frame.Length);
        }
    }
}
