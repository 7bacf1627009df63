using System.Collections.Immutable;
using System.IO.Hashing;
using System.Text;

namespace Eos.Uplinks;

/// <summary>
/// Selects the two gateways of a node. Gateways are ranked by a hash of both addresses, so that nodes spread evenly and
/// a new gateway takes only its share. An unresponsive gateway is temporarily ranked last.
/// </summary>
internal sealed class GatewayChoice(string self)
{
    private const int Wanted = 2;

    /// <summary>The number of consecutive unacknowledged heartbeats after which another gateway is tried.</summary>
    private const int MaxUnanswered = 2;

    /// <summary>The number of heartbeats for which an unresponsive gateway is ranked last.</summary>
    private const int Rest = 60;

    private readonly Dictionary<string, long> _restsUntil = [];
    private ImmutableArray<string> _known = [];
    private long _heartbeats;

    /// <summary>The selected gateways, in order of preference.</summary>
    public ImmutableArray<Gateway> Chosen { get; private set; } = [];

    /// <summary>The gateway that receives requests, or null if no gateway is known.</summary>
    public Gateway? Best => Chosen.FirstOrDefault(gateway => gateway.Answers) ?? Chosen.FirstOrDefault();

    public void Know(ImmutableArray<string> places)
    {
        _known = [.. places.OrderBy(place => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{self} {place}")))];
        foreach (var gone in _restsUntil.Keys.Except(places).ToList())
            _restsUntil.Remove(gone);
        Choose();
    }

    /// <summary>Updates the selection. Called before each periodic heartbeat.</summary>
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

    /// <summary>Records a receipt and returns its gateway, or null if that gateway is no longer selected.</summary>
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

        /// <summary>Whether the gateway acknowledged the last heartbeat within its interval.</summary>
        public bool Answers { get; set; }

        public int Unanswered { get; set; }

        /// <summary>The number of the last change sent to the gateway, or null if none was sent.</summary>
        public ulong? Sent { get; set; }

        /// <summary>The last heartbeat that filled a gap. Receipts for earlier ones still show that gap.</summary>
        public ulong FilledAt { get; set; }
    }
}
