using System.Collections.Immutable;
using System.IO.Hashing;
using System.Text;

namespace Eos.Uplinks;

/// <summary>
/// Selects the two gateways of a node. Gateways are ranked by a hash of both addresses, so that nodes spread evenly and
/// a new gateway takes only its share. An unresponsive gateway is temporarily ranked last.
/// </summary>
internal sealed class GatewaySelector(string self)
{
    private const int GatewayCount = 2;

    /// <summary>The number of consecutive unacknowledged heartbeats after which another gateway is tried.</summary>
    private const int MaxUnanswered = 2;

    /// <summary>The number of heartbeats for which an unresponsive gateway is ranked last.</summary>
    private const int BackoffHeartbeats = 60;

    private readonly Dictionary<string, long> _backoffUntil = [];
    private ImmutableArray<string> _known = [];
    private long _heartbeats;

    /// <summary>The selected gateways, in order of preference.</summary>
    public ImmutableArray<Gateway> Chosen { get; private set; } = [];

    /// <summary>The gateway that receives requests, or null if no gateway is known.</summary>
    public Gateway? Best => Chosen.FirstOrDefault(gateway => gateway.IsResponding) ?? Chosen.FirstOrDefault();

    public void SetKnownGateways(ImmutableArray<string> places)
    {
        _known = [.. places.OrderBy(place => XxHash3.HashToUInt64(Encoding.UTF8.GetBytes($"{self} {place}")))];
        foreach (var gone in _backoffUntil.Keys.Except(places).ToList())
            _backoffUntil.Remove(gone);
        Choose();
    }

    /// <summary>Updates the selection. Called before each periodic heartbeat.</summary>
    public void Tick()
    {
        _heartbeats++;
        foreach (var gateway in Chosen.Where(gateway => gateway.Unanswered > 0))
        {
            gateway.IsResponding = false;
            if (gateway.Unanswered >= MaxUnanswered)
                _backoffUntil[gateway.Address] = _heartbeats + BackoffHeartbeats;
        }
        Choose();
        foreach (var gateway in Chosen)
            gateway.Unanswered++;
    }

    /// <summary>Records a receipt and returns its gateway, or null if that gateway is no longer selected.</summary>
    public Gateway? RecordReceipt(string place)
    {
        _backoffUntil.Remove(place);
        if (Chosen.FirstOrDefault(gateway => gateway.Address == place) is not { } chosen)
            return null;
        chosen.Unanswered = 0;
        chosen.IsResponding = true;
        return chosen;
    }

    private void Choose() =>
        Chosen = [
            .. _known
                .OrderBy(place => Math.Max(_backoffUntil.GetValueOrDefault(place), _heartbeats))
                .Take(GatewayCount)
                .Select(place => Chosen.FirstOrDefault(gateway => gateway.Address == place) ?? new Gateway(place)),
        ];

    internal sealed class Gateway(string place)
    {
        public string Address => place;

        /// <summary>Whether the gateway acknowledged the last heartbeat within its interval.</summary>
        public bool IsResponding { get; set; }

        public int Unanswered { get; set; }

        /// <summary>The number of the last change sent to the gateway, or null if none was sent.</summary>
        public ulong? Sent { get; set; }

        /// <summary>The last heartbeat that filled a gap. Receipts for earlier ones still show that gap.</summary>
        public ulong FilledAt { get; set; }
    }
}
