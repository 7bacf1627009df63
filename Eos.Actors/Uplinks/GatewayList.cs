using System.Collections.Immutable;
using Eos.Master;
using Eos.Roster;

namespace Eos.Uplinks;

/// <summary>The list of running gateways.</summary>
/// <param name="Places">Their remoting addresses, as <c>host:port</c>.</param>
/// <param name="HasOld">Always false, as all gateways support uplinks. It is still part of the wire format.</param>
internal sealed record GatewayList(ImmutableArray<string> Places, bool HasOld = false)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    /// <summary>Lists the gateways whose current incarnation has written its node info.</summary>
    public static GatewayList From(RosterState roster) =>
        new([.. roster.Running.Select(info => info.Address).Where(roster.Gateways.Contains)]);

    /// <summary>Reads the list from the metadata store. It is empty if the store does not respond.</summary>
    public static async Task<GatewayList> ReadAsync(ClusterLook look) =>
        await look.TakeAsync(Timeout).ConfigureAwait(false) is { } picture
            ? From(RosterState.From(picture))
            : new GatewayList([]);
}
