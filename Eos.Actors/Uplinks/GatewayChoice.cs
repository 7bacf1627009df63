using System.Collections.Immutable;
using System.IO.Hashing;
using System.Text;

namespace Eos.Uplinks;

/// <summary>
/// The two gateways of a node. Each node ranks all by a hash of both places, so that nodes spread evenly and a new
/// gateway takes only its share. One that does not answer goes to the end for a while.
/// </summary>
internal sealed class GatewayChoice(string self)
{
    private const int Wanted = 2;

    /// <summary>Heartbeats in a row without a receipt after which another gateway is tried.</summary>
    private const int MaxUnanswered = 2;

    /// <summary>Heartbeats for which it stays behind the others.</summary>
    private const int Rest = 60;

    private readonly Dictionary<string, long> _restsUntil = [];
    private ImmutableArray<string> _known = [];
    private long _heartbeats;

    /// <summary>The better one first.</summary>
    public ImmutableArray<Gateway> Chosen { get; private set; } = [];

    /// <summary>Where requests go; null: no gateway is known.</summary>
    public Gateway? Best => Chosen.FirstOrDefault(gateway => gateway.Answers) ?? Chosen.FirstOrDefault();

    public void Know(ImmutableArray<string> places)
    {
        _known = [.. places.OrderBy(place => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{self} {place}")))];
        foreach (var gone in _restsUntil.Keys.Except(places).ToList())
            _restsUntil.Remove(gone);
        Choose();
    }

    /// <summary>Before each periodic heartbeat.</summary>
    public void Tick()
    {
        _heartbeats++;
        foreach (var gateway in Chosen.Where(gateway => gateway.Unanswered > 0))
        {
            gateway.Answers = false;
            if (gateway.Unanswered >= MaxUnanswered)
                _restsUntil[gateway.Place] = _heartbeats + Rest;
        }
        Choose();
        foreach (var gateway in Chosen)
            gateway.Unanswered++;
    }

    /// <summary>Notes a receipt. Null: that gateway is not chosen any more.</summary>
    public Gateway? Answered(string place)
    {
        _restsUntil.Remove(place);
        if (Chosen.FirstOrDefault(gateway => gateway.Place == place) is not { } chosen)
            return null;
        chosen.Unanswered = 0;
        chosen.Answers = true;
        return chosen;
    }

    private void Choose() =>
        Chosen = [
            .. _known
                .OrderBy(place => Math.Max(_restsUntil.GetValueOrDefault(place), _heartbeats))
                .Take(Wanted)
                .Select(place => Chosen.FirstOrDefault(gateway => gateway.Place == place) ?? new Gateway(place)),
        ];

    internal sealed class Gateway(string place)
    {
        public string Place => place;

        /// <summary>It has answered the last heartbeat whose time is over.</summary>
        public bool Answers { get; set; }

        public int Unanswered { get; set; }

        /// <summary>The number of the node's last change that it was sent; null: nothing was.</summary>
        public ulong? Sent { get; set; }

        /// <summary>The number of the heartbeat that has last filled a gap: earlier ones still show that gap.</summary>
        public ulong FilledAt { get; set; }
    }
}
